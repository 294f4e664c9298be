using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>COORD001: the clock, a new id or a random number in an argument of a journaled call.</summary>
internal static class UnrecordedValues
{
    public static IEnumerable<Diagnostic> Check(StepBody body)
    {
        var reported = new HashSet<IOperation>();
        // The calls that release 0.4 did not examine are left to COORD006, so that a program of that release gets no new warning.
        return from call in body.Calls
            where IsJournaled(call) || (body is ReplayedCode && call.SubmitsOrSends())
            from argument in call.Arguments
            from source in body.SourcesOf(argument.Value)
            let remedy = RemedyFor(source)
            where remedy is not null && reported.Add(source)
            select Diagnostic.Create(Rules.UnrecordedValue, source.Syntax.GetLocation(), source.Syntax, call.TargetMethod.Name, remedy);
    }

    public static bool IsJournaled(IInvocationOperation call) =>
        UnjournaledCalls.AsksModel(call)
        || (call.TargetMethod.ContainingType.FullName(), call.TargetMethod.Name)
            is
                (StepBody.Context, "Effect" or "EffectKey" or "Read" or "Transaction" or "CallAsync" or "VoteAsync")
                or
                (StepBody.Context, "Ask" or "AskPerson" or "AskPersonAsync")
                or
                ("Coordination.Workers.PlanBuilder", "Step" or "AddStep")
                or
                ("Coordination.Workers.RunClient", "SubmitAsync" or "SendAsync")
                or
                ("Coordination.Workers.BallotClient", "OpenAsync")
                or
                ("Coordination.Mcp.McpAgentContextExtensions", "CallMcpAsync");

    public static string? RemedyFor(IOperation source)
    {
        ISymbol? member = source switch
        {
            IPropertyReferenceOperation reference => reference.Property,
            IInvocationOperation call => call.TargetMethod,
            IObjectCreationOperation { Arguments.IsEmpty: true } creation => creation.Constructor,
            _ => null,
        };
        return (member?.ContainingType.FullName(), member?.Name) switch
        {
            ("System.DateTime" or "System.DateTimeOffset", "UtcNow" or "Now" or "Today") => "context.Now()",
            ("System.TimeProvider", "GetUtcNow" or "GetLocalNow") => "context.Now()",
            ("System.Guid", "NewGuid" or "CreateVersion7") => "context.NewId()",
            ("System.Random", "Shared" or ".ctor") => "context.NextRandom()",
            _ => null,
        };
    }
}
