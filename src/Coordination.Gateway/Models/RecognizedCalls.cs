using System.Text.Json;

namespace Coordination.Gateway;

/// <summary>Decides whether a replay can deliver a model's recorded answer without the request's body (decision 48).</summary>
internal static class RecognizedCalls
{
    private static readonly string[] RequestMembers = ["digest", "format", "agent", "wrappedTools", "guardedTools", "unscopedTools"];
    private static readonly string[] AgentMembers = ["tools", "contained", "unguarded"];

    /// <summary>
    /// Covers the body, and the declarations by which the gateway judges the tools that it offers. After a deployment that has changed one of them,
    /// the gateway therefore reads and judges the body again.
    /// </summary>
    public static string DigestOf(RemoteRequest request)
    {
        var members = RequestMembers
            .Select(name => request.Json.Value(name))
            .Concat(AgentMembers.Select(name => request.Execution.Agent.Value(name)));
        return Digest.Of(string.Join('\n', members.Select(member => member.GetRawText())));
    }

    /// <inheritdoc cref="IRequestHandler.TryRecognize"/>
    public static bool TryRecognize(RemoteRequest request)
    {
        var session = request.Context.Session;
        if (
            RecordedBodies.Recognize(session, DigestOf(request)) is not { Body.Summary.ValueKind: JsonValueKind.Object } recorded
            || RecordedBodies.EndsToolLoop(session, recorded)
            || MayBeRepaired(session, recorded, request.Json.Flag("check"))
        )
        {
            return false;
        }

        request.Recorded = recorded;
        return true;
    }

    /// <summary>The prompt that asks for a repair begins with the body's messages.</summary>
    private static bool MayBeRepaired(EffectSession session, Request recorded, bool hasCheck) =>
        RecordedBodies.VerdictOn(session, recorded) is { } verdict
            ? verdict.Problem is not null
            : hasCheck || MayMissSchema(session, recorded);

    private static bool MayMissSchema(EffectSession session, Request recorded) =>
        recorded.Body!.Summary.Member("response_format") is not null
        && RecordedBodies.AnswerOf(session, recorded).Member("additionalProperties") is var properties
        && (properties is null || properties.Value.Member(StructuredAnswers.Property) is not null);
}
