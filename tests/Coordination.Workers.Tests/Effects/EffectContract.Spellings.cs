using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Testing;

namespace Coordination.Workers.Tests.Effects;

// Releases up to 0.3 stored keys and hashes of normalized or of verbatim text.
public abstract partial class EffectContract
{
    private static readonly object Accented = new { order = Spellings.Decomposed };

    private static Task<Receipt> AsReleasedAsync(AgentContext context, EffectTool tool, string spelling, Sink sink)
    {
        var intent = context.Session.Intent(tool, new { order = Spellings.Composed });
        string[] scope = [.. tool.Scope.Select(_ => $"\"{spelling}\"")];
        intent = intent with
        {
            Key = context.EffectKey(tool.Id, scope),
            ArgsHash = Spellings.Hash(intent.Args, spelling),
            Guard = tool.OncePer is null ? null : EffectKey.Of(context.Tenant, Guid.Empty, "", tool.Id, scope),
        };
        return context.Session.PerformAsync<Receipt>(intent, sink.CallAsync, probe: null, notes: null);
    }

    [Theory, Trait("req", "IDM-05")]
    [InlineData(Spellings.Composed, true, false)]
    [InlineData(Spellings.Decomposed, true, false)]
    [InlineData(Spellings.Decomposed, false, false)]
    [InlineData(Spellings.Decomposed, true, true)]
    public async Task An_effect_recorded_in_either_spelling_is_replayed(string spelling, bool isInScope, bool isClaimDeleted)
    {
        var (node, sink, step) = (await NodeAsync("a"), new Sink(), WorkerNode.Order("one"));
        var tool = isInScope ? Refund : Refund with { Scope = [] };
        node.Script.Execute = async (_, context, _) =>
        {
            await AsReleasedAsync(context, tool, spelling, sink);
            throw new TransientFailure("once more");
        };
        await node.DeliverAsync(step);
        await node.AnswerAsync<StepFailed>(step.RunId);
        if (isClaimDeleted)
        {
            await node.Units.ExecuteAsync(new Statement($"DELETE FROM {node.Units.Dialect.Table("step_claim")}"), Token);
        }

        var replayed = new TaskCompletionSource<Task<Receipt>>(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Script.Execute = (_, context, _) =>
        {
            var effect = context.Effect(tool, Accented, sink.CallAsync);
            replayed.TrySetResult(effect);
            return effect;
        };
        await node.DeliverAsync(step with { Attempt = isClaimDeleted ? 1 : 2 });

        (await replayed.Task.Unwrap().WaitAsync(TimeSpan.FromSeconds(30), Token)).Number.ShouldBe(1);
        sink.AllDone.ShouldBe(1);
    }

    [Theory, Trait("req", "IDM-07")]
    [InlineData(Spellings.Composed, true)]
    [InlineData(Spellings.Decomposed, true)]
    [InlineData(Spellings.Decomposed, false)]
    public async Task A_guard_is_shared_with_a_released_worker_in_either_spelling(string spelling, bool isReleaseFirst)
    {
        var (node, sink) = (await NodeAsync("a"), new Sink());
        var tool = Refund with { OncePer = TimeSpan.FromDays(1) };
        Exception? refusal = null;
        foreach (var isRelease in new[] { isReleaseFirst, !isReleaseFirst })
        {
            refusal = await FailureOfAsync(
                node,
                context => isRelease ? AsReleasedAsync(context, tool, spelling, sink) : context.Effect(tool, Accented, sink.CallAsync)
            );
        }

        sink.AllDone.ShouldBe(1);
        refusal.ShouldBeOfType<EffectFailure>().Code.ShouldBe(ReasonCode.IdempotencyConflict);
    }

    [Theory, Trait("req", "VOTE-13")]
    [InlineData(Spellings.Composed)]
    [InlineData(Spellings.Decomposed)]
    public async Task A_decision_stored_in_either_spelling_allows_its_effect(string spelling)
    {
        var (node, sink) = (await NodeAsync("a"), new Sink());
        await MakeDecisionsAsync(node);
        var decision = await DecideAsync(node);
        var hash = Convert.FromHexString(Spellings.Hash("{\"order\":\"Jos\u00E9\"}"u8.ToArray(), spelling));
        await node.Units.ExecuteAsync(
            new Statement(
                $"UPDATE {node.Units.Dialect.Table("ballot_decision")} SET arguments_hash = @hash",
                ("hash", hash, ColumnKind.Bytes)
            ),
            Token
        );

        (await FailureOfAsync(node, context => context.Effect(Payout, Accented, sink.CallAsync, decision: decision))).ShouldBeNull();

        (await UsesAsync(node)).ShouldHaveSingleItem();
    }

    private static async Task<Exception?> FailureOfAsync(WorkerNode node, Func<AgentContext, Task> agent)
    {
        var ended = new TaskCompletionSource<Exception?>(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Script.Execute = async (_, context, _) => ended.TrySetResult(await Xunit.Record.ExceptionAsync(() => agent(context)));
        await node.DeliverAsync(WorkerNode.Order("one"));
        return await ended.Task.WaitAsync(TimeSpan.FromSeconds(30), Token);
    }
}
