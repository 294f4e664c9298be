using System.Net;
using System.Text;
using System.Text.Json;
using Coordination.Workers;

namespace Coordination.Gateway.Tests.Models;

public sealed class The_gateways_side_of_a_model_call
{
    /// <summary>A change of these hashes makes every resumed step ask its model again.</summary>
    [Theory]
    [InlineData(
        "chat",
        """{"model":"m","top_p":0.5,"tools":[{"type":"function","function":{"name":"f","parameters":{"type":"object"}}}],"messages":[{"role":"system","content":"s"},{"role":"assistant","tool_calls":[{"id":"c","function":{"name":"f","arguments":"{\"a\":1}"}}]},{"role":"tool","tool_call_id":"c","content":"r"}]}""",
        "3c3f6df1100e9353"
    )]
    [InlineData(
        "responses",
        """{"model":"m","instructions":"s","max_output_tokens":9,"input":[{"type":"reasoning","summary":[]},{"type":"function_call","call_id":"c","name":"f","arguments":"{}"},{"type":"function_call_output","call_id":"c","output":"r"},{"type":"item_reference","id":"i"}]}""",
        "821973438ffe1a9e"
    )]
    [InlineData(
        "messages",
        """{"model":"m","system":[{"type":"text","text":"s"}],"max_tokens":9,"messages":[{"role":"user","content":[{"type":"image","source":{"data":"AA=="}}]},{"role":"assistant","content":[{"type":"thinking","thinking":"t"},{"type":"tool_use","id":"c","name":"f","input":{"a":1}}]}]}""",
        "b19a8201e14f64aa"
    )]
    public void Identifies_a_request_as_it_always_has(string format, string body, string hash) => HashOf(format, body).ShouldBe(hash);

    [Fact]
    public void Identifies_a_request_by_all_its_members_in_any_order()
    {
        var hash = HashOf("responses", """{"input":"Hi","novel":1}""");

        HashOf("responses", """{ "novel": 1, "input": "Hi" }""").ShouldBe(hash);
        HashOf("responses", """{"input":"Hi","novel":2}""").ShouldNotBe(hash);
    }

    [Fact]
    public void Reads_a_request_alike_whichever_of_its_messages_it_has_read_before()
    {
        string[] messages =
        [
            """{"role":"user","content":"a"}""",
            """{ "content": "e\u0301 \"]\" \ud83d\ude00", "role": "user" }""",
            """{"role":"assistant","tool_calls":[{"id":"c","function":{"name":"f","arguments":"{}"}}],"messages":[1.0]}""",
            """{"role":"tool","tool_call_id":"c","content":[{"type":"text","text":"späť"}]}""",
            "7",
        ];
        string[] members = ["\"model\":\"m\"", "\"a\":{\"messages\":[]}", "\"messages\":[2]", "\"messages\":\"x\"", "\"stream\":true"];
        var (random, known) = (new Random(136), new KnownMessages());
        for (var trial = 0; trial < 300; trial++)
        {
            var list =
                $"\"mess{(trial % 7 == 0 ? "\\u0061" : "a")}ges\" : [ {string.Join(" ,\n", random.GetItems(messages, random.Next(5)))} ]";
            var body = $"{{{string.Join(", ", members.Where(_ => random.Next(3) == 0).Append(list).OrderBy(_ => random.Next()))}}}";
            var (whole, request) = (JsonElement.Parse(body), Read("chat", body, known));

            request.Options().StopSequences.ShouldBe([CanonicalForms.Hashes(whole)[0]], body);
            request.SizeOf([]).ShouldBe(BodySize.Of(whole), body);
            Encoding.UTF8.GetString(request.BodyFor(whole.At("model").AsString(), [], addsUsage: false)).ShouldBe(body);
            if (body.Split("\"messages\":").Length == 1)
                JsonElement
                    .DeepEquals(JsonElement.Parse(request.BodyFor("other", [], addsUsage: true)).At("messages"), whole.At("messages"))
                    .ShouldBeTrue(body);
        }
    }

    [Theory]
    [InlineData("[]", "JSON object")]
    [InlineData("""{"input":"\ud83d"}""", "surrogate")]
    [InlineData("""{"input":[{"content":"\ud83d"}]}""", "surrogate")]
    [InlineData("""{"input":[{}]} 1""", "JSON object")]
    [InlineData("""{"input":[{}""", "JSON object")]
    [InlineData("""{"background":true}""", "background")]
    public void Refuses_a_request_that_it_cannot_journal(string body, string reason) =>
        Should.Throw<ArgumentException>(() => Read("responses", body)).Message.ShouldContain(reason);

    [Theory]
    [InlineData("LOCAL_KEY", "secret", "COORDINATION_MODEL_LOCAL_URL must be")]
    [InlineData("LOCAL_URL", "https://ann:secret@models.invalid", "without a login")]
    [InlineData("LOCAL_TOKEN", "secret", "COORDINATION_MODEL_LOCAL_TOKEN is no setting")]
    [InlineData("OPENAI_FALLBACK", "local/small", "COORDINATION_MODEL_LOCAL_URL is not set")]
    [InlineData("OPENAI_HEADERS", "X-Auth: secret", "OPENAI_HEADERS must have a JSON object")]
    [InlineData("OPENAI_HEADERS", """{"Host":"secret"}""", "cannot have 'Host'")]
    [InlineData("OPENAI_ALLOWED_HEADERS", "Authorization", "must not replace the key")]
    [InlineData("OPENAI_KEY_FILE", "missing.txt", "OPENAI_KEY_FILE cannot be read")]
    [InlineData("OPENAI_TIMEOUT", "soon", "number of seconds")]
    [InlineData("OPENAI_QUIRKS", "odd", "may list only")]
    public void Names_an_invalid_setting_without_its_secret(string name, string value, string expected)
    {
        var variables = new Dictionary<string, string> { [$"COORDINATION_MODEL_{name}"] = value };

        var message = Should.Throw<ArgumentException>(() => new ModelBackends(variables)).Message;

        message.ShouldContain(expected);
        message.ShouldNotContain("secret");
    }

    [Fact]
    public void Follows_a_key_file_that_is_replaced()
    {
        var file = Path.GetTempFileName();
        File.WriteAllText(file, "\uFEFFold\r\n");
        var server = BackendVariables.Read(new Dictionary<string, string> { ["COORDINATION_MODEL_OPENAI_KEY_FILE"] = file })["openai"];

        File.WriteAllText(file, "");
        server.Key().ShouldBe("old");
        File.WriteAllText(file, "new");
        server.Key().ShouldBe("new");
        File.Delete(file);
    }

    [Fact]
    public async Task Gives_the_log_a_provider_s_refusal_without_the_key()
    {
        using var provider = new RefusingProvider();
        using var http = new HttpClient(provider);
        var server = new ModelServer("main", new Uri("https://models.invalid")) { Key = () => "secret" };
        using var client = new WireChatClient(http, server, new(Read("responses", "{}"), new()), model: null);

        var refusal = await Should.ThrowAsync<ProviderException>(() => client.GetResponseAsync([]));

        refusal.Message.ShouldEndWith("HTTP 400: max_tokens is too large for [key]");
    }

    private static WireRequest Read(string format, string body, KnownMessages? known = null) =>
        new(WireFormat.Named(format), Encoding.UTF8.GetBytes(body), known ?? new());

    private static string HashOf(string format, string body)
    {
        var request = Read(format, body);
        return PromptHash.Hash(PromptHash.Whole(request.Messages(), request.Options()))[..16];
    }

    private sealed class RefusingProvider : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(
                new HttpResponseMessage(HttpStatusCode.BadRequest) { Content = new StringContent("max_tokens is too large for secret") }
            );
    }
}
