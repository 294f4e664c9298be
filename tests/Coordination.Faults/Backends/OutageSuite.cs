using Coordination.Faults.Trees;
using Coordination.Testing;

namespace Coordination.Faults.Backends;

/// <summary>One fleet goes through three scenarios, each with declared backends of its own.</summary>
public sealed class OutageSuite(OutageSettings settings, Action<string> tell)
{
    public async Task<TreeReport> RunAsync(CancellationToken ct)
    {
        var started = TimeProvider.System.GetTimestamp();
        var starting = Broker.UndisturbedAsync(ct);
        var database = await (await TestServers.Postgres(ct)).NewInstallationAsync(ct);
        await using var broker = await starting;
        await using var provider = new LoggingProvider();
        await using var fleet = new BackendFleet("outage", broker, database, provider.Endpoint);
        await fleet.StartHostAsync(settings.Slots, leaseSeconds: 3, ct);
        Tell($"the host is up (see {fleet.Logs})");

        var found = new Findings();
        await RunAsync("fallback", new FallbackScenario(settings, fleet, provider, found).RunAsync);
        await RunAsync("pause", new PauseScenario(settings, fleet, provider, found).RunAsync);
        await RunAsync("outage", new OutageScenario(settings, fleet, provider, found).RunAsync);
        return new TreeReport(found.Violations, found.Facts, TimeProvider.System.GetElapsedTime(started));

        async Task RunAsync(string name, Func<CancellationToken, Task> scenario)
        {
            try
            {
                await scenario(ct);
            }
            catch (TimeoutException late)
            {
                found.Violations.Add(new(name, late.Message));
            }

            await provider.SaveAsync(Path.Combine(fleet.Logs, $"provider-{name}.tsv"), ct);
            Tell($"the {name} is over");
        }

        void Tell(string what) => tell($"{what} after {TimeProvider.System.GetElapsedTime(started).TotalSeconds:0} s");
    }
}
