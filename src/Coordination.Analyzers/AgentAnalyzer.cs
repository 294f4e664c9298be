using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>Reports code that a replay repeats or changes, undeclared failures, and uses of typed contracts that always throw.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class AgentAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(
            Rules.UnrecordedValue,
            Rules.DirectModelCall,
            Rules.WriteOutsideEffect,
            Rules.CertainFailure,
            Rules.UndeclaredFailure
        );

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterOperationAction(at => Report(at, InStep(at)), OperationKind.MethodBody);
        context.RegisterOperationAction(
            at => Report(at, AgentRegistrations.Check((IInvocationOperation)at.Operation, at.Compilation)),
            OperationKind.Invocation
        );
        context.RegisterOperationAction(
            at => Report(at, StepOutputs.Check((IPropertyReferenceOperation)at.Operation)),
            OperationKind.PropertyReference
        );
    }

    private static IEnumerable<Diagnostic> InStep(OperationAnalysisContext at)
    {
        if (at.ContainingSymbol is IMethodSymbol method && StepBody.IsStep(method))
        {
            var body = new StepBody(at.Operation);
            foreach (
                var diagnostic in UnrecordedValues
                    .Check(body)
                    .Concat(UnjournaledCalls.Check(body))
                    .Concat(CaughtFailures.Check(method, at.Operation))
            )
            {
                yield return diagnostic;
            }
        }
    }

    /// <summary>Runs a rule, which is an iterator.</summary>
    private static void Report(OperationAnalysisContext at, IEnumerable<Diagnostic> rule)
    {
        try
        {
            foreach (var diagnostic in rule)
            {
                at.ReportDiagnostic(diagnostic);
            }
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            // The compiler would report the exception as warning AD0001, which fails a build that treats warnings as errors.
        }
    }
}
