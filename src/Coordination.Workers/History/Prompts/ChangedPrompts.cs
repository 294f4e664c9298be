using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Workers;

/// <summary>
/// Decides whether a changed prompt keeps its recorded answer, and watches what the step then does (decision 46):
/// 1. a prompt may differ in dates, times and ids that come from neither the input nor an earlier result;
/// 2. it may also differ in its instructions, if the answer leads to a tool call with arguments or a recorded act follows it. That marks the run;
/// 3. the step is held before a new call or its result has a value that only the new prompt had.
/// The caller holds the scheduler's lock, except for <see cref="ObjectionToResult"/>.
/// </summary>
internal sealed class ChangedPrompts(StepScheduler step, RecordedResults results)
{
    /// <summary>The name under which a conversation's state is changed like a shared record.</summary>
    public const string ConversationState = "conversation state";

    private readonly List<KeptAnswer> kept = [];

    /// <summary>For the key of each value that a kept answer was not about, the first such answer.</summary>
    private readonly Dictionary<string, KeptAnswer> newValues = new(StringComparer.Ordinal);

    /// <summary>For each recorded prompt, the digests of the values in its messages that come from the input or a result.</summary>
    private readonly Dictionary<RequestState, string[]> sourced = [];

    /// <summary>The recorded prompts whose answers changed ones have got.</summary>
    public IEnumerable<Request> Kept => kept.Select(answer => answer.Recorded.Request);

    public JournalValues Values { get; } = new(step, results);

    public StoredOutlines Outlines => field ??= new(History);

    private StepHistory History => step.History;

    /// <summary>A check must report other instructions, because they may be built from state that the replay has lost.</summary>
    private bool AllowsRewording => step.Settings is { Blocked: null, IsOffline: false };

    public bool HasAnswer(RequestState call) =>
        call.Completion is not null || results.Find(call.Request.Key!)?.Status == EffectStatus.Succeeded;

    /// <summary>Returns the closest of the recorded prompts that differ from the request only as they may.</summary>
    /// <param name="request">The changed prompt.</param>
    /// <param name="related">The recorded prompts at its position that have the same <see cref="StoredOutline.WithoutInstructions"/>.</param>
    public List<RequestState> Similar(Request request, IEnumerable<RequestState> related)
    {
        HashSet<string> keys = [.. request.Prompt!.Value.Parts.SelectMany(part => part.Stored.Values).Select(value => value.Key)];
        var similar = related
            .Where(state => HasSourcedValues(state, keys))
            .Select(state => Compare(state, request))
            .Where(IsSimilar)
            .ToList();
        var hasUnreworded = similar.Exists(one => !one.IsReworded);
        return [.. similar.Where(one => !(hasUnreworded && one.IsReworded)).Select(one => one.Recorded)];
    }

    /// <summary>
    /// No rule can tell a reworded instruction from another payee in it, so a bare verdict is asked again. Another number or name is no mere rewording,
    /// because a function may have that value without an argument.
    /// </summary>
    public bool MayKeep(RequestState recorded, Request request) =>
        HasAnswer(recorded)
        && (
            recorded.Request.Outline!.Masked == request.Prompt!.Value.Masked
            || (
                recorded.Request.Outline.Particulars == request.Prompt.Value.Particulars
                && (CallsTool(recorded) || ActAfter(recorded) is not null)
            )
        );

    /// <summary>Returns the dates that a replay's prompt has instead of recorded ones, unless the clock may have supplied them.</summary>
    public IEnumerable<string> NewDatesOf(int request)
    {
        var now = TimeProvider.System.GetUtcNow();
        var recent = ((DateTimeOffset[])[now, step.Settings.Now()]).SelectMany(at =>
            ChangingValues.In($"{at.AddDays(-1):O} {at:O} {at.AddDays(1):O}")
        );
        var dates = kept.Where(answer => answer.Recorded.Number == request)
            .SelectMany(answer => answer.Values.New)
            .Where(value => value.Kind == ValueKind.Date);
        return dates.Select(date => date.Key).Except(recent.SelectMany(date => date.Keys), StringComparer.Ordinal);
    }

    public void NoteKept(RequestState recorded, Request request)
    {
        if (recorded.Request.Outline is null || request.Prompt is null)
        {
            return;
        }

        var answer = Compare(recorded, request);
        kept.Add(answer);
        answer.Values.New.ForEach(value => newValues.TryAdd(value.Key, answer));
        if (answer.IsReworded)
        {
            step.Settings.Warn(
                $"The instructions of request {recorded.Number} have changed, and the step has kept the model's recorded answer."
            );
        }
    }

    /// <summary>Returns why the step is held instead of making a new request; null if it goes on.</summary>
    public Nondeterminism? Objection(Request request) =>
        kept.Count == 0 ? null
        : request.Prompt is not null ? Rival(request)
        : request.IsAct || request.Kind is RequestKind.Question or RequestKind.RecordChange or RequestKind.Read
            ? Misuse(request, request.Content?.Invoke())
        : null;

    /// <summary>The same for the output and the events, on which the step's caller may act.</summary>
    public Nondeterminism? ObjectionToResult(Func<JsonNode> result)
    {
        lock (step.Gate)
        {
            return kept.Count == 0 ? null : Misuse(use: null, result());
        }
    }

    /// <summary>Says how two prompts differ; null unless both have an outline.</summary>
    public PromptChange? Between(Request recorded, Request? actual)
    {
        if (recorded.Outline is null || actual?.Outline is null)
        {
            return null;
        }

        var change = PromptChange.Of(Outlines.PartsOf(recorded), Outlines.PartsOf(actual), Outlines.ShowMemory(recorded, actual));
        return
            change is not null
            && History.Find(actual.Number)?.Content is { } content
            && JournaledPrompts.Of(results.Records()).Find(recorded.Key!) is { Gap: PromptGap.None } whole
            ? change with
            {
                Texts = Divergence.Between(JournalKind.ModelTool, "", Divergence.NodeOf(whole.ToJson()), content()),
            }
            : change;
    }

    private static bool HasWord(string text, string word)
    {
        for (var at = text.IndexOf(word, StringComparison.Ordinal); at >= 0; at = text.IndexOf(word, at + 1, StringComparison.Ordinal))
        {
            var end = at + word.Length;
            if ((at == 0 || !char.IsLetterOrDigit(text[at - 1])) && (end == text.Length || !char.IsLetterOrDigit(text[end])))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>A loop over the input's ids has many related prompts. This rules out those of the other ids without reading their parts again.</summary>
    private bool HasSourcedValues(RequestState recorded, HashSet<string> keys)
    {
        if (!sourced.TryGetValue(recorded, out var own))
        {
            var values = Outlines
                .PartsOf(recorded.Request)
                .Where(part => !StoredPart.IsInstruction(part.Role))
                .SelectMany(part => part.Values);
            sourced[recorded] = own = [
                .. values.Select(value => value.Key).Distinct().Where(key => Values.IsSourceOf(recorded.Request, key)),
            ];
        }

        return Array.TrueForAll(own, keys.Contains);
    }

    /// <summary>A call without arguments, such as a handoff, names nothing itself. It counts if the answer that follows it does.</summary>
    private bool CallsTool(RequestState prompt)
    {
        var calls = Values.AnswerOf(prompt.Request).Where(content => content.At("$type").AsString() == "functionCall").ToList();
        return calls.Exists(call => call.At("arguments").AsMembers().Any())
            || (
                calls.Count > 0
                && History.Named(RequestKind.Model, JournalKind.ModelName).FirstOrDefault(next => Follows(next.Request, prompt)) is { } next
                && HasAnswer(next)
                && CallsTool(next)
            );
    }

    private bool Follows(Request request, RequestState prompt) =>
        request.Number > prompt.FirstCompletedAfter
        && request.Scope == prompt.Request.Scope
        && (request.Branch ?? "").StartsWith(prompt.Request.Branch ?? "", StringComparison.Ordinal)
        && History.Find(request.Number) is { IsWithdrawn: false, IsExcused: false };

    private KeptAnswer Compare(RequestState recorded, Request request) => new(recorded, request, Outlines.PartsOf(recorded.Request));

    private bool IsSimilar(KeptAnswer answer) =>
        answer is { Before: not [], Recorded.Request: var recorded, Changed: var changed }
        && recorded.Form == changed.Form
        && (changed.Model ?? recorded.Model) == recorded.Model
        && (AllowsRewording || !answer.IsReworded)
        && !answer
            .Values.Old.Concat(answer.Values.New.Select(value => StoredPart.DigestOf(value.Key)))
            .Any(digest => Values.IsSourceOf(recorded, digest));

    /// <summary>Returns the first act that the step has begun after it had got an answer.</summary>
    private Request? ActAfter(RequestState prompt) =>
        History.Acts.FirstOrDefault(act => Follows(act, prompt) && step.Settings.MayHaveActed(act));

    /// <summary>Finds a kept answer that may belong to this new prompt instead: one that fits it better, or a parallel call's that fits it as well.</summary>
    private Nondeterminism? Rival(Request request) =>
        (
            from answer in kept
            where (answer.Changed.After, answer.Changed.Scope, answer.Changed.Branch) == (request.After, request.Scope, request.Branch)
            where
                answer.Changed.Hash != request.Hash
                && answer.Recorded.Request.Outline!.WithoutInstructions == request.Prompt!.Value.WithoutInstructions
            let other = Compare(answer.Recorded, request)
            where
                IsSimilar(other)
                && (other.Distance < answer.Distance || (other.Distance == answer.Distance && answer.Recorded.DeliveredAfter is null))
            select Nondeterminism.OfRivalPrompts(answer.Recorded.Number)
        ).FirstOrDefault(difference => !IsAccepted(difference));

    private Nondeterminism? Misuse(Request? use, JsonNode? content)
    {
        List<string> texts = [.. JournalValues.TextsIn(content)];
        var isOfToolCall = use is { BranchOfToolCall: not null } or { Tool: not null };
        var ofValues =
            from text in texts
            from value in ChangingValues.In(text).Concat(ChangingValues.InNumbers(text))
            // A read may search by today's date. One that looks up the new id may return the account that is then paid.
            where use?.Kind != RequestKind.Read || value.Kind == ValueKind.Id
            from key in value.Keys
            where newValues.ContainsKey(key) && !Values.Explains(value, text, isOfToolCall)
            select Nondeterminism.OfKeptAnswer(newValues[key].Recorded.Number, use, EnumNames.Of(value.Kind), value.Text);
        var ofInstructions =
            from answer in kept
            where answer.IsReworded && use?.Kind != RequestKind.Question
            // A conversation's state is written whole, with the names of its members and all that earlier turns and tools have left.
            where !(use is { Kind: RequestKind.RecordChange, Name: ConversationState } && CallsTool(answer.Recorded))
            let instructions = string.Join('\n', answer.NewInstructions)
            // A verdict names nothing, so any value of an act may stand for another payee.
            let suspectsAll = use is { IsAct: true } && !CallsTool(answer.Recorded)
            from text in texts
            where !string.IsNullOrWhiteSpace(text) && (suspectsAll || HasWord(instructions, text)) && !IsCovered(answer, text, isOfToolCall)
            select Nondeterminism.OfKeptAnswer(answer.Recorded.Number, use, "value in its instructions", text);
        return ofValues.Concat(ofInstructions).FirstOrDefault(difference => !IsAccepted(difference));
    }

    /// <summary>Whether the recorded answer or the act after it shows that the answer was about a value. A tool call may also have it from another answer.</summary>
    private bool IsCovered(KeptAnswer answer, string value, bool isOfToolCall)
    {
        var arguments = ActAfter(answer.Recorded) is { Key: { } key } ? UntrustedJson.Parse(results.Find(key)?.Args) : null;
        var prompts = isOfToolCall ? History.Named(RequestKind.Model, JournalKind.ModelName).Reverse() : [answer.Recorded];
        return prompts
            .SelectMany(prompt => Values.AnswerOf(prompt.Request))
            .Prepend(arguments ?? default(JsonElement))
            .SelectMany(JournalValues.TextsIn)
            .Any(text => HasWord(text, value));
    }

    private bool IsAccepted(Nondeterminism difference) =>
        step.Settings.IsOffline || Nondeterminism.IsAnswered(step.Settings.Answers, Nondeterminism.Continue, difference.Subject);
}
