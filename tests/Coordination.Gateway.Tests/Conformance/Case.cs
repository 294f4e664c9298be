using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Gateway.Tests.Conformance;

/// <summary>Where a fault meets an effect.</summary>
internal enum Moment
{
    BeforeIntent,

    /// <summary>The intent is committed, and the program has not read the call yet.</summary>
    Unread,
    BeforeAct,
    AfterAct,
    AfterOutcome,
}

/// <summary>One run of <c>caller.v1</c> and the target of its effect, which keeps the agent waiting when it first comes to the case's moment.</summary>
internal sealed class Case : IDisposable
{
    private const string Receipt = "receipt";

    private readonly ConcurrentQueue<Pass> passes = new();
    private readonly TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly HashSet<string> questions = [];
    private readonly EffectClass effectClass;
    private readonly Outside target;
    private RunInfo? run;

    private Case(EffectClass effectClass, Moment moment)
    {
        (this.effectClass, Moment) = (effectClass, moment);
        target = new Outside(AnswerAsync);
    }

    public Moment Moment { get; }
    public Guid RunId { get; private set; }
    public bool IsWaiting => Passes(Gate).Length > 0;
    public bool HasRequested => Passes("Requested").Length > 0;
    public int ProgramId => passes.First().ProgramId;

    private string Gate => $"{(Moment == Moment.Unread ? Moment.BeforeIntent : Moment)}";
    private Pass[] Acts => Passes(nameof(Moment.AfterAct));

    /// <summary>Returns a case for each effect class. A pure call has no intent whose commit could delay it.</summary>
    public static IEnumerable<Case> At(Moment moment) =>
        from effectClass in Enum.GetValues<EffectClass>()
        where (effectClass, moment) != (EffectClass.Pure, Moment.Unread)
        select new Case(effectClass, moment);

    /// <summary>The call has the step's timeout too, because a probe waits until a call of an abandoned attempt has timed out.</summary>
    public async Task SubmitAsync(RunClient runs, TimeSpan timeout)
    {
        var step = new PlanStep
        {
            Id = "step",
            AgentType = "caller",
            Input = JsonSerializer.SerializeToElement(
                new
                {
                    port = target.Port,
                    effectClass = $"{effectClass}".ToLowerInvariant(),
                    timeoutSeconds = timeout.TotalSeconds,
                }
            ),
            TimeoutMs = (long)timeout.TotalMilliseconds,
            Retry = new RetryPolicy
            {
                MaxAttempts = 5,
                BaseDelayMs = 100,
                MaxDelayMs = 100,
            },
        };
        RunId = await runs.SubmitAsync(new RunPlan { Name = "conformance", Steps = [step] });
    }

    public void Release() => released.TrySetResult();

    /// <summary>Waits for the run's end. If its effect is in doubt, a person looks at the target and answers.</summary>
    public Task EndAsync(RunClient runs) =>
        Eventually.Until(
            async () =>
            {
                foreach (var question in (await runs.GetQuestionsAsync(RunId)).Where(one => questions.Add(one.QuestionId)))
                {
                    object answer = Acts.Length > 0 ? new { verdict = "happened", result = Receipt } : new { verdict = "did-not-happen" };
                    await runs.AnswerAsync(RunId, question.StepId, question.QuestionId, answer, "ada");
                }

                return (run = await runs.GetAsync(RunId)) is { IsTerminal: true };
            },
            Installation.MaxWait,
            $"the end of {effectClass} at {Moment}"
        );

    /// <summary>Compares the outcome with the table "Crash recovery" in docs/reference/effects.md.</summary>
    public void ShouldHaveRecovered()
    {
        var isUnknown = Moment is Moment.Unread or Moment.BeforeAct or Moment.AfterAct;
        var isRepeated = Moment == Moment.AfterAct && effectClass is EffectClass.Pure or EffectClass.Idempotent or EffectClass.Keyed;

        ShouldHaveCompleted(acts: isRepeated ? 2 : 1, doubts: isUnknown && effectClass == EffectClass.Irreversible ? 1 : 0);
        (Passes("Probe").Length > 0).ShouldBe(isUnknown && effectClass == EffectClass.Probed, $"{this}");
        if (Moment == Moment.Unread)
            Passes(nameof(Moment.BeforeAct)).ShouldAllBe(call => call.Attempt > 1, $"{this}");
    }

    public void ShouldBeUndisturbed()
    {
        ShouldHaveCompleted(acts: 1, doubts: 0);
        Passes(nameof(Moment.BeforeIntent)).ShouldHaveSingleItem($"{this}");
    }

    public void Dispose() => target.Dispose();

    public override string ToString() =>
        $"{effectClass} at {Moment} is {run?.Status} {run?.Detail}: {string.Join(", ", passes.Select(pass => $"{pass.Place} {pass.Attempt}"))}";

    private void ShouldHaveCompleted(int acts, int doubts)
    {
        run.ShouldNotBeNull().Status.ShouldBe(RunInfo.Completed, $"{this}");
        run.Outputs["step"].GetString().ShouldBe(Receipt, $"{this}");
        Acts.Length.ShouldBe(acts, $"{this}");
        passes.Select(pass => pass.Key).Where(key => key != "").Distinct().ShouldHaveSingleItem($"{this}");
        questions.ShouldAllBe(id => id.StartsWith(InputRequired.EffectQuestion, StringComparison.Ordinal), $"{this}");
        questions.Count.ShouldBe(doubts, $"{this}");
    }

    private Pass[] Passes(string place) => [.. passes.Where(pass => pass.Place == place)];

    private async Task<string?> AnswerAsync(string[] request)
    {
        var isFirst = !IsWaiting;
        passes.Enqueue(new Pass(request[0], request[1], Number(request[2]), Number(request[3])));
        if (isFirst && request[0] == Gate)
            await released.Task;
        return Acts.Length > 0 ? Receipt : null;

        static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
    }

    private sealed record Pass(string Place, string Key, int Attempt, int ProgramId);
}
