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
        "The step goes on after this call of {0} has failed, and then fails when it returns. Call context.Missing(what, failure) in the handler.",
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
        "The compiler cannot check calls of {0}. Declare 'new AgentContract<{1}, {2}>({3})', and pass it to AddAgent and to the callers. It also changes the defaults to strict replay and 64 slots.",
        Category,
        DiagnosticSeverity.Info,
        isEnabledByDefault: true
    );
}
