using System.Text.Json;

namespace Coordination.Operations;

/// <summary>
/// After a prompt edit, a later attempt asks the model again, and the model may repeat a request for a tool. Two cards would look like two refunds, so
/// the request that has no record in the journal becomes a reference to the other. A call that the journal has is never hidden.
/// </summary>
internal sealed class RepeatedRequests
{
    private readonly List<(TranscriptCall Call, int Attempt, int Position)> calls = [];
    private readonly HashSet<int> attemptsWithRejection = [];
    private readonly HashSet<int> attemptsWithApproval = [];

    /// <summary>Notes the position of a model call in its conversation, which is 0 if the prompt was not kept.</summary>
    public void Add(TranscriptCall call, int attempt, JournaledPrompt prompt) =>
        calls.Add((call, attempt, prompt.Messages.SkipWhile(IsInstruction).Count()));

    /// <summary>Notes an answer. A request that a person has rejected keeps its card.</summary>
    public void Add(TranscriptAnswer answer)
    {
        if (answer.ToolCall is not null)
            (answer.Value?.ValueKind is JsonValueKind.True ? attemptsWithApproval : attemptsWithRejection).Add(answer.Attempt);
    }

    public void ShowEachOnce()
    {
        var equalRequests =
            from one in calls
            from tool in one.Call.Answer.SelectMany(message => message.Parts).Select(part => part.Tool).OfType<TranscriptTool>()
            group (one.Call, one.Attempt, Tool: tool) by (one.Position, tool.Name, ChatContents.Compact(tool.Arguments ?? default));
        var references = new Dictionary<TranscriptTool, TranscriptPart>(ReferenceEqualityComparer.Instance);
        foreach (var requests in equalRequests)
        {
            var shown = requests.LastOrDefault(one => one.Tool.Outcome is not null, requests.Last());
            // Without prompts, records and approvals, these may be separate calls of a tool that is not journaled.
            if (requests.Key.Position == 0 && shown.Tool.Outcome is null && !attemptsWithApproval.Contains(requests.First().Attempt))
                continue;
            var repeats = requests.Where(one => one.Attempt != shown.Attempt && !attemptsWithRejection.Contains(one.Attempt));
            foreach (var (_, _, tool) in repeats.Where(one => AddsNothing(one.Tool, shown.Tool)))
                references[tool] = new("other", $"Requests the same call of {tool.Name} as call {shown.Call.Number}, where it is shown.");
        }
        foreach (var (call, _, _) in calls)
            call.Answer = [.. call.Answer.Select(message => message with { Parts = [.. message.Parts.Select(Replace)] })];

        TranscriptPart Replace(TranscriptPart part) => part.Tool is { } tool ? references.GetValueOrDefault(tool, part) : part;
    }

    private static bool IsInstruction(PromptPart message) =>
        message.OmittedBytes is null && message.Json.At("role").AsString() is "system" or "developer";

    /// <summary>A request stays if the model got another result for it.</summary>
    private static bool AddsNothing(TranscriptTool request, TranscriptTool shown) =>
        request is { Attempt: null, Outcome: null }
        && (request.Result is not { } result || ChatContents.Compact(result) == ChatContents.Compact(shown.Result ?? default));
}
