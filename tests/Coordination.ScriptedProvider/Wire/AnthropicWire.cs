using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Testing.Providers.Rules;

namespace Coordination.Testing.Providers.Wire;

/// <summary>Anthropic Messages.</summary>
internal sealed class AnthropicWire : IWire
{
    public WireFormat Format => WireFormat.Anthropic;

    public string Path => "/v1/messages";

    public ModelRequest Read(ModelRequest request, JsonObject body)
    {
        var messages = body.Items("messages");
        var users = messages.Where(message => message.Role() == "user").ToArray();
        var blocks = messages.SelectMany(message => message.Items("content")).ToArray();
        return request with
        {
            Refusal = AnthropicRules.Check(body, request.Headers).FirstOrDefault(),
            System =
                body.Text("system")
                ?? body.Items("system")
                    .Concat(messages.Where(message => message.Role() == "system"))
                    .Select(part => part.Text("text") ?? part.Content())
                    .Lines(),
            UserTexts = [.. users.Select(message => message.Content()).Where(text => text.Length > 0)],
            UserImages = users.Sum(Images),
            AssistantTurns = messages.Select(message => message.Role() == "assistant").Runs(),
            Tools =
            [
                .. from tool in body.Items("tools")
                where AnthropicRules.IsFunction(tool)
                select new OfferedTool(tool.Text("name") ?? "", tool.Text("description"), tool.At("input_schema")),
            ],
            ToolCalls =
            [
                .. from call in blocks
                where call.Type() == "tool_use"
                let id = call.Text("id") ?? ""
                let result = blocks.FirstOrDefault(block => block.Text("tool_use_id") == id)
                select new AnsweredCall(
                    id,
                    call.Text("name") ?? "",
                    call.At("input")?.ToJsonString() ?? "",
                    result.Content(),
                    Images(result)
                ),
            ],
            ResponseSchema = AnthropicRules.OutputSchema(body),
        };
    }

    public JsonNode Write(ModelRequest request, Reply reply)
    {
        var seed = Tokens.Seed(request, reply);
        return JsonSerializer.SerializeToNode(
            new
            {
                id = "msg_" + seed,
                type = "message",
                role = "assistant",
                model = reply.Model ?? request.Model,
                content = reply.Items.SelectMany((item, i) => Blocks(item, Tokens.Hash(seed, i))),
                stop_reason = reply.Finish switch
                {
                    Finish.Truncated => "max_tokens",
                    Finish.Refused or Finish.Filtered => "refusal",
                    _ => reply.Items.OfType<ToolCallItem>().Any() ? "tool_use" : "end_turn",
                },
                stop_sequence = (string?)null,
                usage = new
                {
                    input_tokens = reply.Usage.Input - reply.Usage.CachedInput - reply.Usage.CacheCreation,
                    cache_creation_input_tokens = reply.Usage.CacheCreation,
                    cache_read_input_tokens = reply.Usage.CachedInput,
                    output_tokens = reply.Usage.Output,
                    cache_creation = new
                    {
                        ephemeral_5m_input_tokens = reply.Usage.CacheCreation - reply.Usage.HourCacheCreation,
                        ephemeral_1h_input_tokens = reply.Usage.HourCacheCreation,
                    },
                    server_tool_use = new { web_search_requests = reply.Items.OfType<WebSearchItem>().Count(), web_fetch_requests = 0 },
                    service_tier = reply.ServiceTier ?? "standard",
                },
            }
        )!;
    }

    private static object[] Blocks(ReplyItem item, string hash) =>
        item switch
        {
            TextItem { Citations.Count: 0 } text => [new { type = "text", text = text.Text }],
            TextItem text =>
            [
                new
                {
                    type = "text",
                    text = text.Text,
                    citations = text.Citations.Select(source => Citation(source, text.Text)),
                },
            ],
            ToolCallItem call =>
            [
                new
                {
                    type = "tool_use",
                    id = "toolu_" + hash,
                    name = call.Name,
                    input = JsonNode.Parse(call.Arguments),
                    caller = new { type = "direct" },
                },
            ],
            ReasoningItem reasoning =>
            [
                new
                {
                    type = "thinking",
                    thinking = reasoning.Text,
                    signature = Tokens.Sign(hash, reasoning.Text),
                },
            ],
            RedactedReasoningItem => [new { type = "redacted_thinking", data = Tokens.Sign(hash, content: null) }],
            WebSearchItem search =>
            [
                new
                {
                    type = "server_tool_use",
                    id = "srvtoolu_" + hash,
                    name = "web_search",
                    input = new { query = search.Query },
                    caller = new { type = "direct" },
                },
                new
                {
                    type = "web_search_tool_result",
                    tool_use_id = "srvtoolu_" + hash,
                    content = search.Results.Select(SearchResult),
                    caller = new { type = "direct" },
                },
            ],
            CodeInterpreterItem => [],
            _ => throw new ArgumentOutOfRangeException(nameof(item)),
        };

    private static object SearchResult(WebSource source) =>
        new
        {
            type = "web_search_result",
            url = source.Url,
            title = source.Title,
            encrypted_content = Tokens.Hash(source),
            page_age = (string?)null,
        };

    private static object Citation(WebSource source, string text) =>
        new
        {
            type = "web_search_result_location",
            url = source.Url,
            title = source.Title,
            encrypted_index = Tokens.Hash(source),
            cited_text = text,
        };

    private static int Images(JsonNode? parent) => parent.Items("content").Count(block => block.Type() == "image");
}
