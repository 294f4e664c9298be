using System.Diagnostics.Metrics;
using System.Text;
using Coordination.Host.CommandLine;
using Coordination.Host.Tests.Budgets;
using Coordination.Testing;

namespace Coordination.Host.Tests.Locks;

[Trait("needs", "servers")]
public sealed class When_an_operator_manages_locks(Spenders fleet) : IClassFixture<Spenders>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact, Trait("req", "LCK-04")]
    public async Task A_waiting_run_and_the_gauges_show_the_holder_until_it_is_released()
    {
        // Its budget holds the first run, which keeps its lock meanwhile.
        var holder = await SubmitAsync("--tenant red --budget 0.5", calls: 1);
        await fleet.UntilAsync($"runs show {holder}", "to resume");
        var waiter = await SubmitAsync("--tenant red --priority high --fairness-key acme", calls: 0);

        var shown = await fleet.UntilAsync($"runs show {waiter}", $"step one waits for lock account/17, held by run {holder}");
        shown.ShouldContain("priority     high\nfairness key acme\n");
        shown.ShouldContain("pending (lock)");
        (await fleet.DoAsync("locks list --prefix acc")).Out.ShouldContain("red\taccount/17\t1\t");
        (await fleet.DoAsync("locks show account/17")).Out.ShouldContain("of tenant 'default' is free");
        (await fleet.DoAsync("locks show account/17 --tenant red")).Out.ShouldContain($"--tenant red --run {holder}");
        await GaugesShowOneOfEachAsync();
        (await fleet.TypeAsync($"locks release account/17 --tenant red --run {waiter}")).ExitCode.ShouldBe(ExitCode.Failed);
        await fleet.DoAsync($"locks release account/17 --tenant red --run {holder} --note stalled");

        (await fleet.EndAsync(holder)).ShouldBe("failed");
        (await fleet.DoAsync($"runs show {holder} --history")).Out.ShouldContain("lock-revoked");
        (await fleet.DoAsync("audit list")).Out.ShouldContain("lock.release\tlock account/17 of tenant red\tdone\tstalled");
    }

    [Fact]
    public async Task A_record_is_written_from_a_file_with_a_version_check()
    {
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "{\r\n  \"name\": \"Zoë\"\r\n}\r\n", Encoding.Unicode, Cancel);
        await fleet.DoAsync($"records put customer/1 {file} --if-version 0");
        File.Delete(file);
        await fleet.DoAsync("records put customer/1 - --if-version 1 --note fee", """{"fee":5}""");

        var stale = await fleet.TypeAsync("records put customer/1 - --if-version 1", "{}");

        (stale.ExitCode, stale.Error.Contains("has version 2, not 1")).ShouldBe((ExitCode.Failed, true));
        (await fleet.DoAsync("records show customer/1 --at 1")).Out.ShouldContain("\"name\": \"Zoë\"");
        (await fleet.DoAsync("records show customer/1 --json")).Json.GetProperty("value").GetProperty("fee").GetInt32().ShouldBe(5);
        (await fleet.DoAsync("records history customer/1 --json")).Json.GetArrayLength().ShouldBe(2);
        (await fleet.DoAsync("records list --prefix customer/")).Out.ShouldContain("default\tcustomer/1\t2\t");
        (await fleet.TypeAsync("records show customer/1 --tenant red")).ExitCode.ShouldBe(ExitCode.NotFound);
        (await fleet.DoAsync("audit list")).Out.ShouldContain("record.put\trecord customer/1 of tenant default\tdone\tfee\tversion 2");
    }

    private async Task<Guid> SubmitAsync(string options, int calls)
    {
        var plan =
            $$"""{ "name": "fees", "steps": [{ "id": "one", "agentType": "writer", "input": { "calls": {{calls}} }, "locks": ["account/17"], "holdMs": 600000 }] }""";
        return (await fleet.DoAsync($"submit - --json {options}", plan)).Json.GetProperty("runId").GetGuid();
    }

    private async Task GaugesShowOneOfEachAsync()
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (
                instrument.Name
                is "coordination.locks.active"
                    or "coordination.locks.waiting"
                    or "coordination.steps.held"
                    or "coordination.runs.stuck"
            )
                self.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, _, _) => seen.Add($"{instrument.Name}={value}"));
        listener.Start();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        string[] command = ["host", "--urls", "http://127.0.0.1:0", "--broker", fleet.Broker, "--database", fleet.Database];
        var host = Task.Run(() => Typed.RunAsync([], command, cancellationToken: stop.Token), Cancel);
        try
        {
            await Eventually.Until(
                () =>
                {
                    listener.RecordObservableInstruments();
                    return seen.IsSupersetOf([
                        "coordination.locks.active=1",
                        "coordination.locks.waiting=1",
                        "coordination.steps.held=1",
                        "coordination.runs.stuck=0",
                    ]);
                },
                TimeSpan.FromSeconds(30),
                "the gauges",
                Cancel
            );
        }
        finally
        {
            await stop.CancelAsync();
            await host;
        }
    }
}
