namespace Coordination.Store;

/// <summary>
/// The defaults of a release, which a program chooses with <c>Coordination:Defaults</c>. Each behaviour that depends on this choice is a member here, and other
/// code reads that member instead of comparing releases. A released instance never changes: a new member is turned on in <see cref="Newest"/> only. Pure.
/// </summary>
/// <param name="Release">Such as <c>0.7</c>.</param>
internal sealed record ReleaseDefaults(string Release)
{
    public const string Setting = "Coordination:Defaults";

    /// <summary>The defaults of a program that names none. They turn nothing on, so each entry point keeps the options with which it was released.</summary>
    public static ReleaseDefaults Original { get; } = new("0.5");

    private static ReleaseDefaults Release06 { get; } =
        new("0.6")
        {
            Isolate = true,
            StrictReplay = true,
            StrictChecks = true,
            CheckInputsInSdks = true,
            CheckOutputsInSdks = true,
            ValidateNestedInput = true,
            HoldLoops = true,
            StrictSchemas = true,
            RefusesOmittedNull = true,
            ReusesRejectedIds = true,
            StrictBallots = true,
            BudgetsCoverBallots = true,
            RequiresConfirmedAnswers = true,
            CatchingHandles = true,
            RecordsErrors = true,
            DoubtsErrors = true,
            RefusesRepeatedEffects = true,
            RefusesUnrecordedWork = true,
            AbortsLosingReads = true,
            RestartsPrograms = true,
            GatewayWaitsForMigrations = true,
            ExtendsShutdownTimeout = true,
            HonorsClientOptions = true,
            FollowsRetrySignals = true,
            RepairsStructuredOutput = true,
            TracesConversations = true,
            InterruptsQuestions = true,
            MarksChatMessages = true,
            FollowsA2A = true,
            HonorsIdempotencyKeys = true,
            BatchesWithTelemetry = true,
            ReadsWorkerSettings = true,
            KeepsValueTypes = true,
            KeepsUndeclaredMembers = true,
            OmitsReplayedLogs = true,
            FailsAtUnhandledErrors = true,
        };

    public static ReleaseDefaults Newest { get; } =
        Release06 with
        {
            Release = "0.7",
            SuspendsAtBackoff = true,
            KeepsFollowedFailures = true,
            RepeatsReads = true,
            RefusesRepeatedChildRuns = true,
            RefusesRespelledLocks = true,
            DoubtsSkippedActs = true,
            GuardsChildRuns = true,
            WatchesRaces = true,
            HoldsSkippedQuestions = true,
            JudgesOfferedTools = true,
            RepeatsToolCalls = true,
            WatchesToolContexts = true,
            RefusesUnrecordedWorkInDotNet = true,
            CountsDatabaseWrites = true,
            CancelsAtSuspension = true,
            OmitsReplayedLogsInDotNet = true,
            RefusesHiddenState = true,
            SortsSets = true,
            SumsGuardedAmounts = true,
            UndoReleasesGuards = true,
            JudgesRepeatedMcpWrites = true,
            ReadsLateSettings = true,
            MatchesRequests = true,
            TrustsRefusals = true,
            RepeatsOnlyDeclaredFailures = true,
            FinishesEffectsInFlight = true,
            OutlastsOutages = true,
            CreditsProgress = true,
            WaitsOutAccountFaults = true,
            MatchesUndosByMajor = true,
            KeepsScalarsOfResponses = true,
            ComparesResumedSteps = true,
            OutlinesPrompts = true,
            AnswersMcpWith503 = true,
            ServesCrowds = true,
            KeepsChatMessages = true,
            SubscribesPastQuestions = true,
            RefusesReusedAnswerIds = true,
            RestoresToolContexts = true,
            RequiresToolScopes = true,
            EndsAtCompensateVerdict = true,
            ListsFailedModelCalls = true,
            RecordsVerdicts = true,
            TracesTimers = true,
            RefusesThreadsInTimeouts = true,
            WritesPortablePaths = true,
        };

    public static IReadOnlyList<ReleaseDefaults> All { get; } = [Original, Release06, Newest];

    /// <summary>The members that an SDK implements, by their names in the gateway protocol. A gateway sends those that are on with each step.</summary>
    public IEnumerable<string> SdkBehaviors =>
        from behavior in new (string Name, bool IsOn)[]
        {
            ("recordsErrors", RecordsErrors),
            ("honorsClientOptions", HonorsClientOptions),
            ("keepsValueTypes", KeepsValueTypes),
            ("keepsUndeclaredMembers", KeepsUndeclaredMembers),
            ("omitsReplayedLogs", OmitsReplayedLogs),
            ("failsAtUnhandledErrors", FailsAtUnhandledErrors),
            ("restoresToolContexts", RestoresToolContexts),
            ("tracesTimers", TracesTimers),
            ("watchesRaces", WatchesRaces),
            ("refusesThreadsInTimeouts", RefusesThreadsInTimeouts),
            ("writesPortablePaths", WritesPortablePaths),
        }
        where behavior.IsOn
        select behavior.Name;

    /// <summary>Whether <c>IBus</c> and <c>NpgsqlDataSource</c> are left to the application.</summary>
    public bool Isolate { get; private init; }

    public bool StrictReplay { get; private init; }

    public bool StrictChecks { get; private init; }

    /// <summary>Whether an agent in Python or TypeScript refuses an input with a member that its type would ignore, as one in C# does.</summary>
    public bool CheckInputsInSdks { get; private init; }

    /// <summary>Whether an agent in Python or TypeScript is refused a child run's output with a member that seems renamed, as one in C# is.</summary>
    public bool CheckOutputsInSdks { get; private init; }

    public bool ValidateNestedInput { get; private init; }

    /// <summary>Whether a host holds a loop between agents, instead of only reporting it.</summary>
    public bool HoldLoops { get; private init; }

    public bool StrictSchemas { get; private init; }

    /// <summary>Whether a step fails if its caller's member is null and the agent's cannot be. Otherwise the agent uses its default and warns.</summary>
    public bool RefusesOmittedNull { get; private init; }

    /// <summary>Whether a message whose turn was rejected can be sent again under its id.</summary>
    public bool ReusesRejectedIds { get; private init; }

    /// <summary>Whether a person decides a ballot in which a veto holder or an expert has not voted, or whose winner lacks diverse models.</summary>
    public bool StrictBallots { get; private init; }

    /// <summary>Whether a strict budget that is used up holds or fails a new ballot.</summary>
    public bool BudgetsCoverBallots { get; private init; }

    /// <summary>Whether an answer to a ballot throws if no host has confirmed it in time. Otherwise the client warns.</summary>
    public bool RequiresConfirmedAnswers { get; private init; }

    /// <summary>Whether a step completes after it has caught a certain failure, and never sees an unknown outcome.</summary>
    public bool CatchingHandles { get; private init; }

    /// <summary>Whether the journal keeps the class, the text and the data of a function's exception.</summary>
    public bool RecordsErrors { get; private init; }

    /// <summary>
    /// Whether an error proves a failure only if the library has seen all requests refused. A call that may be repeated
    /// is then retried after any other error.
    /// </summary>
    public bool DoubtsErrors { get; private init; }

    /// <summary>
    /// Whether each HTTP request of an effect has a key of its own and must match those of earlier calls, and whether a copy of an irreversible one is
    /// withheld from any client. Otherwise a key belongs to an address, and the run is marked.
    /// </summary>
    public bool MatchesRequests { get; private init; }

    /// <summary>Whether a client library's exception proves a failure if the worker has seen all requests refused.</summary>
    public bool TrustsRefusals { get; private init; }

    /// <summary>
    /// Whether an irreversible function is called again only if it has declared that nothing was executed, or a person allows it. Otherwise it is enough
    /// that the worker has seen all its requests refused.
    /// </summary>
    public bool RepeatsOnlyDeclaredFailures { get; private init; }

    /// <summary>Whether an effect in flight may finish for as long as its ending run waits for the step. Otherwise it is aborted, and is then in doubt.</summary>
    public bool FinishesEffectsInFlight { get; private init; }

    /// <summary>Whether an effect that is safe to repeat is retried for as long as its limits allow while its target is down. Otherwise its calls are counted.</summary>
    public bool OutlastsOutages { get; private init; }

    /// <summary>
    /// Whether a step's successful calls and a person's answers keep it from its limits of attempts, crashes and questions. Without a budget, it then asks
    /// from time to time whether it may go on.
    /// </summary>
    public bool CreditsProgress { get; private init; }

    /// <summary>Whether a model call falls back or waits if its provider refuses the key, or the quota is exhausted. Otherwise it fails.</summary>
    public bool WaitsOutAccountFaults { get; private init; }

    /// <summary>Whether an undo that names no major version is for the first one. Otherwise it gets the effects of all versions.</summary>
    public bool MatchesUndosByMajor { get; private init; }

    /// <summary>Whether a step fails if it repeats an effect without saying whether that is a loop or a retry. Otherwise the run is marked.</summary>
    public bool RefusesRepeatedEffects { get; private init; }

    /// <summary>The same for a child run.</summary>
    public bool RefusesRepeatedChildRuns { get; private init; }

    /// <summary>A worker refuses an input if its conversion to the agent's type would change the name of one of the step's locks.</summary>
    public bool RefusesRespelledLocks { get; private init; }

    /// <summary>Whether a step stops if its history cannot tell a repeated act from one that a checkpoint has skipped. Otherwise it gets the earlier result.</summary>
    public bool DoubtsSkippedActs { get; private init; }

    /// <summary>
    /// Whether a time limit cancels its child runs, and a step fails before it acts beside what a child run has left or may still do. Otherwise the run is marked.
    /// </summary>
    public bool GuardsChildRuns { get; private init; }

    /// <summary>Whether a step notices the child runs and the questions that have lost a race.</summary>
    public bool WatchesRaces { get; private init; }

    /// <summary>Whether a step in Python or TypeScript fails before it acts or waits, if it has done work that a replay would repeat or lose.</summary>
    public bool RefusesUnrecordedWork { get; private init; }

    /// <summary>The same for a step in .NET.</summary>
    public bool RefusesUnrecordedWorkInDotNet { get; private init; }

    /// <summary>Whether a retryable failure never reaches the agent. Otherwise .NET code can catch it, and the step waits unless the code falls back.</summary>
    public bool SuspendsAtBackoff { get; private init; }

    /// <summary>Whether a cancelled call stays cancelled in later attempts, once the agent has caught the cancellation and acted.</summary>
    public bool KeepsFollowedFailures { get; private init; }

    /// <summary>Whether a step is held if continuing at a checkpoint skips a question that was asked after it. Otherwise the step acts without the answer.</summary>
    public bool HoldsSkippedQuestions { get; private init; }

    /// <summary>Whether an equal read in .NET is made again, as one in Python or TypeScript is. Otherwise it gets the first result, and the run is marked.</summary>
    public bool RepeatsReads { get; private init; }

    /// <summary>Whether a function's write through EF Core counts like a modifying HTTP request, after which no refusal or wait proves that it has not acted.</summary>
    public bool CountsDatabaseWrites { get; private init; }

    /// <summary>Whether a worker's suspension reaches .NET code as a cancellation, which circuit breakers and retry policies ignore.</summary>
    public bool CancelsAtSuspension { get; private init; }

    /// <summary>Whether the loggers of .NET code drop the lines that a replay repeats.</summary>
    public bool OmitsReplayedLogsInDotNet { get; private init; }

    /// <summary>Whether a step fails before it offers a model a tool that would bypass the journal or a kernel's filters. Otherwise the run is marked.</summary>
    public bool JudgesOfferedTools { get; private init; }

    /// <summary>
    /// Whether a tool loop makes every call of an unwrapped function, and runs Agent Framework's tools for session state in every replay. A model's
    /// equal calls in one answer are then also no single call if another act lies between them.
    /// </summary>
    public bool RepeatsToolCalls { get; private init; }

    /// <summary>Whether a step in Python or TypeScript loses state if a tool changes its framework's context. Otherwise the run is only marked.</summary>
    public bool WatchesToolContexts { get; private init; }

    /// <summary>Whether an SDK records what a tool changes in its framework's context, and restores that in a replay.</summary>
    public bool RestoresToolContexts { get; private init; }

    /// <summary>Whether a timer that limits a durable wait fails a TypeScript step also if it was started earlier than that wait.</summary>
    public bool TracesTimers { get; private init; }

    /// <summary>Whether a Python step fails if its own code starts a thread job inside a durable time limit, which could not end it.</summary>
    public bool RefusesThreadsInTimeouts { get; private init; }

    /// <summary>Whether a Python step on Windows writes paths with forward slashes, as it does on other systems.</summary>
    public bool WritesPortablePaths { get; private init; }

    /// <summary>
    /// Whether a model's tool without a scope is told apart by its arguments or its approvals, or else fails the step. Otherwise a step has one effect of
    /// it, and a call with other arguments marks the run.
    /// </summary>
    public bool RequiresToolScopes { get; private init; }

    /// <summary>Whether the verdict <c>compensate</c> on a model's tool call fails the step. Otherwise the model is told, and may go on.</summary>
    public bool EndsAtCompensateVerdict { get; private init; }

    /// <summary>Whether a step that returns after a failed model call, and makes no further call, lists it as missing. Otherwise the run is only marked.</summary>
    public bool ListsFailedModelCalls { get; private init; }

    /// <summary>Whether a read in Python or TypeScript is aborted when the code that has started it returns.</summary>
    public bool AbortsLosingReads { get; private init; }

    /// <summary>Whether a gateway restarts a program that has crashed, instead of exiting.</summary>
    public bool RestartsPrograms { get; private init; }

    /// <summary>Whether a gateway waits for missing migrations, instead of exiting.</summary>
    public bool GatewayWaitsForMigrations { get; private init; }

    /// <summary>Whether a worker extends its application's default shutdown timeout to cover its grace periods. Otherwise it warns.</summary>
    public bool ExtendsShutdownTimeout { get; private init; }

    /// <summary>Whether a gateway applies or refuses the options of a program's model client. Otherwise it drops them with a warning.</summary>
    public bool HonorsClientOptions { get; private init; }

    /// <summary>Whether a model call follows <c>x-should-retry</c> and is retried after HTTP 409, as the providers' clients do.</summary>
    public bool FollowsRetrySignals { get; private init; }

    /// <summary>Whether a gateway validates an answer against its request's schema, and asks for a repair.</summary>
    public bool RepairsStructuredOutput { get; private init; }

    /// <summary>Whether the spans of a turn have the conversation's id, instead of the step's.</summary>
    public bool TracesConversations { get; private init; }

    /// <summary>Whether a message of a chat page or an A2A client interrupts a turn that asks its caller. Otherwise it cancels that turn, or waits for it.</summary>
    public bool InterruptsQuestions { get; private init; }

    /// <summary>Whether a chat's messages have their status as metadata, and a turn that does not complete loses its provisional text.</summary>
    public bool MarksChatMessages { get; private init; }

    /// <summary>Whether a blocking call of A2A waits without a limit or is refused, and a refused stream is no event.</summary>
    public bool FollowsA2A { get; private init; }

    /// <summary>Whether <c>Idempotency-Key</c> counts on every route that changes something, and not only for a new run.</summary>
    public bool HonorsIdempotencyKeys { get; private init; }

    /// <summary>Whether messages are handled in batches although MassTransit's spans or metrics, which then miss them, have a listener.</summary>
    public bool BatchesWithTelemetry { get; private init; }

    /// <summary>Whether a .NET application reads <c>Coordination:Worker</c>, as a gateway does.</summary>
    public bool ReadsWorkerSettings { get; private init; }

    /// <summary>Whether an SDK records values with their types, and fails the step if it cannot restore an effect's result. Otherwise they are plain JSON.</summary>
    public bool KeepsValueTypes { get; private init; }

    /// <summary>Whether an SDK that sets a shared record keeps the members that the agent's type does not declare.</summary>
    public bool KeepsUndeclaredMembers { get; private init; }

    /// <summary>Whether an SDK drops the logs that a replay repeats.</summary>
    public bool OmitsReplayedLogs { get; private init; }

    /// <summary>Whether an unhandled rejection or an error in a callback fails its TypeScript step before the next effect.</summary>
    public bool FailsAtUnhandledErrors { get; private init; }

    /// <summary>
    /// Whether strict checks refuse a value that loses an ignored member or a library's private state, and a step ends even if its agent catches the
    /// refusal of a value. Otherwise the former marks the run.
    /// </summary>
    public bool RefusesHiddenState { get; private init; }

    /// <summary>Whether a guard's limit applies to the sum of its effects. Otherwise it applies to each call.</summary>
    public bool SumsGuardedAmounts { get; private init; }

    /// <summary>Whether a successful undo releases the <c>OncePer</c> guard and the amounts of an effect that was never in doubt.</summary>
    public bool UndoReleasesGuards { get; private init; }

    /// <summary>Whether the rule for repeated effects also covers an MCP tool whose errors mean not done. Otherwise an equal write gets the earlier result.</summary>
    public bool JudgesRepeatedMcpWrites { get; private init; }

    /// <summary>Whether the order of any set's items is left out of keys and hashes. Otherwise only an order that differs between processes is.</summary>
    public bool SortsSets { get; private init; }

    /// <summary>Whether a number, a time or an id in the additional properties of a model's response keeps its type. Otherwise it becomes a JSON element.</summary>
    public bool KeepsScalarsOfResponses { get; private init; }

    /// <summary>Whether configuration that is added after <c>builder.AddCoordination</c> applies, or stops the start. Otherwise the program warns.</summary>
    public bool ReadsLateSettings { get; private init; }

    /// <summary>Whether a test host keeps each suspended execution, and compares it with the resumed step.</summary>
    public bool ComparesResumedSteps { get; private init; }

    /// <summary>Whether the history has the digests of each prompt's parts, so that a changed date keeps its answer and a hold names the changed message.</summary>
    public bool OutlinesPrompts { get; private init; }

    /// <summary>Whether the history has the verdict on each checked answer of a model. Otherwise every replay runs the check again.</summary>
    public bool RecordsVerdicts { get; private init; }

    /// <summary>Whether the MCP server's error about an unavailable database has the HTTP status 503. Otherwise it has 200.</summary>
    public bool AnswersMcpWith503 { get; private init; }

    /// <summary>Whether an agent with a contract has 256 slots, and a caller of the HTTP API 250 runs and streams. Otherwise they have 64 and 100.</summary>
    public bool ServesCrowds { get; private init; }

    /// <summary>Whether the history of a chat has the message of every turn that its page shows. Otherwise a turn that neither completes nor acts loses it.</summary>
    public bool KeepsChatMessages { get; private init; }

    /// <summary>Whether A2A's <c>SubscribeToTask</c> stays open up to the task's end. Otherwise it ends at a question.</summary>
    public bool SubscribesPastQuestions { get; private init; }

    /// <summary>Whether an A2A answer with a data part is refused if its <c>messageId</c> has answered another question of the task.</summary>
    public bool RefusesReusedAnswerIds { get; private init; }

    /// <summary>Returns null if this release does not know them.</summary>
    public static ReleaseDefaults? Find(string release) => All.FirstOrDefault(defaults => defaults.Release == release.Trim());

    /// <summary>Reads an argument or an option in code.</summary>
    /// <exception cref="ArgumentException">This release does not know them.</exception>
    public static ReleaseDefaults Named(string release, string parameter) =>
        Find(release) ?? throw new ArgumentException(Refusal("The name of the defaults", release), parameter);

    /// <summary>Reads the setting, and returns null if it is absent or empty.</summary>
    /// <exception cref="InvalidOperationException">This release does not know them.</exception>
    public static ReleaseDefaults? OfSetting(string? value) =>
        FaultOfSetting(value) is { } fault ? throw new InvalidOperationException(fault) : Find(value ?? "");

    public static string? FaultOfSetting(string? value) =>
        string.IsNullOrWhiteSpace(value) || Find(value) is not null ? null : Refusal(Setting, value);

    public static string Refusal(string subject, string release) =>
        $"{subject} is \"{release}\": it must be {string.Join(", ", All.SkipLast(1).Select(defaults => defaults.Release))} or {Newest.Release}. "
        + "The defaults of a later release need that release.";
}
