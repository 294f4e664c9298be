using System.CommandLine;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;

namespace Coordination.Host.Effects;

/// <summary><c>effects export</c>: writes the effects in doubt for a comparison with the target's statement.</summary>
internal static class ExportDoubtsCommand
{
    public static Command Build(Terminal terminal)
    {
        var to = new Option<string?>("--to")
        {
            Description = "Write to this new file instead of standard output. A name that ends in .json selects JSON.",
            HelpName = "FILE",
        };
        var run = CommonOptions.Run();
        var find = new Option<string?>("--find")
        {
            Description = "Include only effects whose tool, scope, step or key contains this text.",
            HelpName = "TEXT",
        };
        var command = new Command("export", "Write the effects in doubt with their keys and arguments, as CSV or with --json as JSON.")
        {
            to,
            run,
            find,
        }
            .WithNotes("Fill in each effect's verdict, and give the file to `effects reconcile`. Reading the arguments is audited.")
            .WithExamples("coordination effects export --find wire@1 --to doubts.csv");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var (given, output) = (invocation.Arguments, invocation.Output);
                var file = given.GetValue(to) is not "-" and var name ? name : null;
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var runId = await IdKind.Run.FindOrNullAsync(admin, given.GetValue(run), cancellationToken);
                var export = await admin.Doubts.ExportAsync(AdminClient.User, runId, given.GetValue(find), cancellationToken);
                var isJson = file?.EndsWith(".json", StringComparison.OrdinalIgnoreCase) ?? output.Json;
                var text = isJson ? export.ToJson() : export.ToCsv();
                if (!export.IsComplete)
                    output.Note($"The export has only the oldest {export.Effects.Count} effects. Reconcile them, and export the rest.");
                if (file is null)
                {
                    text = isJson ? terminal.Spell(text) : text;
                    await terminal.Out.WriteAsync((terminal.IsInteractive ? ForTerminal(text) : text).AsMemory(), cancellationToken);
                    return ExitCode.Ok;
                }
                await WriteAsync(file, text, cancellationToken);
                output.Show(
                    new
                    {
                        file,
                        effects = export.Effects.Count,
                        complete = export.IsComplete,
                    },
                    _ =>
                        output.Line(
                            $"Wrote {export.Effects.Count} effect(s) in doubt to {file}. Fill in their verdicts, and check them with "
                                + $"`{PrintedCommand.Of("effects reconcile", file).Flag("dry-run").ForTerminal()}`."
                        )
                );
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static string ForTerminal(string text) => Harmless.Of(text.TrimStart('\ufeff').ReplaceLineEndings("\n"));

    /// <summary>An existing file may hold a person's verdicts, so it is never replaced.</summary>
    private static async Task WriteAsync(string file, string text, CancellationToken cancellationToken)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        try
        {
            await using var writer = new StreamWriter(file, options);
            await writer.WriteAsync(text.AsMemory(), cancellationToken);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CommandFailure(ExitCode.Failed, $"Cannot write '{file}': {error.Message} Name another file with --to.", inner: error);
        }
    }
}
