using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Coordination.Contracts.V1;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.TestHost;

/// <summary>
/// One execution of an exported step with a worker's own scheduler, so that it is held or goes on by the worker's rules. The journal is in memory, and
/// whatever would leave the process suspends the step instead.
/// </summary>
internal sealed class DryRun : AgentContext, IStepCommands
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan MaxCatchUpTime = TimeSpan.FromMinutes(5);

    private readonly AgentRegistration agent;
    private readonly StepRecording step;
    private readonly bool isCleanUp;
    private readonly MemoryJournal journal;
    private readonly SessionSettings settings;
    private EffectSession session = null!;
    private IServiceProvider? services;

    /// <param name="agent">The version that executes the step.</param>
    /// <param name="run">The step's run.</param>
    /// <param name="step">The step.</param>
    /// <param name="compensated">If <paramref name="step"/> is the execution of a compensation, the step that it compensates.</param>
    /// <param name="explains">Lets a differing call pass the hold, so that <see cref="Course"/> can compare its arguments.</param>
    [SetsRequiredMembers]
    public DryRun(AgentRegistration agent, RunRecording run, StepRecording step, StepRecording? compensated, bool explains)
    {
        (this.agent, this.step, isCleanUp) = (agent, step, compensated?.CleanUp is not null);
        Records = [.. step.Journal.Select(line => line.ToRecord(run.RunId, step.Id, line.Definition ?? agent.Definition))];
        // The clock stands where the step stopped, so its waits are still open.
        journal = new MemoryJournal(Records is [.., var last] ? new TestAgentContext.ClockFrom(last.At) : TimeProvider.System, Records);
        Course = explains ? new RecordedCourse(step, Records, () => session) : null;
        RunId = (compensated ?? step).Continuation?.OriginalRunId ?? run.RunId;
        RootRunId = run.RootRunId ?? run.RunId;
        (Caller, RequestBody) = (StoredRequest.Read(run.Request)?.Caller, StoredRequest.Read(run.Request)?.Body);
        StepId = step.Id;
        Attempt = step.Attempt;
        AgentType = step.AgentType;
        Tenant = run.Tenant;
        Logger = NullLogger.Instance;
        Deadline = journal.Now + TimeSpan.FromMinutes(15);
        Decision = step.Decision;
        TurnStart = step.Conversation?.ToStart();
        FencingToken = step.IsLocked ? 1 : null;
        ChosenNestedValidation = agent.Options.ChosenNestedValidation;
        Answers = step
            .Questions.Where(one => one.Answer is not null)
            .DistinctBy(one => one.Id)
            .ToDictionary(one => one.Id, one => JsonElement.Parse(one.Answer!), StringComparer.Ordinal);
        foreach (var record in step.Records)
        {
            var value = record.Value is null ? (JsonElement?)null : RecordTable.Parse(record.Value);
            SharedRecords.Declare(record.Name, new RecordValue { Version = record.Version, Value = value });
        }

        settings = new SessionSettings
        {
            Command = CommandOf(run, step, compensated),
            AgentType = step.AgentType,
            Tenant = run.Tenant,
            Definition = agent.JournaledDefinition,
            ContinuesFrom = agent.ContinuedDefinitions,
            UnguardedTools = agent.Options.UnguardedIfContained,
            IsPureTool = agent.Options.IsPureTool,
            KnownDefaults = agent.KnownDefaults,
            Policy = ReplayPolicies.For(agent.Options.ChosenStrictReplay),
            KeepModelAnswers = agent.Options.KeepModelAnswers,
            ResponseFormatWithTools = agent.Options.ResponseFormatWithTools,
            LoadStepJournal = compensated is null
                ? null
                : _ =>
                    Task.FromResult<IReadOnlyList<JournalRecord>>([
                        .. compensated.Journal.Select(line => line.ToRecord(run.RunId, step.Id, "")),
                    ]),
            Offline = Course,
            InPlaceOfCall = intent => Unmade(intent.Key),
            AwaitedQuestion = step.Questions.FirstOrDefault(one => one is { Answer: null, Schema: not null })?.Id,
            Replay = () => explains ? new ReplaySettings { MaxWait = TimeSpan.FromMilliseconds(200) } : new ReplaySettings(),
            Epoch = Records.Select(record => record.Epoch).DefaultIfEmpty().Max() + 1,
            Worker = "check",
            OutageAllowance = new WorkerOptions().OutageAllowance,
            Answers = Answers,
            Budgets = new UnlimitedRetries(),
            Times = new CallTimes(),
            Metrics = Metrics,
            Time = TimeProvider.System,
            Jitter = () => 0,
            Logger = Logger,
        };
    }

    private static WorkerMetrics Metrics { get; } = new();

    public IReadOnlyList<JournalRecord> Records { get; }
    public RecordedCourse? Course { get; }
    public OutsideCalls Outside { get; } = new();

    /// <summary>The agent's output; null unless it has returned.</summary>
    public JsonElement? Output { get; private set; }

    /// <summary>The signal that has suspended the step, or else what the agent has thrown.</summary>
    public Exception? Error { get; private set; }

    /// <summary>What the agent has thrown before any suspension. A worker may hold the step for it, and <see cref="Error"/> is then that hold.</summary>
    public Exception? Thrown { get; private set; }

    /// <summary>Why the execution says nothing about the step; null if it does.</summary>
    public string? Obstacle { get; private set; }

    /// <summary>The tool of a call inside which the step has stopped. Its function may act outside the journal, so it is not executed.</summary>
    public string? UnfinishedCall { get; private set; }

    internal override EffectSession? SessionIfAny => session;

    private protected override IServiceProvider? ServicesIfAny => services;

    public override Task ReportProgressAsync(int? percent, string? note, CancellationToken cancellationToken = default) =>
        Task.CompletedTask;

    /// <summary>Executes the agent in a new scope of the services.</summary>
    public async Task ExecuteAsync(IServiceProvider provider, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        session = new EffectSession(
            settings with
            {
                Stop = stop.Token,
                ReleaseKept = provider.GetService<KeptExecutions>() is { } kept ? kept.ReleaseBlocking : null,
                DefaultsOfNewStep = ProgramDefaults.Of(provider),
                // Only the step's defaults turn the checks on here, because a check of release 0.5 has none. A gateway always has them.
                StrictChecks =
                    provider.GetService<StrictChecks>()?.Enabled is var isOn && (isOn is false || agent.Adapter.IsRemote) ? isOn : null,
            },
            journal
        );
        await session.ResumeAsync(cancellationToken);
        if (!session.Policy.HasHistory)
        {
            Obstacle = "Release 0.3 or older began the step, so it has no history. Replay it with TestAgentContext.FromExport.";
            return;
        }

        UseHistory(session);
        await using var scope = provider.CreateAsyncScope();
        services = scope.ServiceProvider;
        var catchUpTime = CatchUpTime();
        // On its own thread, because a loop that retries every exception may never yield.
        var execution = Task.Run(() => InvokeAsync(stop.Token), CancellationToken.None);
        var limit = Task.Delay(Limit + catchUpTime, TimeProvider.System, stop.Token);
        if (await Task.WhenAny(execution, session.Suspension.Ignored, limit) == limit)
        {
            Obstacle = $"Its replay did not end within {Limit.TotalSeconds} seconds.";
        }

        Error = session.Suspension.Signal ?? Error;
        var ending = (Output, Error);
        await stop.CancelAsync();
        cancellationToken.ThrowIfCancellationRequested();
        await session.FlushAsync();
        (Output, Error) = ending;
    }

    /// <summary>Returns the differences that the worker would log and go on with, except those that it has logged before.</summary>
    public async Task<List<string>> DivergencesAsync() =>
        [.. Divergences(await journal.LoadAsync(CancellationToken.None)).Except(Divergences(Records), StringComparer.Ordinal)];

    /// <summary>Returns the tools of the finished calls that precede the first difference.</summary>
    public List<string> FunctionsBefore(HistoryChanges changes)
    {
        lock (session.Scheduler.Gate)
        {
            return
            [
                .. from state in session
                    .Scheduler.History.InScope(null)
                    .TakeWhile(state => changes.Missing is not [var first, ..] || state.Number < first.Number)
                where state is { Request.Kind: RequestKind.Read or RequestKind.Effect, DeliveredAfter: not null }
                select state.Request.Name,
            ];
        }
    }

    Guid IStepCommands.NewId() => NewId();

    Task<T> IStepCommands.OnceAsync<T>(string name, object arguments, Func<Guid, Task<T>> send, CancellationToken cancellationToken) =>
        ((IStepCommands)session).OnceAsync(
            name,
            arguments,
            _ => session.SuspendableAsync<T>(() => throw Unmade(key: null)),
            cancellationToken
        );

    private protected override void Append(string text, string name) { }

    private protected override Task<BudgetLeft> ReadBudgetAsync(CancellationToken cancellationToken) =>
        Task.FromResult(new BudgetLeft(null, null));

    private protected override async Task<RunInfo> StartAsync(string name, RunPlan plan, CancellationToken cancellationToken)
    {
        Suspension.ThrowIfRaised();
        Course?.Starting(name, plan);
        var end = step.Children.FirstOrDefault(child => child.Name == name)?.End is { } json
            ? JsonSerializer.Deserialize<RunInfo>(json, RecordingFile.Json)
            : null;
        if (session.Scheduler.Current.Call?.Recorded is { } seen && (end is null || (!seen.Threw && end.Status != "completed")))
        {
            Obstacle = $"The export lacks the result that the step got from its child run '{name}'.";
        }

        if (end is null)
        {
            await Suspension.IdleAsync(new Wait.ChildRuns([name]), TimeSpan.Zero, cancellationToken);
            throw Suspension.Raise(SuspendSignal.ForChildRun(name));
        }

        return end.Status == "completed" ? end : throw new RunFailure(name, end);
    }

    private static StepCommand CommandOf(RunRecording run, StepRecording step, StepRecording? compensated) =>
        compensated is null
            ? new ExecuteCommand
            {
                RunId = run.RunId,
                StepId = step.Id,
                Attempt = step.Attempt,
                AgentType = step.AgentType,
                Input = JsonElement.Parse(step.Input!),
                OmittedInput = step.OmittedInput,
                Continuation = step.Continuation,
                TimeoutMs = 0,
            }
            : new CompensateCommand
            {
                RunId = run.RunId,
                StepId = step.Id,
                Attempt = step.Attempt,
                AgentType = step.AgentType,
                Input = JsonElement.Parse(step.Input!),
                OmittedInput = step.OmittedInput,
                Output = compensated.Output is { } output ? JsonElement.Parse(output) : null,
                TimeoutMs = 0,
            };

    private static IEnumerable<string> Divergences(IEnumerable<JournalRecord> records) =>
        records
            .Where(record => record is { Kind: JournalKind.Decision, Tool: JournalKind.DivergenceTool })
            .Select(record => record.Detail ?? "");

    /// <summary>
    /// Returns how long the scheduler may wait for recorded requests that followed unrecorded work, or parallel calls in an SDK. It waits twice their lag
    /// before it gives up the recorded order, and as long again before it holds the step.
    /// </summary>
    private TimeSpan CatchUpTime()
    {
        lock (session.Scheduler.Gate)
        {
            var lagMs = session.Scheduler.History.InScope(null).Select(state => state.Request.LagMs).DefaultIfEmpty().Max();
            return TimeSpan.FromMilliseconds(Math.Clamp(4.0 * lagMs, 0, MaxCatchUpTime.TotalMilliseconds));
        }
    }

    private async Task InvokeAsync(CancellationToken stop)
    {
        Outside.Watch();
        CurrentStep.Value = OfflineCaller(this);
        try
        {
            var output = await RunAsync(() => WatchAgentAsync(stop));
            if (settings.Command is ExecuteCommand)
            {
                CheckResult(output);
            }

            Output = output;
            Error = session.Failures.Concealed;
        }
        catch (Exception error)
        {
            Error ??= session.BackoffAfter(error, agent.Options) is { } backoff ? new SuspendSignal(backoff) : error;
        }
    }

    private async Task<JsonElement> WatchAgentAsync(CancellationToken stop)
    {
        try
        {
            return await CallAgentAsync(stop);
        }
        catch (Exception error) when (error is not (SuspendSignal or InputRequiredException) && !Suspension.IsRaised)
        {
            Thrown = error;
            throw;
        }
    }

    private async Task<JsonElement> CallAgentAsync(CancellationToken stop)
    {
        var sent = (settings.Command as CompensateCommand)?.Input ?? ((ExecuteCommand)settings.Command).Input;
        var input = agent.Adapter.InputOf(sent, settings.Command.OmittedInput, this);
        if (settings.Command is not CompensateCommand undo)
        {
            return await agent.Adapter.ExecuteAsync(services!, input, this, stop);
        }

        await (
            !isCleanUp
                ? agent.Adapter.CompensateAsync(services!, input, undo.Output ?? default, this, stop)
                : agent.Adapter.CleanUpAsync(services!, input, await session.EffectsToCleanUpAsync(), this, stop)
        );
        return default;
    }

    private SuspendSignal Unmade(string? key)
    {
        lock (session.Scheduler.Gate)
        {
            if (key is not null && step.Output is null && session.Scheduler.History.InScope(key).Count > 0)
            {
                UnfinishedCall ??= session.Scheduler.History.Find(key)?.Request.Name;
            }
        }

        return new SuspendSignal(new Wait.Backoff(journal.Now, "A check makes no call."));
    }
}
