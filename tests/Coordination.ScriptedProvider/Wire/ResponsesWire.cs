using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Testing.Providers.Rules;

namespace Coordination.Testing.Providers.Wire;

/// <summary>OpenAI Responses. Like the service, it stores each response unless the request says store:false.</summary>
internal sealed class ResponsesWire : IWire
{
    // Both hold JSON text, because concurrent requests must not share nodes.
    private readonly ConcurrentDictionary<string, string> conversations = new();
    private readonly ConcurrentDictionary<string, string> storedItems = new();

    public WireFormat Format => WireFormat.OpenAIResponses;

    public string Path => "/responses";

    public void Expire()
    {
        conversations.Clear();
        storedItems.Clear();
    }

    public ModelRequest Read(ModelRequest request, JsonObject body)
    {
        var items = Conversation(body);
        var users = items.Where(item => item.Role() == "user").ToArray();
        var format = body.At("text").At("format");
        return request with
        {
            Refusal = ResponsesRules.Check(body, request.Headers, items, IsStored).FirstOrDefault(),
            System = items
                .Where(item => item.Role() is "system" or "developer")
                .Select(item => item.Content())
                .Prepend(body.Content("instructions"))
                .Lines(),
            UserTexts = [.. users.Select(item => item.Content()).Where(text => text.Length > 0)],
            UserImages = users.Sum(item => Images(item, "content")),
            AssistantTurns = items.Select(ResponsesRules.IsFromModel).Runs(),
            Tools =
            [
                .. from tool in body.Items("tools")
                where tool.Type() == "function"
                select new OfferedTool(tool.Text("name") ?? "", tool.Text("description"), tool.At("parameters")),
            ],
            ToolCalls =
            [
                .. from call in items
                where call.Type() == "function_call"
                let id = call.Text("call_id") ?? ""
                let result = items.FirstOrDefault(item => item.Type() == "function_call_output" && item.Text("call_id") == id)
                select new AnsweredCall(
                    id,
                    call.Text("name") ?? "",
                    call.Text("arguments") ?? "",
                    result.Content("output"),
                    Images(result, "output")
                ),
            ],
            ResponseSchema = format.At("schema"),
            ResponseSchemaName = format.Text("name"),
        };
    }

    public JsonNode Write(ModelRequest request, Reply reply)
    {
        var body = request.Json;
        var seed = Tokens.Seed(request, reply);
        var store = body.Flag("store") ?? true;
        var encrypt = !store || body.Items("include").Any(name => name.AsText() == "reasoning.encrypted_content");
        var incomplete = reply.Finish switch
        {
            Finish.Truncated => "max_output_tokens",
            Finish.Filtered => "content_filter",
            _ => null,
        };
        var status = incomplete is null ? "completed" : "incomplete";

        // Backwards, because the id of a reasoning item signs the type of the item after it.
        var output = new JsonNode[reply.Items.Count];
        for (var i = output.Length - 1; i >= 0; i--)
        {
            var next = output.ElementAtOrDefault(i + 1);
            var hash = Tokens.Hash(seed, i);
            output[i] = JsonSerializer.SerializeToNode(
                Item(reply.Items[i], hash, next.Type(), reply.Finish, next is null ? status : "completed")
            )!;
            if (encrypt && output[i].Type() == "reasoning")
                output[i]["encrypted_content"] = Tokens.Sign(hash, content: null);
        }

        return JsonSerializer.SerializeToNode(
            new
            {
                id = store ? Store(seed, Conversation(body), output) : "resp_" + seed,
                @object = "response",
                created_at = ChatWire.Created,
                status,
                error = (object?)null,
                incomplete_details = incomplete is null ? null : new { reason = incomplete },
                model = reply.Model ?? request.Model,
                output,
                parallel_tool_calls = body.Flag("parallel_tool_calls") ?? true,
                previous_response_id = body.Text("previous_response_id"),
                store,
                service_tier = reply.ServiceTier ?? "default",
                tools = body.Items("tools"),
                usage = new
                {
                    input_tokens = reply.Usage.Input,
                    input_tokens_details = new { cached_tokens = reply.Usage.CachedInput, cache_write_tokens = reply.Usage.CacheCreation },
                    output_tokens = reply.Usage.Output,
                    output_tokens_details = new { reasoning_tokens = reply.Usage.Reasoning },
                    total_tokens = reply.Usage.Input + reply.Usage.Output,
                },
            }
        )!;
    }

    private static object Item(ReplyItem item, string hash, string? nextType, Finish finish, string status) =>
        item switch
        {
            TextItem text => new
            {
                id = "msg_" + hash,
                type = "message",
                status,
                role = "assistant",
                content = new[] { Part(text, finish) },
            },
            ToolCallItem call => new
            {
                id = "fc_" + hash,
                type = "function_call",
                status,
                call_id = "call_" + hash,
                name = call.Name,
                arguments = call.Arguments,
            },
            ReasoningItem reasoning => Reasoning(hash, nextType, reasoning.Text),
            RedactedReasoningItem => Reasoning(hash, nextType),
            WebSearchItem search => new
            {
                id = "ws_" + hash,
                type = "web_search_call",
                status,
                action = new
                {
                    type = "search",
                    query = search.Query,
                    queries = new[] { search.Query },
                    sources = search.Results.Select(source => new { type = "url", url = source.Url }),
                },
            },
            CodeInterpreterItem code => new
            {
                id = "ci_" + hash,
                type = "code_interpreter_call",
                status,
                container_id = "cntr_" + hash,
                code = code.Code,
                outputs = new[] { new { type = "logs", logs = code.Logs } },
            },
            _ => throw new ArgumentOutOfRangeException(nameof(item)),
        };

    private static object Reasoning(string hash, string? nextType, params string[] summary) =>
        new
        {
            id = "rs_" + Tokens.Sign(hash, nextType),
            type = "reasoning",
            summary = summary.Select(text => new { type = "summary_text", text }),
        };

    private static object Part(TextItem item, Finish finish) =>
        finish == Finish.Refused
            ? new { type = "refusal", refusal = item.Text }
            : new
            {
                type = "output_text",
                text = item.Text,
                annotations = item.Citations.Select(source => new
                {
                    type = "url_citation",
                    start_index = 0,
                    end_index = item.Text.Length,
                    url = source.Url,
                    title = source.Title,
                }),
            };

    private static int Images(JsonNode? item, string name) => item.Items(name).Count(part => part.Type() == "input_image");

    private bool IsStored(string id) => conversations.ContainsKey(id) || storedItems.ContainsKey(id);

    /// <summary>The stored items that the request continues, then its own, with references resolved.</summary>
    private JsonNode[] Conversation(JsonObject body)
    {
        var earlier = conversations.GetValueOrDefault(body.Text("previous_response_id") ?? "", "[]");
        var input = body.Text("input") is { } text ? [new JsonObject { ["role"] = "user", ["content"] = text }] : body.Items("input");
        return
        [
            .. JsonNode.Parse(earlier)!.AsArray().OfType<JsonNode>(),
            .. input.Select(item =>
                item.Type() == "item_reference" && storedItems.TryGetValue(item.Text("id") ?? "", out var stored)
                    ? JsonNode.Parse(stored)!
                    : item
            ),
        ];
    }

    private string Store(string seed, JsonNode[] input, JsonNode[] output)
    {
        foreach (var item in output)
            storedItems[item.Text("id")!] = item.ToJsonString();
        var conversation = JsonSerializer.Serialize(input.Concat(output));
        var id = "resp_" + seed;
        // Conversations that differ only in tool results or images share a seed. On one server they still need two ids.
        if (conversations.GetOrAdd(id, conversation) != conversation)
        {
            id += Tokens.Hash(conversation);
            conversations[id] = conversation;
        }
        return id;
    }
}
