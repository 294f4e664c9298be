using Coordination.Faults.Trees;
using Coordination.Faults.Versions;
using Coordination.Testing;
using Coordination.Testing.Providers;

namespace Coordination.Faults.Backends;

/// <summary>Three workers with a slot for every step call an undeclared endpoint. Above its hidden limit it answers HTTP 429 without <c>Retry-After</c>.</summary>
public sealed class QuotaSuite(QuotaSettings settings, Action<string> tell)
{
    private const string Load = "quota";

    public async Task<TreeReport> RunAsync(CancellationToken ct)
    {
        await using var released = settings.Release is { } release ? await ReleasedAsker.BuildAsync(release, ct) : null;
        var started = TimeProvider.System.GetTimestamp();
        var starting = Broker.UndisturbedAsync(ct);
        var database = await (await TestServers.Postgres(ct)).NewInstallationAsync(ct);
        await using var broker = await starting;
        await using var provider = new LoggingProvider();
        await using var fleet = new BackendFleet(Load, broker, database, provider.Endpoint);
        await fleet.StartHostAsync(slots: (settings.Steps + ProviderFleet.Size - 1) / ProviderFleet.Size, leaseSeconds: 30, ct);
        await fleet.CompleteAsync(ct, released?.Program);
        tell($"the fleet is up after {TimeProvider.System.GetElapsedTime(started).TotalSeconds:0} s; its logs are in {fleet.Logs}");

        provider.Follow(call =>
            provider.Serving < settings.Limit
                ? TimedReply.Served(call, settings.Latency)
                : new TimedReply(Reply.Error(ProviderError.RateLimited), TimeSpan.Zero)
        );
        await fleet.SubmitAsync(Load, settings.Steps, settings.Calls);
        var result = await fleet.EndOfAsync(Load, settings.Steps, settings.MaxWait, ct);
        var (log, end) = (provider.Calls, provider.Now);
        await provider.SaveAsync(Path.Combine(fleet.Logs, "provider.tsv"), ct);
        return log.Count == 0
            ? throw new InvalidOperationException($"No worker has called the provider. See {fleet.Logs}.")
            : Report(result, log, end, TimeProvider.System.GetElapsedTime(started));
    }

    private TreeReport Report(LoadResult result, IReadOnlyList<ProviderCall> log, double end, TimeSpan took)
    {
        var runsOut = result.Unfinished > 0 ? end : QuotaUse.WorkRunsOut(log, settings.Limit);
        var whole = QuotaUse.Of(log, settings, log[0].Start, end);
        var learned = QuotaUse.Of(log, settings, log[0].Start + settings.Learning.TotalSeconds, runsOut);
        var processes = log.DistinctBy(call => call.Process).Count();
        var found = new Findings();
        found.Require(result.IsComplete, "UPS-12", $"{result}");
        found.Require(learned.Use >= settings.MinUse, "UPS-12", $"less than {100 * settings.MinUse:0} % of the quota was used");
        found.Require(
            learned.RefusedPart < settings.MaxRefused,
            "UPS-12",
            $"{100 * settings.MaxRefused:0} % of the calls or more were refused"
        );
        found.Require(whole.Refused > 0, "reach", "no call was refused");
        found.Require(processes == ProviderFleet.Size, "reach", $"{processes} processes called the provider");
        return new TreeReport(
            settings.Release is null ? found.Violations : [],
            [
                $"{(settings.Release is null ? "today's workers" : $"workers of {settings.Release}")}: {settings.Steps} steps of {settings.Calls} calls, "
                    + $"{processes} processes, a hidden limit of {settings.Limit}",
                $"{result}",
                $"the whole run: {whole}; the limit allows {settings.Steps * settings.Calls * settings.Latency.TotalSeconds / settings.Limit:0.0} s",
                $"from second {settings.Learning.TotalSeconds:0} until the work runs out: {learned}",
            ],
            took
        );
    }
}
