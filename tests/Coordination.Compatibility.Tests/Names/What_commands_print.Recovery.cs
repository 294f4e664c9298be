namespace Coordination.Compatibility.Tests.Names;

// The commands that export, erase and restore data.
[Trait("tier", "wide")]
public sealed partial class What_commands_print
{
    private async Task ErasureAsync()
    {
        var run = (await PrintAsync("submit", "- --label customer=17 --wait", Served.Plan("clerk"))).GetProperty("runId");
        await PrintAsync("runs show", $"{run}");
        await PrintAsync("runs erase", "--label customer=17 --yes");
        await PrintAsync("runs show", $"{run}");
        await PrintAsync("records erase", "count/a --yes");
        var list = await PrintAsync("erasures export");
        await PrintAsync("erasures apply", "- --yes", $"{list}".Replace($"{run}", $"{Guid.NewGuid()}", StringComparison.Ordinal));
        await PrintAsync("journal verify --all");
    }

    private async Task RestoreAsync()
    {
        var run = await served.WaitingAsync("mailer");
        await PrintAsync("runs export --unfinished", $"--agent mailer --to '{Path.Combine(folder.FullName, "in-flight")}'");
        // Under another id, the run and its effect appear to be missing from the backup.
        var saved = await PrintAsync("restore save", "--since 1d");
        var file = $"{saved}".Replace($"{run}", $"{Guid.NewGuid()}", StringComparison.Ordinal);
        await PrintAsync("restore begin", "-", file);
        await PrintAsync("restore status", "-", file);
        await PrintAsync("restore finish", "- --accept-repeats", file);
    }
}
