using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// What a conversation keeps in its stored history besides the messages: the large members of a hosted agent's session, and a copy of each stored response
/// whose id the state or the session has. The notes are one JSON text, and a turn's part has its <see cref="TextDelta"/>. A turn rewrites the history
/// with the whole text if the deltas have become wasteful or do not fit.
/// </summary>
internal sealed class ConversationNotes
{
    private const int ToleratedWaste = 256 * 1024;

    private static readonly JsonDocumentOptions Deep = new() { MaxDepth = 128 };
    private static readonly JsonSerializerOptions Compact = new() { Encoder = AgentJson.Options.Encoder, MaxDepth = Deep.MaxDepth };

    private readonly IReadOnlyList<string> parts;
    private readonly StoredResponses responses;
    private readonly string stored;

    public ConversationNotes(IReadOnlyList<string> parts, StoredResponses responses)
    {
        List<JsonElement> deltas = [.. parts.Select(StoredMessages.NotesIn).OfType<JsonElement>()];
        (this.parts, this.responses) = (parts, responses);
        (stored, DeltaBytes) = (TextDelta.Apply(deltas), deltas.Sum(delta => BytesOf(delta.GetRawText())));
        var notes = stored.Length == 0 ? default : JsonElement.Parse(stored, Deep);
        Session = notes.At("session") is { ValueKind: JsonValueKind.Object } session ? session : null;
        foreach (var copy in notes.At("responses").AsItems())
        {
            var model = copy.At("model");
            responses.ById[copy.At("id").GetString()!] = new StoredResponse(previous: null, Read(copy.At("messages").GetRawText()))
            {
                Model = new ModelAddress(model[0].GetString(), model[1].GetString(), model[2].GetString()),
                IsPartial = copy.At("partial").GetBoolean(),
                IsEarlier = true,
            };
        }
    }

    /// <summary>The members of a hosted agent's session that the state has no room for.</summary>
    public JsonElement? Session { get; set; }

    public long SessionBytes => Session is { } session ? JsonMarshal.GetRawUtf8Value(session).Length : 0;

    /// <summary>What the notes of the earlier turns take of the history.</summary>
    public long DeltaBytes { get; }

    /// <summary>Returns the acts of the turns that have not completed since the notes last changed.</summary>
    public IEnumerable<ChatMessage> LatestActs() =>
        parts
            .Reverse()
            .TakeWhile(part =>
                part.Contains(ConversationRules.UnfinishedMark, StringComparison.Ordinal) && StoredMessages.NotesIn(part) is null
            )
            .Reverse()
            .SelectMany(Read)
            .Where(StoredResponses.IsAct);

    /// <summary>Returns the turn's changes with those of the notes.</summary>
    /// <param name="changes">The changes of the messages and the state.</param>
    /// <param name="state">The state at the turn's end.</param>
    public TurnChanges AddTo(TurnChanges changes, string? state)
    {
        var copies = CopiesFor(state + Session?.GetRawText());
        var text = Write(copies);
        if (text.Length == 0 && DeltaBytes == 0)
        {
            return changes;
        }

        var messages = changes.Added;
        if (!changes.Replaces)
        {
            var added = text == stored ? messages : StoredMessages.WithNotes(messages, TextDelta.Between(stored, text));
            var total = parts.Sum(BytesOf) + BytesOf(added);
            var needed = total - DeltaBytes + BytesOf(text);
            var rewritingMakesRoom =
                total > ConversationRules.MaxHistoryBytes && (copies.Count > 0 || needed <= ConversationRules.MaxHistoryBytes);
            if (!rewritingMakesRoom && total <= (2 * needed) + ToleratedWaste)
            {
                return changes with { Added = added };
            }

            messages = StoredMessages.Join([.. parts, messages ?? "[]"]);
        }

        while (true)
        {
            var whole = text.Length == 0 ? messages : StoredMessages.WithNotes(messages, TextDelta.Between("", text));
            if (BytesOf(whole) <= ConversationRules.MaxHistoryBytes || !Halve(copies))
            {
                return changes with { Added = whole, Replaces = true };
            }

            text = Write(copies);
        }
    }

    private static long BytesOf(string? json) => Encoding.UTF8.GetByteCount(json ?? "");

    private static ChatMessage[] Read(string messages) => [.. StoredMessages.Read(messages, new Conversations())];

    /// <summary>Drops the older half of each copy, because the provider still has it and the turn must not fail. Returns false if nothing was left.</summary>
    private static bool Halve(JsonArray copies)
    {
        var found = copies.Where(copy => copy!["messages"]!.AsArray().Count > 0).ToList();
        foreach (var copy in found)
        {
            var messages = copy!["messages"]!.AsArray();
            messages.RemoveRange(0, (messages.Count + 1) / 2);
            copy["partial"] = true;
        }

        return found.Count > 0;
    }

    /// <summary>Returns null for messages that a later turn could not read. The id is last, because it changes in every turn.</summary>
    private static JsonObject? Write(string id, StoredResponse copy)
    {
        try
        {
            var messages = StoredMessages.Write(ForeignMessages.Plain(copy.Messages), origins: null);
            _ = Read(messages);
            return new JsonObject
            {
                ["messages"] = JsonNode.Parse(messages),
                ["model"] = new JsonArray(copy.Model?.Model, copy.Model?.Provider, copy.Model?.Endpoint),
                ["partial"] = copy.IsPartial,
                ["id"] = id,
            };
        }
        catch (Exception error) when (StoredMessages.IsRefusal(error))
        {
            return null;
        }
    }

    /// <summary>An agent may keep the ids of all its responses. Only the latest of each chain gets a copy.</summary>
    private JsonArray CopiesFor(string holder)
    {
        var held = responses.ById.Where(copy => holder.Contains(copy.Key, StringComparison.Ordinal)).ToList();
        var continued = held.SelectMany(copy => copy.Value.Chain.Skip(1)).ToHashSet();
        return
        [
            .. held.Where(copy => !continued.Contains(copy.Value))
                .OrderBy(copy => holder.IndexOf(copy.Key, StringComparison.Ordinal))
                .Select(copy => Write(copy.Key, copy.Value))
                .OfType<JsonNode>(),
        ];
    }

    private string Write(JsonArray copies) =>
        Session is null && copies.Count == 0
            ? ""
            : $$"""{"session":{{JsonSerializer.Serialize(Session, Compact)}},"responses":{{copies.ToJsonString(Compact)}}}""";
}
