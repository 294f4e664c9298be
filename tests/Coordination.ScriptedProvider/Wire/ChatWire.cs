using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Testing.Providers.Rules;

namespace Coordination.Testing.Providers.Wire;

/// <summary>OpenAI Chat Completions.</summary>
internal sealed class ChatWire : IWire
{
    /// <summary>The creation time of every answer in the OpenAI formats: 2025-01-01.</summary>
    public const long Created = 1_735_689_600;

    public WireFormat Format => WireFormat.OpenAIChat;

    public string Path => "/chat/completions";

    public ModelRequest Read(ModelRequest request, JsonObject body)
    {
        var messages = body.Items("messages");
        var users = messages.Where(message => message.Role() == "user").ToArray();
        var format = body.At("response_format").At("json_schema");
        return request with
        {
            Refusal = ChatRules.Check(body, request.Headers).FirstOrDefault(),
            System = messages.Where(message => message.Role() is "system" or "developer").Select(message => message.Content()).Lines(),
            UserTexts = [.. users.Select(message => message.Content()).Where(text => text.Length > 0)],
            UserImages = users.Sum(message => message.Items("content").Count(part => part.Type() == "image_url")),
            AssistantTurns = messages.Select(message => message.Role() == "assistant").Runs(),
            Tools =
            [
                .. from tool in body.Items("tools")
                let function = tool.At("function")
                where function is not null
                select new OfferedTool(function.Text("name") ?? "", function.Text("description"), function.At("parameters")),
            ],
            ToolCalls =
            [
                .. from call in messages.SelectMany(message => message.Items("tool_calls"))
                let id = call.Text("id") ?? ""
                let function = call.At("function")
                let result = messages.FirstOrDefault(message => message.Text("tool_call_id") == id)
                select new AnsweredCall(id, function.Text("name") ?? "", function.Text("arguments") ?? "", result.Content(), Images: 0),
            ],
            ResponseSchema = format.At("schema"),
            ResponseSchemaName = format.Text("name"),
        };
    }

    public JsonNode Write(ModelRequest request, Reply reply)
    {
        var seed = Tokens.Seed(request, reply);
        var texts = reply.Items.OfType<TextItem>().ToArray();
        var text = texts.Length == 0 ? null : string.Concat(texts.Select(item => item.Text));
        var refused = reply.Finish == Finish.Refused;
        var calls = reply
            .Items.OfType<ToolCallItem>()
            .Select(
                (call, i) =>
                    new
                    {
                        id = request.Headers.GetValueOrDefault("Host") == "api.mistral.ai"
                            ? Tokens.Hash(seed, i)[..9]
                            : "call_" + Tokens.Hash(seed, i),
                        type = "function",
                        function = new { name = call.Name, arguments = call.Arguments },
                    }
            )
            .ToArray();
        var message = new JsonObject
        {
            ["role"] = "assistant",
            ["content"] = refused ? null : text,
            ["refusal"] = refused ? text : null,
            ["annotations"] = JsonSerializer.SerializeToNode(Annotations(texts)),
        };
        if (calls.Length > 0)
            message["tool_calls"] = JsonSerializer.SerializeToNode(calls);
        var finish = reply.Finish switch
        {
            Finish.Truncated => "length",
            Finish.Filtered => "content_filter",
            _ => calls.Length > 0 ? "tool_calls" : "stop",
        };
        return JsonSerializer.SerializeToNode(
            new
            {
                id = "chatcmpl-" + seed,
                @object = "chat.completion",
                created = Created,
                model = reply.Model ?? request.Model,
                choices = new[]
                {
                    new
                    {
                        index = 0,
                        message,
                        finish_reason = finish,
                    },
                },
                service_tier = reply.ServiceTier ?? "default",
                usage = UsageOf(reply.Report == UsageReport.Zeros ? new Usage(0, 0) : reply.Usage, reply.Report),
            }
        )!;
    }

    private static object UsageOf(Usage usage, UsageReport report) =>
        new
        {
            prompt_tokens = usage.Input,
            completion_tokens = usage.Output - (report == UsageReport.ReasoningApart ? usage.Reasoning : 0),
            total_tokens = usage.Input + usage.Output,
            prompt_tokens_details = new { cached_tokens = usage.CachedInput, cache_write_tokens = usage.CacheCreation },
            completion_tokens_details = new { reasoning_tokens = usage.Reasoning },
        };

    private static IEnumerable<object> Annotations(TextItem[] texts)
    {
        var start = 0;
        foreach (var item in texts)
        {
            var end = start + item.Text.Length;
            foreach (var source in item.Citations)
                yield return new
                {
                    type = "url_citation",
                    url_citation = new
                    {
                        start_index = start,
                        end_index = end,
                        url = source.Url,
                        title = source.Title,
                    },
                };
            start = end;
        }
    }
}
