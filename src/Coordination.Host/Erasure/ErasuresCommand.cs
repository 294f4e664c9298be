using System.CommandLine;
using Coordination.Host.Serving;

namespace Coordination.Host.CommandLine;

/// <summary><c>erasures</c>: repeats erasures after a backup was restored.</summary>
internal static class ErasuresCommand
{
    public static Command Build(Terminal terminal) =>
        new("erasures", "Export the list of erasures, and apply it after restoring a backup.") { Export(terminal), Apply(terminal) };

    private static Command Export(Terminal terminal) =>
        Invocation.Attach(
            new Command(
                "export",
                "Print the ids of all erased runs, ballots and records as JSON. Keep them outside the database."
            ).WithExamples("coordination erasures export"),
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                terminal.WriteJson((await admin.Erasures.ExportAsync(cancellationToken)).ToJson());
            }
        );

    private static Command Apply(Terminal terminal)
    {
        var file = new Argument<string>("FILE") { Description = "The output of `erasures export`; - reads standard input." };
        return ErasureDialog.Attach(
            new Command("apply", "Erase everything in an exported list again. Ids that the database does not have are only reported.")
            {
                file,
            }.WithExamples("coordination erasures apply erasures.json --yes"),
            terminal,
            async (invocation, admin, options, cancellationToken) =>
            {
                var text = await InputFile.ReadAsync(invocation.Arguments.GetValue(file)!, terminal, FileLimits.Export, cancellationToken);
                return await admin.Erasures.PlanListAsync(ErasureList.Parse(text), options, cancellationToken);
            }
        );
    }
}
