using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;

namespace Coordination.Workers;

/// <summary>
/// Compares what an agent requests with what an exported step did. The first difference is raised like a suspension, so an agent that catches every
/// exception cannot hide it or go on.
/// </summary>
internal sealed class RecordedCourse(StepRecording step, IReadOnlyList<JournalRecord> journal, Func<EffectSession> session) : IOfflineReplay
{
    /// <summary>A recorded failure never goes away, so a loop that retries it would not end. In a worker, the attempt's timeout ends it.</summary>
    private const string UnrecordedRead =
        "The step had not ended, and a read that was under way or interrupted has no record. If the code is unchanged, export the run again after the step has ended.";
    private const int MaxRequestsOfFailure = 100;

    private readonly Lock gate = new();
    private readonly Dictionary<string, int> failedRequests = new(StringComparer.Ordinal);
    private readonly List<RecordedCall> calls = RecordedCall.Of(journal);
    private readonly JournaledPrompts prompts = JournaledPrompts.Of(journal);
    private readonly HashSet<string> requested = new(StringComparer.Ordinal);
    private readonly HashSet<string> started = new(StringComparer.Ordinal);

    private RecordedTiming Timing => LazyInitializer.EnsureInitialized(ref field, () => new RecordedTiming(calls, Threads));

    public AgentThreads Threads { get; } = new();

    public StepRecording Step => step;

    /// <summary>Whether the replay starts from checkpoints, and so skips the calls of earlier attempts.</summary>
    public bool SkipsEarlierAttempts { get; init; }

    /// <summary>The first difference; null while there is none.</summary>
    public ReplayDivergedException? Diverged { get; private set; }

    private (int Attempt, long Epoch) LastWriter => journal is [.., var last] ? (last.Attempt, last.Epoch) : default;

    private string Ending =>
        (step.Failure is null ? $"The recorded step is {step.Status}." : $"The recorded step ended with {step.Failure}")
        + (journal.Count == 0 ? " Its journal is empty: it made no call, or retention has removed the journal." : "")
        + (
            !SkipsEarlierAttempts && step.Attempt > 1 && HasCheckpoints
                ? " If its course depends on checkpoints, pass withCheckpoints: true."
                : ""
        );

    /// <summary>Whether the step saved checkpoints.</summary>
    public bool HasCheckpoints { get; init; }

    public async Task AdmitAsync(EffectIntent intent, EffectState? known, EffectMove move)
    {
        var refusal = journal.LastOrDefault(record =>
            record is { Kind: JournalKind.Decision, Code: not null } && (record.Key, record.ArgsHash) == (intent.Key, intent.ArgsHash)
        );
        lock (gate)
        {
            if (refusal is null && (known is null || move == EffectMove.Conflict))
            {
                var unused = known is null ? Unused() : calls.FindAll(call => call.State.Key == intent.Key);
                var difference = CallDivergence.OfCall(intent, unused, prompts, Ending);
                throw Raise(
                    intent.Tool.Class == EffectClass.Pure && step is { Failure: null, Output: null }
                        ? difference with
                        {
                            Hint = $"{difference.Hint} {UnrecordedRead}".TrimStart(),
                        }
                        : difference
                );
            }

            requested.Add(intent.Key);
            if (
                move != EffectMove.Replay
                && (failedRequests[intent.Key] = failedRequests.GetValueOrDefault(intent.Key) + 1) > MaxRequestsOfFailure
            )
            {
                var today = $"(more than {MaxRequestsOfFailure} requests)";
                throw Raise(new(intent.Tool.Id, $"the agent keeps retrying {intent.Tool.Id}.", "(it failed)", today) { Hint = Ending });
            }
        }

        await (session().Policy.HasHistory ? Task.CompletedTask : Timing.WaitForRecordedOrderAsync(intent.Key));
        if (move is not (EffectMove.Call or EffectMove.Probe))
        {
            return;
        }

        if (JournalKind.IsInterrupted(known?.Code, known?.Detail))
        {
            if (intent.Cancellation.CanBeCanceled && step.Status != "cancelled")
            {
                await Timing.CancellationAsync(intent.Key, intent.Cancellation);
            }

            throw new OperationCanceledException(JournalKind.Interrupted, intent.Cancellation);
        }

        throw known switch
        {
            null => session().Failures.Of(intent, refusal!.Code!, retryable: false, detail: refusal.Detail),
            { Code: { } code, Status: not (EffectStatus.Open or EffectStatus.Accepted) } => session()
                .Failures.Of(intent, code, retryable: true, detail: known.Detail),
            _ => Raise(
                new(intent.Tool.Id, $"the recording ends during {intent.Tool.Id}.", "(no outcome)", "(waits for it)") { Hint = Ending }
            ),
        };
    }

    public void Replayed(Request request)
    {
        lock (gate)
        {
            _ = request.Kind == RequestKind.ChildRun ? started.Add(request.Name) : requested.Add(request.Key ?? "");
        }
    }

    public void Receiving(ReceiveCall call)
    {
        var what = $"message '{call.Name}'";
        throw Raise(
            call.Until is null
                ? new(call.Name, $"the agent asks for a {what} more often than the recording.", Divergence.Nothing, what) { Hint = Ending }
                : new(call.Name, $"the recording ends during a wait for a {what}.", "(no outcome)", "(waits for it)") { Hint = Ending }
        );
    }

    public void Sending(string command) =>
        throw Raise(
            new(command, $"the recording lacks this {command}, or has it with other values.", Divergence.Nothing, command) { Hint = Ending }
        );

    public void Starting(string name, RunPlan plan)
    {
        lock (gate)
        {
            var actual = JsonSerializer.SerializeToNode(plan, ContractJson.Options);
            if (step.Children.FirstOrDefault(child => child.Name == name) is not { } recorded)
            {
                var next = step.Children.FirstOrDefault(child => !started.Contains(child.Name));
                var before = next is null ? Divergence.Nothing : $"child run '{next.Name}'";
                throw Raise(
                    new(name, "the agent starts a child run that the recording lacks.", before, $"child run '{name}'") { Hint = Ending }
                );
            }

            started.Add(name);
            if (
                session().Scheduler.Current.Call?.IsKnown is not true
                && PlanHash.Of(JsonSerializer.Deserialize<RunPlan>(recorded.Plan, ContractJson.Options)!) != PlanHash.Of(plan)
            )
            {
                throw Raise(Divergence.Between(name, $"child run '{name}' has another plan", JsonNode.Parse(recorded.Plan), actual));
            }
        }
    }

    /// <summary>Checks the question that has suspended the replay. Only a question that was still open in the recording is no difference.</summary>
    public void Asked(InputRequiredException question)
    {
        if (
            !Suspension.IsDoubt(question)
            && !step.Questions.Any(one => one.Id == question.QuestionId && (one.Answer is null || step.Output is null))
        )
        {
            var asked = step.Questions.Count == 0 ? Divergence.Nothing : string.Join(", ", step.Questions.Select(one => $"'{one.Id}'"));
            var today = $"'{question.QuestionId}': {Divergence.Excerpt(question.Question)}";
            Raise(new(question.QuestionId, "the agent asks a question that has no recorded answer.", asked, today));
        }
    }

    /// <summary>Checks that an agent which has returned left out nothing.</summary>
    public void Returned()
    {
        lock (gate)
        {
            if (Unused().Find(IsRequired) is { } call)
            {
                Raise(CallDivergence.OfSkipped(call, prompts));
            }
            else if (
                !SkipsEarlierAttempts
                && session().ForgottenMessages.FirstOrDefault(one => step.Forgotten?.Contains(one, StringComparison.Ordinal) is not true)
                    is { } message
            )
            {
                Raise(new(message, "the agent returned without receiving a recorded message.", message, Divergence.Nothing));
            }
            else if (
                !SkipsEarlierAttempts
                && step.Children.FirstOrDefault(child => !started.Contains(child.Name) && !calls.Exists(one => one.Spans(child.StartedAt)))
                    is { } child
            )
            {
                Raise(new(child.Name, "the agent returned without a recorded child run.", $"child run '{child.Name}'", Divergence.Nothing));
            }
        }
    }

    /// <summary>Checks that an agent which has returned has sent each recorded command of a client.</summary>
    public void SentCommands()
    {
        if (HistoryChanges.Of(session(), journal).Missing.FirstOrDefault(one => one.Kind == RequestKind.Command) is { Name: var command })
        {
            Raise(new(command, $"the agent returned without the {command}.", command, Divergence.Nothing));
        }
    }

    /// <summary>The calls that the agent may still request. A replay never reaches those inside another call.</summary>
    private List<RecordedCall> Unused() =>
        calls.FindAll(call =>
            !requested.Contains(call.State.Key)
            && !calls.Exists(outer => outer != call && NestedEffects.IsInside(call.State, outer.State.Key))
            && !(!call.HasIntent && calls.Exists(outer => requested.Contains(outer.State.Key) && outer.Spans(call.Until)))
        );

    /// <summary>
    /// The journal does not say which calls of earlier attempts the last one replayed. Only for side effects does the history name those that it did not.
    /// </summary>
    private bool IsRequired(RecordedCall call) =>
        (call.By == LastWriter && call.State.Status is EffectStatus.Succeeded or EffectStatus.Failed)
        || (
            !SkipsEarlierAttempts
            && call.State is { Class: not EffectClass.Pure, Status: EffectStatus.Succeeded }
            && step.Forgotten?.Contains(call.State.Key, StringComparison.Ordinal) is not true
        );

    private ReplayDivergedException Raise(Divergence difference)
    {
        lock (gate)
        {
            return session().Suspension.Raise(Diverged ??= new ReplayDivergedException(step.Id, difference));
        }
    }
}
