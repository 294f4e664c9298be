using System.CommandLine;
using System.Text.Json;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Coordination.Monitor;

namespace Coordination.Host.Runs;

/// <summary><c>runs export</c>: writes the file from which a unit test replays a run's steps, or the folder for a deployment check.</summary>
internal static class ExportCommand
{
    public static Command Build(Terminal terminal)
    {
        var id = RunsCommand.RunId();
        id.Arity = ArgumentArity.ZeroOrOne;
        var to = new Option<string?>("--to")
        {
            Description = "The file to write, or - for standard output. Default: replay-RUN.json. With --unfinished, a folder.",
            HelpName = "FILE",
        };
        var step = new Option<string?>("--step") { Description = "Export only this step.", HelpName = "STEP" };
        var unfinished = new Option<bool>("--unfinished")
        {
            Description = "Export every run that has not ended, with its child runs, for a deployment check.",
        };
        var agent = new Option<string?>("--agent")
        {
            Description = "With --unfinished, export only the runs of this agent type, with their child runs.",
            HelpName = "TYPE",
        };
        var command = new Command(
            "export",
            "Write a run's inputs, model answers and tool results to a file, to replay its steps in a unit test."
        )
        {
            id,
            to,
            step,
            unfinished,
            agent,
        }
            .WithNotes("--unfinished writes one file per run, and then the manifest coordination-export.json. Each export is audited.")
            .WithExamples(
                "coordination runs export 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55 --to incidents/ticket-4711.json",
                "coordination runs export --unfinished --agent claim --to in-flight"
            );
        command.Validators.Add(result =>
        {
            var hasRun = result.GetResult(id) is { Tokens.Count: > 0 };
            var isAll = result.GetResult(unfinished) is { Implicit: false };
            if (hasRun == isAll)
                result.AddError("Give either a RUN or --unfinished.");
            else if (isAll && (result.GetResult(step) is not null || result.GetResult(to) is not { Tokens: [{ Value: not "-" }] }))
                result.AddError("--unfinished needs --to FOLDER, and takes no --step.");
            else if (!isAll && result.GetResult(agent) is not null)
                result.AddError("--agent needs --unfinished.");
        });
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                if (invocation.Arguments.GetValue(id) is not { } reference)
                {
                    var (folder, type) = (invocation.Arguments.GetValue(to)!, invocation.Arguments.GetValue(agent));
                    return await ExportUnfinishedAsync(invocation, admin, folder, type, cancellationToken);
                }
                var runId = await IdKind.Run.FindAsync(admin, reference, cancellationToken);
                var run = await ExportAsync(admin, runId, invocation.Arguments.GetValue(step), cancellationToken);
                var file = invocation.Arguments.GetValue(to) ?? $"replay-{run.RunId}.json";
                if (file == "-")
                {
                    terminal.WriteJson(JsonSerializer.Serialize(RecordingFile.Of(run), RecordingFolder.Indented));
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
                        invocation.Output.Line("In Python and TypeScript, pass the file to the function replay.");
                        foreach (var one in run.Steps.Where(one => one.Unavailable is not null))
                            invocation.Output.Line($"Step {one.Id} cannot be replayed: {one.Unavailable}.");
                    }
                );
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static async Task<RunRecording> ExportAsync(AdminClient admin, Guid runId, string? step, CancellationToken cancellationToken)
    {
        try
        {
            return await admin.Exporter.ExportAsync(runId, step, AdminClient.User, cancellationToken);
        }
        catch (Refusal refusal)
        {
            throw FailureOf(refusal);
        }
    }

    public static CommandFailure FailureOf(Refusal refusal) =>
        new(
            refusal.Status == System.Net.HttpStatusCode.NotFound ? ExitCode.NotFound : ExitCode.Failed,
            refusal.Detail ?? refusal.Title,
            inner: refusal
        );

    private static async Task<int> ExportUnfinishedAsync(
        Invocation invocation,
        AdminClient admin,
        string folder,
        string? agentType,
        CancellationToken cancellationToken
    )
    {
        RecordingFolder manifest;
        try
        {
            manifest = await admin.Exporter.ExportUnfinishedAsync(folder, agentType, AdminClient.User, cancellationToken);
        }
        catch (Refusal refusal)
        {
            throw FailureOf(refusal);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CommandFailure(
                ExitCode.Failed,
                $"Cannot write to '{folder}': {error.Message} Name another folder with --to.",
                inner: error
            );
        }
        invocation.Output.Show(
            new
            {
                folder,
                manifest.Runs,
                manifest.Skipped,
            },
            _ =>
            {
                invocation.Output.Line(
                    $"Wrote {manifest.Runs.Count} run(s) to {folder}. The files contain inputs, outputs and model answers."
                );
                foreach (var run in manifest.Skipped)
                    invocation.Output.Line($"Run {run.RunId} was not exported: {run.Cause}");
            }
        );
        return ExitCode.Ok;
    }

    private static async Task WriteAsync(string file, RecordingFile export, CancellationToken cancellationToken)
    {
        try
        {
            if (Directory.Exists(file))
                throw new IOException("It is a folder.");
            await RecordingFolder.WriteAsync(file, export, cancellationToken);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CommandFailure(ExitCode.Failed, $"Cannot write '{file}': {error.Message} Name another file with --to.", inner: error);
        }
    }
}
