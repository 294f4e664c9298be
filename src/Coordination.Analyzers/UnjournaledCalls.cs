using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Coordination.Analyzers;

/// <summary>COORD002 and COORD003: model calls and writes that each replay repeats.</summary>
internal static class UnjournaledCalls
{
    private const string Http = "System.Net.Http.HttpClient";
    private const string UseEffect = "Make it inside context.Effect, or inside context.Read if it changes nothing";

    public static IEnumerable<Diagnostic> Check(StepBody body)
    {
        foreach (var call in body.Calls.Where(call => !(IsWrite(call, body) && call.IsDeclaredHarmless())))
        {
            if (AsksModel(call) && call.Receiver() is { } client && body.IsInjected(client))
            {
                yield return Diagnostic.Create(Rules.DirectModelCall, call.Syntax.GetLocation(), client.Syntax, call.TargetMethod.Name);
            }
            else if (AsksModel(call) && call.Receiver() is { } built && body.BuiltAround(built) is { } inner)
            {
                yield return Diagnostic.Create(Rules.DirectModelCall, call.Syntax.GetLocation(), inner.Syntax, "AsBuilder()");
            }
            else if (RemedyFor(call, body) is { } remedy)
            {
                yield return Diagnostic.Create(Rules.WriteOutsideEffect, call.Syntax.GetLocation(), call.TargetMethod.Name, remedy);
            }
        }
    }

    public static bool AsksModel(IInvocationOperation call) =>
        call.TargetMethod.Name is "GetResponseAsync" or "GetStreamingResponseAsync" && IsOn(call, "Microsoft.Extensions.AI.IChatClient");

    public static bool IsWrite(IInvocationOperation call, StepBody body) => RemedyFor(call, body) is not null;

    private static string? RemedyFor(IInvocationOperation call, StepBody body) =>
        call.TargetMethod.Name switch
        {
            "PostAsync" or "PutAsync" or "PatchAsync" or "DeleteAsync" when IsOn(call, Http) => UseEffect,
            "PostAsJsonAsync" or "PutAsJsonAsync" or "PatchAsJsonAsync" or "DeleteFromJsonAsync" when IsOn(call, Http) => UseEffect,
            "Send" or "SendAsync" when IsOn(call, Http) && call.Arguments.Any(one => body.SourcesOf(one.Value).Any(IsWritingMethod)) =>
                UseEffect,
            "SaveChanges" or "SaveChangesAsync" when IsOn(call, "Microsoft.EntityFrameworkCore.DbContext") =>
                "Make the changes inside context.Transaction",
            "Publish" or "PublishBatch" when IsOn(call, "MassTransit.IPublishEndpoint") =>
                "Call context.Emit, or publish inside context.Effect",
            _ => null,
        };

    private static bool IsWritingMethod(IOperation source) =>
        source is IPropertyReferenceOperation { Property: { Name: "Post" or "Put" or "Patch" or "Delete" } property }
        && property.ContainingType.FullName() == "System.Net.Http.HttpMethod";

    private static bool IsOn(IInvocationOperation call, string type) => call.Receiver()?.Type.IsA(type) == true;
}
