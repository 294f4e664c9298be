using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>Reports code that a replay repeats, skips or changes, handlers that miss a failure, agents without a contract, and uses of typed contracts that always throw.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class AgentAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(
            Rules.UnrecordedValue,
            Rules.DirectModelCall,
            Rules.WriteOutsideEffect,
            Rules.CertainFailure,
            Rules.UndeclaredFailure,
            Rules.IndirectMistake,
            Rules.SideEffectInFinally,
            Rules.UnnamedBranch,
            Rules.AgentWithoutContract,
            Rules.LostChange,
            Rules.DeadHandler,
            Rules.RealTimer,
            Rules.TrackedEntity,
            Rules.UnwrappedTool,
            Rules.AsyncVoid,
            Rules.ChangingValue,
            Rules.EqualRead,
            Rules.HandledBackoff,
            Rules.CountedWait
        );

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterCompilationStartAction(Start);
        context.RegisterSymbolStartAction(CollectMembers, SymbolKind.NamedType);
        context.RegisterOperationAction(
            at => Report(at.ReportDiagnostic, AgentRegistrations.Check((IInvocationOperation)at.Operation, at.Compilation)),
            OperationKind.Invocation
        );
        context.RegisterOperationAction(
            at => Report(at.ReportDiagnostic, AgentRegistrations.SuggestContract((IInvocationOperation)at.Operation)),
            OperationKind.Invocation
        );
        context.RegisterOperationAction(
            at => Report(at.ReportDiagnostic, StepOutputs.Check((IPropertyReferenceOperation)at.Operation)),
            OperationKind.PropertyReference
        );
    }

    private static void Start(CompilationStartAnalysisContext start)
    {
        var program = new AnalyzedProgram(start.Compilation, start.Options);
        start.RegisterOperationAction(at => Report(at.ReportDiagnostic, InStep(at, program)), OperationKind.MethodBody);
        // An editor shows the diagnostics of a file's action while the user types, but not those of a compilation's end.
        start.RegisterSemanticModelAction(at =>
            Report(at.ReportDiagnostic, program.FindingsIn(at.SemanticModel.SyntaxTree, at.CancellationToken))
        );
    }

    private static IEnumerable<Diagnostic> InStep(OperationAnalysisContext at, AnalyzedProgram program)
    {
        if (at.ContainingSymbol is IMethodSymbol method && StepBody.IsStep(method))
        {
            foreach (
                var diagnostic in Bypasses(new StepBody(at.Operation))
                    .Concat(CaughtFailures.Check(method, at.Operation, program.Defaults(at.CancellationToken)))
            )
            {
                yield return diagnostic;
            }
        }
    }

    private static void CollectMembers(SymbolStartAnalysisContext type)
    {
        if (!((INamedTypeSymbol)type.Symbol).AllInterfaces.Any(one => one.IsIn("Coordination.Workers")))
        {
            return;
        }

        var members = new ConcurrentQueue<(IMethodSymbol, IOperation)>();
        type.RegisterOperationBlockAction(at =>
        {
            if (
                at.OwningSymbol is IMethodSymbol method
                && SymbolEqualityComparer.Default.Equals(method.ContainingType, type.Symbol)
                && at.OperationBlocks.OfType<IBlockOperation>().FirstOrDefault() is { } body
            )
            {
                members.Enqueue((method, body));
            }
        });
        type.RegisterSymbolEndAction(at => Report(at.ReportDiagnostic, InClass([.. members])));
    }

    private static IEnumerable<Diagnostic> InClass(IReadOnlyList<(IMethodSymbol, IOperation)> members)
    {
        var code = new ReplayedCode(members);
        var direct = code.Steps.SelectMany(step => Bypasses(new StepBody(step.Body))).ToList();
        var indirect =
            from found in Bypasses(code)
            where !direct.Exists(other => other.Location == found.Location)
            select Diagnostic.Create(Rules.IndirectMistake, found.Location, found.GetMessage(CultureInfo.InvariantCulture));
        foreach (var diagnostic in indirect.Concat(FinallyBlocks.Check(code)).Concat(UnnamedBranches.Check(code)))
        {
            yield return diagnostic;
        }
    }

    private static IEnumerable<Diagnostic> Bypasses(StepBody body) => UnrecordedValues.Check(body).Concat(UnjournaledCalls.Check(body));

    /// <summary>Runs a rule, which is an iterator.</summary>
    internal static void Report(Action<Diagnostic> report, IEnumerable<Diagnostic> rule)
    {
        try
        {
            foreach (var diagnostic in rule)
            {
                report(diagnostic);
            }
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            // The compiler would report the exception as warning AD0001, which fails a build that treats warnings as errors.
        }
    }
}
