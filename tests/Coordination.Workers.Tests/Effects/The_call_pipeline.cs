using Coordination.Contracts;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Workers.Tests.Effects;

public sealed class The_call_pipeline
{
    private readonly List<CallEnd> settled = [];
    private int calls;

    private sealed class Gate(Func<GateVerdict> decide) : ICallGate
    {
        public ValueTask<GateVerdict> AdmitAsync(PlannedCall call, CancellationToken cancellationToken) => new(decide());
    }

    private async Task<EffectSession> BehindAsync(GateVerdict last)
    {
        var session = new EffectSession(
            new SessionSettings
            {
                Command = ExecuteCommand.From(WorkerNode.Order("one")),
                AgentType = "worker",
                Tenant = "default",
                Definition = "test",
                DefaultsOfNewStep = ReleaseDefaults.Newest,
                Epoch = 1,
                Worker = "test",
                Answers = ExecuteCommand.NoAnswers,
                Gates = [new Gate(() => new GateVerdict.Admit(settled.Add)), new Gate(() => last)],
                Budgets = new UnlimitedRetries(),
                Times = new CallTimes(),
                Metrics = new WorkerMetrics(),
                Time = TimeProvider.System,
                Jitter = () => 0,
                Logger = NullLogger.Instance,
            },
            new MemoryJournal(TimeProvider.System)
        );
        await session.ResumeAsync(CancellationToken.None);
        return session;
    }

    private Task<int> CallAsync(EffectSession session, Func<int> result) =>
        session.PerformAsync(
            session.Intent(new EffectTool("pay", EffectClass.Keyed) { Once = true }, new { }),
            (_, _) =>
            {
                calls++;
                return Task.FromResult(result());
            },
            probe: null,
            new CallNotes<int>((tokens, record) => record with { OutputTokens = tokens })
        );

    [Fact]
    public async Task Settles_what_a_gate_holds_with_the_usage_and_asks_no_gate_for_a_replay()
    {
        var session = await BehindAsync(GateVerdict.Admitted);

        await CallAsync(session, () => 7);
        await CallAsync(session, () => 8);

        settled.Select(end => (end.WasMade, end.HasSucceeded, end.Outcome!.OutputTokens)).ShouldBe([(true, true, 7)]);
    }

    [Fact]
    public async Task Settles_what_a_gate_holds_when_the_call_fails()
    {
        await Should.ThrowAsync<EffectFailure>(CallAsync(await BehindAsync(GateVerdict.Admitted), () => throw new PermanentFailure("no")));

        settled.Select(end => (end.WasMade, end.Outcome!.Status)).ShouldBe([(true, "failed")]);
    }

    [Fact]
    public async Task Releases_what_a_gate_holds_when_a_later_gate_refuses()
    {
        var failure = new EffectFailure("pay@1", ReasonCode.AdmissionDenied, retryable: false);

        (await Should.ThrowAsync<EffectFailure>(CallAsync(await BehindAsync(new GateVerdict.Refuse(failure)), () => 7))).ShouldBeSameAs(
            failure
        );

        (calls, settled.Single()).ShouldBe((0, new CallEnd(WasMade: false, null)));
    }

    [Fact]
    public async Task Records_the_suspension_of_a_gate_so_that_the_agent_cannot_swallow_it()
    {
        var wait = new Wait.Backoff(DateTimeOffset.UnixEpoch, "busy");
        var session = await BehindAsync(new GateVerdict.Suspend(wait));

        await Should.ThrowAsync<SuspendSignal>(CallAsync(session, () => 7));

        session.Suspension.Signal.ShouldBeOfType<SuspendSignal>().Wait.ShouldBe(wait);
        (calls, settled.Single().WasMade).ShouldBe((0, false));
    }
}
