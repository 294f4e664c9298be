using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Workers;

/// <summary>The dates, times and ids that a step has got from its input and its calls. They are read only when a prompt has changed.</summary>
internal sealed class JournalValues(StepScheduler step, RecordedResults results)
{
    private readonly HashSet<int> scanned = [];

    /// <summary>For the digest of each value's key, the first request that the code can have built from it.</summary>
    private readonly Dictionary<string, int> sources = new(StringComparer.Ordinal);

    /// <summary>For each value's key, the texts that contain it.</summary>
    private readonly Dictionary<string, List<(string Text, bool IsAnswer)>> texts = new(StringComparer.Ordinal);
    private readonly HashSet<(string Date, string Time)> timestamps = [];

    /// <summary>The results that the journal does not have in place, by request.</summary>
    private readonly Dictionary<int, JsonElement[]> elsewhere = [];

    /// <summary>The length of the history at the last scan; 0 if a result has arrived since.</summary>
    private int scannedAt;

    public JsonElement Input { private get; set; }

    private StepHistory History => step.History;

    /// <summary>Returns the strings and numbers in a value. A string that is JSON, such as a structured answer, counts with its contents too.</summary>
    public static IEnumerable<string> TextsIn(JsonElement json) =>
        json.ValueKind switch
        {
            JsonValueKind.Object => json.EnumerateObject()
                .SelectMany(member => TextsIn(member.Value).Concat(ChangingValues.In(member.Name) is [] ? [] : [member.Name])),
            JsonValueKind.Array => json.EnumerateArray().SelectMany(TextsIn),
            JsonValueKind.String => json.GetString() is ['{' or '[', ..] text
            && UntrustedJson.Parse(Encoding.UTF8.GetBytes(text)) is { } inner
                ? TextsIn(inner).Append(text)
                : [json.GetString()!],
            JsonValueKind.Number => [json.GetRawText()],
            _ => [],
        };

    public static IEnumerable<string> TextsIn(JsonNode? json) => TextsIn(JsonSerializer.SerializeToElement(json));

    /// <summary>Notes the result that the current call is about to deliver, if a recorded prompt may be compared with it.</summary>
    public void NoteResult(IEnumerable<JsonElement> values)
    {
        lock (step.Gate)
        {
            if (
                results.Records().Count > 0
                && step.Current.Call is { } call
                && History.LoadedNamed(RequestKind.Model, JournalKind.ModelName).Count > 0
            )
            {
                (elsewhere[call.Request.Number], scannedAt) = ([.. values], 0);
            }
        }
    }

    // The caller of the members below holds the scheduler's lock.

    /// <summary>Whether a value may have come from the input or from a result that precedes a request.</summary>
    public bool IsSourceOf(Request prompt, string digestOfKey)
    {
        Scan();
        return sources.TryGetValue(digestOfKey, out var first) && first <= prompt.Number;
    }

    /// <summary>Whether the journal accounts for a value in a text: as part of a recorded timestamp or a longer recorded text, or as a model's argument.</summary>
    /// <param name="value">The value.</param>
    /// <param name="text">The text that contains it.</param>
    /// <param name="isOfToolCall">Whether the text belongs to a model's tool call.</param>
    public bool Explains(ChangingValue value, string text, bool isOfToolCall)
    {
        Scan();
        return TimestampsIn(text).Any(pair => (pair.Date == value.Key || pair.Time == value.Key) && timestamps.Contains(pair))
            || (texts.GetValueOrDefault(value.Key) ?? []).Exists(known =>
                (isOfToolCall && known.IsAnswer)
                || (IsLonger(text) && known.Text.Contains(text, StringComparison.Ordinal))
                || (IsLonger(known.Text) && text.Contains(known.Text, StringComparison.Ordinal))
            );

        // A model or a read that merely repeats the value says nothing about the answer that was kept.
        bool IsLonger(string other) => other.AsSpan().Trim().Length > value.Text.Length + 2;
    }

    /// <summary>Returns the contents of a model's recorded answer.</summary>
    public IEnumerable<JsonElement> AnswerOf(Request prompt) =>
        from response in ResultsOf(prompt)
        from message in response.At("messages").AsItems()
        from content in message.At("contents").AsItems()
        select content;

    /// <summary>Midnight is how many types write a date, so it makes no timestamp.</summary>
    private static IEnumerable<(string Date, string Time)> TimestampsIn(string text)
    {
        List<ChangingValue> values = [.. ChangingValues.In(text), .. ChangingValues.InNumbers(text)];
        return values
            .Zip(values.Skip(1))
            .Where(pair =>
                (pair.First.Kind, pair.Second.Kind) == (ValueKind.Date, ValueKind.Time) && pair.Second.Key != ChangingValues.Midnight
            )
            .Select(pair => (pair.First.Key, pair.Second.Key));
    }

    private JsonElement[] ResultsOf(Request request) =>
        elsewhere.GetValueOrDefault(request.Number)
        ?? (
            request.Kind switch
            {
                RequestKind.Read or RequestKind.Effect or RequestKind.Model => UntrustedJson.Parse(results.Find(request.Key!)?.Result),
                RequestKind.Message => UntrustedJson.Parse(results.PayloadOf(request)),
                RequestKind.Question => step.Settings.Answers.TryGetValue(request.Key!, out var answer) ? answer : null,
                RequestKind.Value => JsonSerializer.SerializeToElement(request.Value),
                _ => (JsonElement?)null,
            }
                is { } result
                ? [result]
                : []
        );

    private void Scan()
    {
        if (scannedAt == History.Length)
        {
            return;
        }

        scannedAt = History.Length;
        if (scanned.Add(0))
        {
            Add([Input], from: 0, kind: null);
            timestamps.UnionWith(TimestampsIn($"{step.Settings.StartedAt:O}"));
        }

        foreach (var state in History.Requests.Where(state => !scanned.Contains(state.Number)))
        {
            var request = state.Request;
            if ((state.Completion is not null || request.Kind == RequestKind.Value) && ResultsOf(request) is [_, ..] given)
            {
                scanned.Add(state.Number);
                Add(
                    request.Kind == RequestKind.Model ? AnswerOf(request) : given,
                    (state.FirstCompletedAfter ?? state.Number) + 1,
                    request.Kind
                );
            }
        }
    }

    private void Add(IEnumerable<JsonElement> given, int from, RequestKind? kind)
    {
        foreach (var text in given.SelectMany(TextsIn))
        {
            timestamps.UnionWith(TimestampsIn(text));
            foreach (
                var (isId, key) in ChangingValues
                    .In(text)
                    .SelectMany(value => value.Keys.Select(key => (value.Kind == ValueKind.Id, key)))
                    .Distinct()
            )
            {
                texts.GetOrAdd(key).Add((text, kind == RequestKind.Model));
                // A model repeats the date that its prompt has, and the context's time is today's too.
                if (isId || kind is not (RequestKind.Model or RequestKind.Value))
                {
                    var digest = StoredPart.DigestOf(key);
                    sources[digest] = Math.Min(from, sources.GetValueOrDefault(digest, from));
                }
            }
        }
    }
}
