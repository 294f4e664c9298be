using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

/// <summary>Limits and defaults of runs. Checked when the host starts.</summary>
public sealed class RunsOptions
{
    /// <summary>Steps of one plan, 1 to 1,000.</summary>
    public int MaxSteps { get; set; } = 100;

    /// <summary>Dependencies of one plan together, 0 to 100,000.</summary>
    public int MaxDependencies { get; set; } = 1_000;

    /// <summary>Bytes of JSON a run keeps of its steps' outputs and of the answers given to them. 64 KB to 16 MB.</summary>
    public int MaxStoredBytes { get; set; } = 1024 * 1024;

    /// <summary>The longest deadline a plan may ask for. 1 s to 365 days.</summary>
    public TimeSpan MaxDeadline { get; set; } = TimeSpan.FromDays(30);

    /// <summary>The deadline of a plan that names none. 1 s to <see cref="MaxDeadline"/>.</summary>
    public TimeSpan DefaultDeadline { get; set; } = TimeSpan.FromDays(7);

    /// <summary>The timeout of a step that names none. 1 ms to <see cref="MaxDeadline"/>.</summary>
    public TimeSpan DefaultTimeout { get; set; } = TimeSpan.FromMinutes(15);

    /// <summary>Attempts of a step without a retry policy, 1 to 20.</summary>
    public int DefaultMaxAttempts { get; set; } = RunLimits.StandardAttempts;

    /// <summary>The first backoff delay of a step without a retry policy, 0 to 1 h.</summary>
    public TimeSpan DefaultBaseDelay { get; set; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The longest backoff delay of a step without a retry policy, 0 to 24 h.</summary>
    public TimeSpan DefaultMaxDelay { get; set; } = TimeSpan.FromSeconds(20);

    /// <summary>The tolerated outage of a service that agents call: the minimum delay before the last attempt of a step without a retry policy. 0 to 1 h.</summary>
    public TimeSpan OutageAllowance { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>How long compensation is retried after a run has ended, before an operator must act. 1 min to 30 days.</summary>
    public TimeSpan UndoFor { get; set; } = TimeSpan.FromDays(1);

    /// <summary>
    /// Queue time added to an attempt's timeout for agents that do not use the library. Attempts for other agents wait until the run's deadline. 0 to 1 day.
    /// </summary>
    public TimeSpan QueueAllowance { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>How often the host checks steps that have no result yet. A lost command, result or wake-up is detected within this interval. 1 s to 5 min.</summary>
    public TimeSpan LookAfter { get; set; } = TimeSpan.FromMinutes(4);

    /// <summary>How long running steps may take to stop before they are given up. 0 to 1 h.</summary>
    public TimeSpan StopGrace { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a step may hold locks that other work waits for, before a worker has started it. It doubles with each withdrawal. 100 ms to 1 h.</summary>
    public TimeSpan LockStartLimit { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a lock stays closed after its holder has ended in doubt, because the holder's calls may still be on their way. 0 to 1 h.</summary>
    public TimeSpan LockDelay { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>The depth below the root run to which steps may start child runs. A deeper run waits for a person's approval. 1 to 15.</summary>
    public int MaxDepth { get; set; } = 3;

    /// <summary>The number of child runs that steps may start in one tree. A further run waits for a person's approval. 1 to 1,000.</summary>
    public int MaxDescendants { get; set; } = 50;

    /// <summary>How far a plan or an agent type can raise <see cref="MaxDepth"/> for its tree. <see cref="MaxDepth"/> to 15.</summary>
    public int DepthCeiling { get; set; } = RunLimits.AbsoluteMaxDepth;

    /// <summary>How far a plan or an agent type can raise <see cref="MaxDescendants"/> for its tree. <see cref="MaxDescendants"/> to 1,000.</summary>
    public int DescendantsCeiling { get; set; } = RunLimits.AbsoluteMaxDescendants;

    /// <summary>What happens when agent types keep submitting runs to each other, paying for models without any effect or human input.</summary>
    public LoopPolicy Loops { get; set; } = LoopPolicy.Warn;

    /// <summary>
    /// Rejects plans that may use a contract whose schema a live worker has changed without a new version, until an operator accepts the change. It also rejects
    /// plans with a pointer, an input member or a policy that cannot resolve. Off: both are only shown and logged.
    /// </summary>
    public bool StrictSchemas { get; set; }

    /// <summary>Limits <see cref="StrictSchemas"/> to the plans that cannot resolve.</summary>
    internal bool AdmitsChangedSchemas { get; set; }

    /// <summary>How many messages of runs are handled at the same time, 1 to 1,000.</summary>
    public int Concurrency { get; set; } = 64;

    /// <summary>
    /// The retention period of an ended run, with its history and the submissions that joined it, of rejections, and of replaced versions of shared records. After this period, the same run id would start a new
    /// run. 1 day to 10 years.
    /// </summary>
    public TimeSpan KeepEnded { get; set; } = TimeSpan.FromDays(90);

    /// <summary>
    /// The retention period of effects and journals, from a run's last record. It applies if teams exist, whose workers may not delete them. Otherwise the workers delete
    /// them according to their own options. It is also that of paid calls, run budgets and labels. 31 days to 10 years.
    /// </summary>
    public TimeSpan KeepEffects { get; set; } = TimeSpan.FromDays(400);

    /// <summary>The retention period of the text that a step has published, from its last part. 1 min to 10 years. The text is also deleted with its run.</summary>
    public TimeSpan KeepFeed { get; set; } = TimeSpan.FromDays(1);

    /// <summary>The retention period of a conversation's history, state and turns, from its last turn. 1 day to 10 years.</summary>
    public TimeSpan KeepConversations { get; set; } = TimeSpan.FromDays(400);

    /// <summary>
    /// The time after which the content of a finished run tree or ballot is erased, while its statuses, effects and costs stay. 1 min to 10
    /// years. With null, the default, nothing is erased by age.
    /// </summary>
    public TimeSpan? KeepContent { get; set; }

    /// <summary>
    /// Agent types that plans may name before an agent has announced itself, for example those of this process. Others become known by their first
    /// announcement and stay known.
    /// </summary>
    public IList<string> AgentTypes { get; } = [];

    internal RunLimits ToLimits() =>
        new()
        {
            MaxSteps = MaxSteps,
            MaxDependencies = MaxDependencies,
            MaxStoredBytes = MaxStoredBytes,
            MaxDeadline = MaxDeadline,
            DefaultDeadline = DefaultDeadline,
            DefaultTimeout = DefaultTimeout,
            DefaultRetry = new RetryPolicy
            {
                MaxAttempts = DefaultMaxAttempts,
                BaseDelayMs = (long)DefaultBaseDelay.TotalMilliseconds,
                MaxDelayMs = (long)DefaultMaxDelay.TotalMilliseconds,
            },
            OutageAllowance = OutageAllowance,
            UndoFor = UndoFor,
            QueueAllowance = QueueAllowance,
            PollInterval = LookAfter,
            StopGrace = StopGrace,
            LockStartLimit = LockStartLimit,
            LockDelay = LockDelay,
            MaxDepth = MaxDepth,
            MaxDescendants = MaxDescendants,
            DepthCeiling = DepthCeiling,
            DescendantsCeiling = DescendantsCeiling,
        };

    /// <summary>Every setting that is out of range, each named.</summary>
    internal IReadOnlyList<string> Faults()
    {
        var faults = new List<string>();
        Range(nameof(MaxSteps), MaxSteps, 1, 1_000);
        Range(nameof(MaxDependencies), MaxDependencies, 0, 100_000);
        Range(nameof(MaxStoredBytes), MaxStoredBytes, 64 * 1024, 16 * 1024 * 1024);
        Range(nameof(MaxDeadline), MaxDeadline, TimeSpan.FromSeconds(1), TimeSpan.FromDays(365));
        Range(nameof(DefaultDeadline), DefaultDeadline, TimeSpan.FromSeconds(1), MaxDeadline);
        Range(nameof(DefaultTimeout), DefaultTimeout, TimeSpan.FromMilliseconds(1), MaxDeadline);
        Range(nameof(DefaultMaxAttempts), DefaultMaxAttempts, 1, 20);
        Range(nameof(DefaultBaseDelay), DefaultBaseDelay, TimeSpan.Zero, TimeSpan.FromHours(1));
        Range(nameof(DefaultMaxDelay), DefaultMaxDelay, TimeSpan.Zero, TimeSpan.FromDays(1));
        Range(nameof(OutageAllowance), OutageAllowance, TimeSpan.Zero, TimeSpan.FromHours(1));
        Range(nameof(UndoFor), UndoFor, TimeSpan.FromMinutes(1), TimeSpan.FromDays(30));
        Range(nameof(QueueAllowance), QueueAllowance, TimeSpan.Zero, TimeSpan.FromDays(1));
        Range(nameof(LookAfter), LookAfter, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(5));
        Range(nameof(StopGrace), StopGrace, TimeSpan.Zero, TimeSpan.FromHours(1));
        Range(nameof(LockStartLimit), LockStartLimit, TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1));
        Range(nameof(LockDelay), LockDelay, TimeSpan.Zero, TimeSpan.FromHours(1));
        Range(nameof(MaxDepth), MaxDepth, 1, RunLimits.AbsoluteMaxDepth);
        Range(nameof(MaxDescendants), MaxDescendants, 1, RunLimits.AbsoluteMaxDescendants);
        Range(nameof(DepthCeiling), DepthCeiling, MaxDepth, RunLimits.AbsoluteMaxDepth);
        Range(nameof(DescendantsCeiling), DescendantsCeiling, MaxDescendants, RunLimits.AbsoluteMaxDescendants);
        Range(nameof(Concurrency), Concurrency, 1, 1_000);
        Range(nameof(KeepEnded), KeepEnded, TimeSpan.FromDays(1), TimeSpan.FromDays(3_653));
        Range(nameof(KeepEffects), KeepEffects, TimeSpan.FromDays(31), TimeSpan.FromDays(3_660));
        Range(nameof(KeepFeed), KeepFeed, TimeSpan.FromMinutes(1), TimeSpan.FromDays(3_653));
        Range(nameof(KeepConversations), KeepConversations, TimeSpan.FromDays(1), TimeSpan.FromDays(3_653));
        if (KeepContent is { } keepContent)
            Range(nameof(KeepContent), keepContent, TimeSpan.FromMinutes(1), TimeSpan.FromDays(3_653));
        if (!Enum.IsDefined(Loops))
            faults.Add($"Runs:{nameof(Loops)} is {Loops}; it must be Warn or Hold.");
        return faults;

        void Range<T>(string name, T value, T from, T to)
            where T : IComparable<T>
        {
            if (value.CompareTo(from) < 0 || value.CompareTo(to) > 0)
                faults.Add($"Runs:{name} is {value}; it must be from {from} to {to}.");
        }
    }
}
