using System.CommandLine;
using System.Text.Json;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Coordination.Monitor;

namespace Coordination.Host.Runs;

/// <summary><c>runs export</c>: writes the file from which a unit test replays a run's steps.</summary>
internal static class ExportCommand
{
    private static readonly JsonSerializerOptions Indented = new(RecordingFile.Json) { WriteIndented = true };

    public static Command Build(Terminal terminal)
    {
        var id = RunsCommand.RunId();
        var to = new Option<string?>("--to")
        {
            Description = "The file to write, or - for standard output. Default: replay-RUN.json.",
            HelpName = "FILE",
        };
        var step = new Option<string?>("--step") { Description = "Export only this step.", HelpName = "STEP" };
        var command = new Command(
            "export",
            "Write a run's inputs, model answers and tool results to a file, to replay its steps in a unit test."
        )
        {
            id,
            to,
            step,
        }.WithExamples("coordination runs export 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55 --to incidents/ticket-4711.json");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var office = await Office.OpenAsync(invocation, cancellationToken);
                var runId = await RunReference.FindAsync(office, invocation.Arguments.GetValue(id)!, cancellationToken);
                var run = await ExportAsync(office, runId, invocation.Arguments.GetValue(step), cancellationToken);
                var file = invocation.Arguments.GetValue(to) ?? $"replay-{run.RunId}.json";
                if (file == "-")
                {
                    await terminal.Out.WriteLineAsync(JsonSerializer.Serialize(RecordingFile.Of(run), Indented));
                    return ExitCode.Ok;
                }
                await WriteAsync(file, RecordingFile.Of(run), cancellationToken);
                var replayable = run.Steps.Where(one => one.Unavailable is null).Select(one => one.Id).ToList();
                invocation.Output.Show(
                    new
                    {
                        run.RunId,
                        file,
                        steps = replayable,
                    },
                    _ =>
                    {
                        invocation.Output.Line($"Wrote {file}. It contains the run's inputs, outputs and model answers.");
                        invocation.Output.Line(
                            $"Steps to replay with TestAgentContext.FromExport: {string.Join(", ", replayable.DefaultIfEmpty("none"))}"
                        );
                        foreach (var one in run.Steps.Where(one => one.Unavailable is not null))
                            invocation.Output.Line($"Step {one.Id} cannot be replayed: {one.Unavailable}.");
                    }
                );
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static async Task<RunRecording> ExportAsync(Office office, Guid runId, string? step, CancellationToken cancellationToken)
    {
        try
        {
            return await office.Exporter.ExportAsync(runId, step, Viewer.AtCommandLine(Environment.UserName), cancellationToken);
        }
        catch (Refusal refusal)
        {
            var isMissing = refusal.Status == System.Net.HttpStatusCode.NotFound;
            throw new CommandFailure(isMissing ? ExitCode.NotFound : ExitCode.Failed, refusal.Detail ?? refusal.Title, inner: refusal);
        }
    }

    private static async Task WriteAsync(string file, RecordingFile export, CancellationToken cancellationToken)
    {
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        try
        {
            if (Directory.Exists(file))
                throw new IOException("It is a folder.");
            if (Path.GetDirectoryName(file) is { Length: > 0 } folder)
                Directory.CreateDirectory(folder);
            await using var stream = new FileStream(file, options);
            await JsonSerializer.SerializeAsync(stream, export, Indented, cancellationToken);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CommandFailure(ExitCode.Failed, $"Cannot write '{file}': {error.Message} Name another file with --to.", inner: error);
        }
    }
}
