using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Workers;

/// <summary>A context for tests of agents: no database, no broker. Collects progress and takes prepared answers.</summary>
public sealed partial class TestAgentContext : AgentContext
{
    private const string TestDefinition = "test";

    /// <summary>Lets the agent start all its child runs, also on a busy machine, before one that has not ended suspends the attempt.</summary>
    private static readonly TimeSpan WaitInPlace = TimeSpan.FromMilliseconds(300);

    private readonly List<(int? Percent, string? Note)> progress = [];
    private readonly Dictionary<string, RunPlan> called = new(StringComparer.Ordinal);
    private readonly List<string> held = [];
    private readonly MemoryJournal journal;
    private readonly Lock opening = new();
    private EffectSession? session;
    private int epoch;

    /// <summary>Creates the first attempt of step <c>step</c> in a fixed run. Override these values with an object initializer.</summary>
    [SetsRequiredMembers]
    public TestAgentContext()
        : this(new MemoryJournal(TimeProvider.System)) { }

    [SetsRequiredMembers]
    internal TestAgentContext(MemoryJournal journal)
    {
        RunId = new Guid("11111111-1111-1111-1111-111111111111");
        StepId = "step";
        Attempt = 1;
        AgentType = "test";
        Tenant = "default";
        Logger = NullLogger.Instance;
        this.journal = journal;
    }

    /// <summary>Returns a context for the next attempt of the same step, which replays this attempt's effects, reads and model responses. Use it to test that an agent
    /// repeats nothing.</summary>
    public Task<TestAgentContext> NextAttemptAsync() => NextAttemptAsync(Answers);

    /// <summary>A context for the next attempt, in which a person has answered one more question.</summary>
    public Task<TestAgentContext> NextAttemptAsync(string questionId, object answer) =>
        NextAttemptAsync(new Dictionary<string, JsonElement>(Answers, StringComparer.Ordinal) { [questionId] = WholeJson.Of(answer) });

    /// <summary>A context for the next attempt, in which nobody has answered the open <see cref="Question"/>: its time has passed, and its default applies.</summary>
    /// <exception cref="InvalidOperationException">No question with a default is open.</exception>
    public Task<TestAgentContext> NextAttemptWithDefaultAsync()
    {
        if (Question is not { DefaultAnswer: { } answer, AskedAt: { } askedAt, OpenFor: { } openFor } question)
        {
            throw new InvalidOperationException("The attempt is not suspended by a question with a default answer.");
        }

        SkipTo(askedAt + openFor);
        return NextAttemptAsync(question.QuestionId, answer);
    }

    /// <summary>Whether a question, a child run, a stop or a backoff has suspended the attempt. A worker then ignores whatever the agent returns or throws.</summary>
    public bool IsSuspended => Suspension.Signal is not null;

    /// <summary>The question that has suspended the attempt, also where the agent has caught it; null if there is none.</summary>
    public InputRequiredException? Question => Suspension.Signal as InputRequiredException;

    private async Task<TestAgentContext> NextAttemptAsync(IReadOnlyDictionary<string, JsonElement> answers, MemoryJournal? ofCleanUp = null)
    {
        if (course is not null)
        {
            throw new InvalidOperationException("An exported step has no next attempt. Load the export again for another replay.");
        }

        if (!IsSuspended)
        {
            Session.RetryAfter(error: null);
        }

        if (Suspension.Signal is SuspendSignal { Wait: Wait.Timed backoff } && Session.Defaults.SuspendsAtBackoff)
        {
            SkipTo(backoff.EndsAt!.Value);
        }

        await Session.FlushAsync();
        var next = Successor(answers, Attempt + 1, ofCleanUp);
        _ = next.Session;
        return next;
    }

    private TestAgentContext Successor(IReadOnlyDictionary<string, JsonElement> answers, int attempt, MemoryJournal? ofCleanUp) =>
        new(ofCleanUp ?? journal)
        {
            JournalOfStep = ofCleanUp is null ? JournalOfStep : journal,
            RunId = RunId,
            RootRunId = RootRunId,
            Caller = Caller,
            RequestBody = RequestBody,
            StepId = StepId,
            Attempt = attempt,
            AgentType = AgentType,
            Tenant = Tenant,
            Deadline = Deadline,
            Logger = Logger,
            Services = Services,
            Answers = answers,
            Decision = ofCleanUp is null ? Decision : null,
            MayCall = MayCall,
            BudgetLeft = BudgetLeft,
            FencingToken = FencingToken + 1,
            Records = Records,
            TurnStart = ofCleanUp is null ? TurnStart : null,
            ChosenDefaults = EffectiveDefaults,
            ChosenStrictReplay = ChosenStrictReplay,
            KeepModelAnswers = KeepModelAnswers,
            SuspendAtEveryCall = SuspendAtEveryCall,
            Contained = Contained,
            Unguarded = Unguarded,
            PureTools = PureTools,
            ResponseFormatWithTools = ResponseFormatWithTools,
            ChosenStrictChecks = ChosenStrictChecks,
        };

    /// <summary>What the agent reported, in order.</summary>
    public IReadOnlyList<(int? Percent, string? Note)> Progress => progress;

    /// <summary>A context in which a question is answered already.</summary>
    public static TestAgentContext WithAnswer(string questionId, object answer) =>
        new() { Answers = new Dictionary<string, JsonElement>(StringComparer.Ordinal) { [questionId] = WholeJson.Of(answer) } };

    /// <summary>The results of the agent's child runs, by name. A child run without an entry does not end, so it suspends the attempt.</summary>
    public IDictionary<string, RunInfo> Runs { get; } = new Dictionary<string, RunInfo>(StringComparer.Ordinal);

    /// <summary>Creates a completed child run with one output.</summary>
    public static RunInfo Completed(string stepId, object output) =>
        new()
        {
            RunId = Guid.CreateVersion7(),
            Status = "completed",
            Outputs = new Dictionary<string, JsonElement>(StringComparer.Ordinal) { [stepId] = WholeJson.Of(output) },
        };

    /// <summary>
    /// How many child runs the agent may start before a person must approve more; null means no limit. Put the answer to the question
    /// <c>runs:more</c> in <see cref="AgentContext.Answers"/>. If it is false, the call fails with DEPTH_EXCEEDED.
    /// </summary>
    public int? MayCall { get; init; }

    /// <summary>What <see cref="AgentContext.BudgetLeftAsync"/> returns; by default no limit. A test enforces no budget.</summary>
    public BudgetLeft BudgetLeft { get; set; } = new(null, null);

    private protected override Task<BudgetLeft> ReadBudgetAsync(CancellationToken cancellationToken) => Task.FromResult(BudgetLeft);

    /// <summary>The plans of the child runs that the agent has started, by name.</summary>
    public IReadOnlyDictionary<string, RunPlan> Called => called;

    private protected override Task<RunInfo> StartAsync(string name, RunPlan plan, CancellationToken cancellationToken)
    {
        Suspension.ThrowIfRaised();
        course?.Starting(name, plan);
        lock (called)
        {
            if (called.TryGetValue(name, out var before) && PlanHash.Of(before) != PlanHash.Of(plan))
            {
                throw new PermanentFailure($"This step has called '{name}' before, with another plan.", ReasonCode.IdempotencyConflict);
            }

            if (before is null && called.Count >= MayCall && MoreRuns.Said(Answers) is var allowed and not true)
            {
                return Task.FromException<RunInfo>(
                    allowed is null
                        ? Suspension.Raise(MoreRuns.Question($"there are {called.Count} runs, and the limit is {MayCall}"))
                        : new RunFailure(name, Refused)
                );
            }

            called[name] = plan;
        }

        return EndAsync(name, cancellationToken);
    }

    private async Task<RunInfo> EndAsync(string name, CancellationToken cancellationToken)
    {
        if (!(endedRuns ?? Runs).TryGetValue(name, out var end))
        {
            await Suspension.IdleAsync(new Wait.ChildRuns([name]), IsAttemptOfRun ? TimeSpan.Zero : WaitInPlace, cancellationToken);
            throw Suspension.Raise(SuspendSignal.ForChildRun(name));
        }

        return end.Status == "completed" ? end : throw new RunFailure(name, end);
    }

    /// <summary>The time that sleeps have skipped in this attempt and the earlier ones, in whole seconds. A sleep does not wait in a test: it advances <see cref="AgentContext.Now"/>.</summary>
    public TimeSpan Slept => journal.Skipped;

    // Rounding up hides the moments that the test itself has taken since the sleep began.
    private void SkipTo(DateTimeOffset end) =>
        journal.Skipped += TimeSpan.FromSeconds(Math.Max(0, Math.Ceiling((end - journal.Now).TotalSeconds)));

    private static RunInfo Refused =>
        new()
        {
            RunId = Guid.CreateVersion7(),
            Status = "rejected",
            Reason = ReasonCode.DepthExceeded,
        };

    /// <summary>
    /// The stops in force. An effect or model call that one of them covers is not made, and the agent's task fails as it does in a worker that
    /// suspends the step. The stops do not carry over to <see cref="NextAttemptAsync()"/>.
    /// </summary>
    public ICollection<StopTarget> Stops { get; } = [];

    /// <summary>The calls that <see cref="Stops"/> have paused, for example <c>refund@1</c>; <c>model@1</c> for a model.</summary>
    public IReadOnlyList<string> Held => held;

    private FleetStop? Holding(EffectIntent intent)
    {
        var scopes = (intent.IsAnnounced ? StopScopes.Of(Tenant, [AgentType], RunId, RunId) : "\n") + intent.CallScopes;
        var scope = Stops.Select(ScopeOf).FirstOrDefault(one => scopes.Contains(StopScopes.Line(one), StringComparison.Ordinal));
        if (scope is null)
        {
            return null;
        }

        lock (held)
        {
            held.Add(intent.Tool.Id);
        }

        return new FleetStop
        {
            Id = Guid.CreateVersion7(),
            Covers = scope,
            SetBy = "the test",
            SetAt = journal.Now,
        };
    }

    /// <inheritdoc/>
    public override Task ReportProgressAsync(int? percent, string? note, CancellationToken cancellationToken = default)
    {
        progress.Add((percent, note));
        return Task.CompletedTask;
    }

    /// <summary>Opens the session at its first use, when an object initializer has set the run and the step, and again after a suspension has lapsed.</summary>
    internal override EffectSession SessionIfAny
    {
        get
        {
            lock (opening)
            {
                if (session is null || (!IsAttemptOfRun && session.Suspension.Signal is { } signal && HasLapsed(signal)))
                {
                    // A journal in memory works synchronously.
                    session?.FlushAsync().GetAwaiter().GetResult();
                    session = Open(journal);
                }

                return session;
            }
        }
    }

    private EffectSession Open(MemoryJournal records)
    {
        records.Holding = Holding;
        var opened = new EffectSession(
            new SessionSettings
            {
                Command = Command,
                LoadStepJournal = JournalOfStep is { } ofStep ? ofStep.LoadAsync : null,
                AgentType = AgentType,
                Tenant = Tenant,
                Definition = TestDefinition,
                Offline = course,
                ReleaseKept = keptExecutions is null ? null : keptExecutions.ReleaseBlocking,
                SuspendsAtEveryCall = IsAttemptOfRun && SuspendAtEveryCall,
                InPlaceOfCall = keptExecutions is null || IsAttemptOfRun ? null : _ => session!.ReplayNow("A check makes no call."),
                DefaultsOfNewStep = EffectiveDefaults,
                Policy = ReplayPolicies.For(ChosenStrictReplay),
                KeepModelAnswers = KeepModelAnswers,
                UnguardedTools = Contained ? Unguarded : null,
                IsPureTool = PureTools.Contains,
                ResponseFormatWithTools = ResponseFormatWithTools,
                StrictChecks = ChosenStrictChecks,
                Replay = () =>
                    new ReplaySettings
                    {
                        SkipTo = IsAttemptOfRun ? null : SkipTo,
                        ArrivalOf = (name, until) => journal.Messages.Next(name, until)?.SentAt ?? until,
                    },
                Epoch = ++epoch,
                Worker = "test",
                Deadline = Deadline,
                Answers = Answers,
                Budgets = new UnlimitedRetries(),
                Times = new CallTimes(),
                Metrics = new WorkerMetrics(),
                Time = TimeProvider.System,
                Jitter = () => 0,
                Logger = Logger,
            },
            records
        );
        opened.ResumeAsync(CancellationToken.None).GetAwaiter().GetResult();
        UseHistory(opened);
        return opened;
    }

    /// <summary>A test may remove the cause of a suspension and run the agent again with the same context.</summary>
    private bool HasLapsed(Exception signal) =>
        signal switch
        {
            InputRequiredException question => !question.RefusesAnswer && Answers.ContainsKey(question.QuestionId),
            SuspendSignal { Wait: Wait.ChildRuns runs } => runs.Names.Any(Runs.ContainsKey),
            SuspendSignal { Wait: Wait.Paused paused } => !Stops.Any(stop => ScopeOf(stop) == paused.Stop.Covers),
            _ => false,
        };

    private static string ScopeOf(StopTarget stop) => stop.Scope ?? StopScopes.Run(stop.RunId);
}
