using Microsoft.CodeAnalysis;

namespace Coordination.Analyzers;

/// <summary>The diagnostics. Only a use of the typed API can be an error, so programs of earlier releases keep building.</summary>
internal static class Rules
{
    private const string Category = "Coordination";

    public static readonly DiagnosticDescriptor UnrecordedValue = new(
        "COORD001",
        "A journaled call gets a value that changes in a replay",
        "{0} has another value in each replay, so this step's call of {1} will not match its history. Use {2} instead.",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor DirectModelCall = new(
        "COORD002",
        "A model call bypasses the journal",
        "Each replay pays for this model call again, and no budget counts it. Call context.Model({0}).{1} instead.",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor WriteOutsideEffect = new(
        "COORD003",
        "A write is outside an effect",
        "Each replay repeats this call of {0}. {1}.",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor CertainFailure = new(
        "COORD004",
        "A use of a typed contract always throws",
        "{0}. {1}.",
        Category,
        DiagnosticSeverity.Error,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor UndeclaredFailure = new(
        "COORD005",
        "A caught failure is not declared",
        "{0} that goes on after this call of {1} has failed fails when it returns. Call context.Missing(what, failure) in the handler{2}.",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    /// <summary>Has its own id, because programs of release 0.4 may treat the findings of the first three rules as errors.</summary>
    public static readonly DiagnosticDescriptor IndirectMistake = new(
        "COORD006",
        "A lambda, a helper or a built client bypasses the journal",
        "{0}",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor SideEffectInFinally = new(
        "COORD007",
        "A side effect is in a finally block",
        "This call of {0} in a finally block {1}. Make it an effect after the try block, and also in ICleanUpAgent.CleanUpAsync, which runs if the step does not complete.",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor UnnamedBranch = new(
        "COORD008",
        "A parallel branch has no name",
        "A replay may give this call of {0} the result of another branch, and then holds the step. Begin the branch with 'using var branch = context.Branch(item.Id)'.",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor AgentWithoutContract = new(
        "COORD009",
        "An agent is registered by a string",
        "The compiler cannot check calls of {0}. Declare 'new AgentContract<{1}, {2}>({3})', and pass it to AddAgent and to the callers. It also changes the defaults to strict replay and at least 64 slots.",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor LostChange = new(
        "COORD010",
        "A replay loses what a function has changed",
        "A replay skips this function, so the code at {1} then misses this change of '{0}'. {2}.",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor DeadHandler = new(
        "COORD011",
        "A handler expects an exception that the context wraps",
        "This handler never gets the {0} of the call of {1}. {2}.",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor RealTimer = new(
        "COORD012",
        "A real timer limits a wait",
        "This timer does not run while the step is suspended, so it cannot limit the call of {0}. Use context.WithTimeoutAsync, or race with context.SleepAsync.",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor TrackedEntity = new(
        "COORD013",
        "A tracked entity leaves a function",
        "The agent gets an untracked copy of this {0}, so SaveChanges ignores its changes. Return its values or query with AsNoTracking(). To change it, load and save it inside one function, such as that of context.Transaction.",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor UnwrappedTool = new(
        "COORD014",
        "A tool is not recorded",
        "The journal does not record this tool, so a replay would run it again. Wrap it with context.Tool or context.ReadTool, or with context.UnrecordedTool if it only changes the step's memory.",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor AsyncVoid = new(
        "COORD015",
        "An async void method calls the context",
        "This code is async void, so the agent neither awaits its call of {0} nor sees it fail. Return a Task and await it, for example in a foreach loop.",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor ChangingValue = new(
        "COORD016",
        "An object or a closure has a value that changes in a replay",
        "{0} has another value in each replay, so the step's calls can disagree about it. Pass {1} instead, or take the value inside a function and return it.",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor EqualRead = new(
        "COORD017",
        "An equal read returns the first result",
        "Under the defaults before 0.7, this read returns the result of an earlier one with the same name and arguments. Add a counter to its arguments, or name the defaults 0.7{0}.",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor HandledBackoff = new(
        "COORD018",
        "A handler acts on a backoff",
        "Under the defaults before 0.7, this clause also catches a backoff, so its call of {0} can be made although the failed call later succeeds. Write 'catch (EffectFailure failure) when (!failure.Retryable)', or name the defaults 0.7{1}.",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );

    public static readonly DiagnosticDescriptor CountedWait = new(
        "COORD019",
        "A circuit breaker counts a wait",
        "This circuit breaker handles every exception, so it counts the suspension in {0} as a failure. Write 'Handle<EffectFailure>()', or move the wait out of the policy.",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );
}
