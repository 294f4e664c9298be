using System.Text.Json;

namespace Coordination.Workers;

/// <summary>
/// Recognizes a forwarded model call in a replay by the digest of its body. A call counts only if nothing on its way needs the prompt: the history has
/// an equal request at this position, and the agent has got that request's answer. Any other call is made with its body, like a live one.
/// </summary>
internal static class RecordedBodies
{
    /// <summary>A check and an offline replay show how prompts differ, so they need every body.</summary>
    public static bool MayRecognize(StepScheduler step) =>
        step is { History.HasLoadedBodies: true, Settings: { Blocked: null, IsOffline: false } };

    /// <summary>Returns the recorded request that the current flow is about to make again; null if the call needs its body.</summary>
    public static Request? Recognize(EffectSession session, string digest)
    {
        var (step, flow) = (session.Scheduler, session.Scheduler.Current);
        lock (step.Gate)
        {
            if (!MayRecognize(step) || step.History.FindLoadedByBody(digest) is not { } equal)
            {
                return null;
            }

            var found = flow.Scope.Replay.Matcher.Peek(flow.Scope.InFlow(flow, equal));
            return
                found is { Completion: { Threw: false, Failure: null, CancelledAfterMs: null }, Request: { Key: { } key } request }
                && request.Body?.Value == digest
                && session.Find(key) is { Status: EffectStatus.Succeeded }
                ? request
                : null;
        }
    }

    /// <summary>Returns the recorded answer of a recognized request; undefined if it is stored beside the journal.</summary>
    public static JsonElement AnswerOf(EffectSession session, Request request) =>
        UntrustedJson.Parse(session.Find(request.Key!)?.Result) ?? default;

    /// <inheritdoc cref="ReceivedAnswer.Recorded"/>
    public static AnswerVerdict? VerdictOn(EffectSession session, Request request)
    {
        lock (session.Scheduler.Gate)
        {
            return ReceivedAnswer.VerdictOn(session.Scheduler.History.Find(request.Number)!);
        }
    }

    /// <summary>Whether a turn must learn from the prompt which of its effects the model has seen, which it does when a tool loop reaches its answer.</summary>
    public static bool EndsToolLoop(EffectSession session, Request request) =>
        session.UnansweredCalls is { IsEmpty: false }
        && !AnswerOf(session, request)
            .At("messages")
            .AsItems()
            .SelectMany(message => message.At("contents").AsItems())
            .Any(content => content.At("$type").AsString() == "functionCall");
}
