using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>Gives a turn its conversation, and makes the requests that change it.</summary>
internal sealed class ConversationRequests : IRequestHandler
{
    public void Describe(RemoteExecution execution, JsonObject start)
    {
        if (!execution.Context.IsInConversation)
        {
            return;
        }

        var conversation = execution.Context.Conversation;
        var seen = conversation.History.Where(HistoryItems.IsSeen).ToList();
        start["conversation"] = new JsonObject
        {
            ["key"] = conversation.Key,
            ["turn"] = conversation.Turn,
            ["storedBytes"] = conversation.StoredBytes,
            ["limitBytes"] = conversation.LimitBytes,
            ["history"] = new JsonArray([.. seen.Select(HistoryItems.ItemOf)]),
            ["interrupted"] = JsonSerializer.SerializeToNode(
                from one in seen.Index()
                where InterruptedMessages.IsWithheld(one.Item)
                select new
                {
                    index = one.Index,
                    input = JsonElement.Parse($"{one.Item.AdditionalProperties![ConversationRules.InterruptedInput]}"),
                }
            ),
        };
    }

    public bool TryMake(RemoteRequest request)
    {
        var (context, json) = (request.Context, request.Json);
        switch (request.Op)
        {
            case "history":
                Change(context.Conversation.History, json.Count("keep"), json.Items("items"));
                foreach (var callId in json.Items("items").SelectMany(HistoryItems.ResultIdsIn))
                {
                    context.Session.UnansweredCalls?.Shown(callId);
                }

                return true;
            case "interrupted":
                var texts = new Queue<string>(json.Texts("texts"));
                context.Conversation.IncludeInterrupted<JsonElement>(_ => texts.Dequeue());
                return true;
            case "state":
                request.Answer(context.Conversation.State<JsonElement?>().Value);
                return true;
            case "setState":
                context.Conversation.State<JsonElement?>().Set(json.Member("value"));
                return true;
            default:
                return false;
        }
    }

    /// <summary>Keeps so many of the items that the program sees, or all of them, and appends the new ones.</summary>
    private static void Change(IList<ChatMessage> history, int? keep, IReadOnlyList<JsonElement> items)
    {
        if (keep is { } count && SeenPositions(history) is var seen && count < seen.Count)
        {
            var length = count <= 0 ? 0 : seen[count];
            while (history.Count > length)
            {
                history.RemoveAt(history.Count - 1);
            }
        }

        foreach (var item in items)
        {
            history.Add(HistoryItems.MessageOf(item));
        }
    }

    private static List<int> SeenPositions(IList<ChatMessage> history) =>
        [.. from one in history.Index() where HistoryItems.IsSeen(one.Item) select one.Index];
}
