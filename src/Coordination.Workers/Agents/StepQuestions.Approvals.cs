using System.Text;
using System.Text.Json;

namespace Coordination.Workers;

// Approvals of tool calls. A question's id covers the arguments and the enclosing effect, so an approval never carries over to another call, and a second
// equal call is a second question.
internal sealed partial class StepQuestions
{
    private const string ApprovalPrefix = "approval:";

    private readonly SmallDictionary<string, int> approvals = new(StringComparer.Ordinal);

    /// <summary>The assignee and the default of each tool that has a <see cref="ToolApproval"/>.</summary>
    private readonly SmallDictionary<string, QuestionTerms> declared = new(StringComparer.Ordinal);

    /// <summary>The calls that a person has approved for a framework, and that it has not made yet.</summary>
    private readonly SmallDictionary<(string CallId, string QuestionId), bool> grants = [];

    /// <summary>Notes the terms for a function that is also marked as requiring approval. Only a person can approve that, so a default of true is dropped.</summary>
    public void Declare(string tool, QuestionTerms terms) =>
        declared[tool] = terms.DefaultAnswer?.ValueKind == JsonValueKind.True ? new() { Assignee = terms.Assignee } : terms;

    /// <summary>Asks about a call of a function that is marked as requiring approval.</summary>
    /// <returns>The call's number among equal ones, from 1; null if the person has rejected it.</returns>
    public Task<int?> ApproveAsync(string tool, IDictionary<string, object?>? arguments) =>
        ApproveAsync(tool, arguments, (declared.GetValueOrDefault(tool) ?? new()).ForCall(tool, JsonOf(arguments)));

    /// <summary>Asks for a framework that makes the call later, so that the tool's own <see cref="ToolApproval"/> does not ask again.</summary>
    public async Task<bool> GrantAsync(string callId, string tool, IDictionary<string, object?>? arguments)
    {
        var isApproved = await ApproveAsync(tool, arguments) is not null;
        if (isApproved)
        {
            grants[(Digest.Of(callId), ApprovalId(CallOf(tool, arguments)))] = true;
        }

        return isApproved;
    }

    /// <summary>Uses up the grant of the current tool call; false if it has none.</summary>
    public bool TakeGrant(string tool, IDictionary<string, object?> arguments) =>
        !grants.IsEmpty && ToolCall.CurrentId is { } callId && grants.TryRemove((callId, ApprovalId(CallOf(tool, arguments))), out _);

    public string ApprovalIdOf(string tool, IDictionary<string, object?> arguments) => ApprovalId(CallOf(tool, arguments));

    /// <summary>Whether the step has ever asked about an equal call.</summary>
    public bool WasAsked(string tool, IDictionary<string, object?> arguments)
    {
        var id = ApprovalIdOf(tool, arguments);
        lock (session!.Scheduler.Gate)
        {
            return answers.ContainsKey(id) || session.Scheduler.History.Named(RequestKind.Question, id).Count > 0;
        }
    }

    /// <summary>Asks whether a model may make one call.</summary>
    /// <param name="tool">The tool's name.</param>
    /// <param name="arguments">The model's arguments.</param>
    /// <param name="terms">The question's terms.</param>
    /// <param name="mismatch">Why no trusted fact permits the call, if that is the cause. The question then has an id that no caller can answer.</param>
    /// <returns>The call's number among equal ones, from 1; null if the person has rejected it.</returns>
    public async Task<int?> ApproveAsync(string tool, IDictionary<string, object?>? arguments, QuestionTerms terms, string? mismatch = null)
    {
        var call = CallOf(tool, arguments);
        var id = mismatch is null ? ApprovalId(call) : TreeWait.UnmatchedCallPrefix + ApprovalId(call)[ApprovalPrefix.Length..];
        var question = $"{mismatch} May the agent call {call}".TrimStart();
        if (session is { Policy.HasHistory: true })
        {
            return await AskAsync<bool>(id, question, terms, tool, CancellationToken.None) ? 1 : null;
        }

        var number = approvals.AddOrUpdate(id, 1, (_, before) => before + 1);
        return Ask<bool>(id, question + Again(number), terms) ? number : null;
    }

    private string CallOf(string tool, IDictionary<string, object?>? arguments)
    {
        var calls = Array.ConvertAll(CanonicalForms.Of(JsonOf(arguments)), form => $"{tool} with {Encoding.UTF8.GetString(form)}");
        return answers.ContainsKey(ApprovalId(calls[^1])) ? calls[^1] : calls[0];
    }

    private static JsonElement JsonOf(IDictionary<string, object?>? arguments) =>
        JsonSerializer.SerializeToElement(arguments?.ToDictionary() ?? [], ChatJson.Options);

    private static string Again(int number) => number == 1 ? "?" : $" again (call {number})?";

    private static string ApprovalId(string call) => ApprovalPrefix + Digest.Of(call + EffectScope.Current?.Key);
}
