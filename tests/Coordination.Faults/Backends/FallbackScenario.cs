using Coordination.Faults.Checker;
using Coordination.Faults.Matrix;
using Coordination.Testing;
using Coordination.Testing.Providers;

namespace Coordination.Faults.Backends;

/// <summary>The primary model fails once, and the fleet's first worker is killed as soon as it has recorded the fallback's answer.</summary>
internal sealed class FallbackScenario(OutageSettings settings, BackendFleet fleet, LoggingProvider provider, Findings found)
{
    private const string Load = "fallback";
    private const string Primary = "gpt-4.1";
    private const string Fallback = "gpt-4.1-mini";

    public async Task RunAsync(CancellationToken ct)
    {
        var calls = 0;
        provider.Follow(call =>
            ++calls == 1 ? new TimedReply(Reply.Error(ProviderError.ServerError), TimeSpan.Zero) : TimedReply.Served(call, TimeSpan.Zero)
        );
        var kill = new CrashLife("E3", "E3", Pass: 1, Path.Combine(fleet.Logs, "fallback.hit"));
        fleet.AddWorker(life => life == 1 ? kill.Environment : null);
        await fleet.WorkersUpAsync(ct);

        await fleet.SubmitAsync(Load, steps: 1, calls: 1, "primary", "secondary");
        await Eventually.Until(
            () => kill.HasHappened && fleet.Workers[0].Deaths > 0,
            settings.MaxWait,
            "the kill after the fallback's answer",
            ct
        );
        var before = provider.Calls.Select(call => call.Model).ToList();
        await fleet.CompleteAsync(ct);
        var result = await fleet.EndOfAsync(Load, steps: 1, settings.MaxWait, ct);

        var again = provider.Calls.Count - before.Count;
        var (reason, detail, outputs) = (
            await EvidenceReader.RowsAsync(
                fleet.Store,
                $"""
                SELECT coalesce(s.reason, ''), coalesce(s.detail, ''), coalesce(r.outputs::text, '')
                FROM coordination.coord_v1_steps s JOIN coordination.coord_v1_runs r USING (run_id) WHERE r.name = '{Load}'
                """,
                row => (row.GetString(0), row.GetString(1), row.GetString(2)),
                ct
            )
        )[0];
        found.Facts.Add(
            $"fallback: {string.Join(" and ", before)} called before the kill, {again} calls after it; {result}; {reason}, {detail}"
        );
        found.Require(before is [Primary, Fallback], "reach", "the kill did not follow one call of each model");
        found.Require(again == 0, "UPS-07", "a model was called again after the kill");
        found.Require(
            result.IsComplete && outputs.Contains(Fallback, StringComparison.Ordinal),
            "UPS-07",
            $"the fallback's answer is not the output: {outputs}"
        );
        found.Require(
            reason == "DEGRADED" && detail.Contains(Fallback, StringComparison.Ordinal),
            "UPS-07",
            "the step is not degraded by the fallback"
        );
    }
}
