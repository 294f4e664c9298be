using System.Text.Json.Nodes;
using Coordination.Testing.Providers;
using Coordination.Workers;

namespace Coordination.Mcp.Tests;

[Trait("kind", "security")]
public sealed class When_a_pin_has_a_guard
{
    private const string Guard = """{"requires":{"kind":"member","equal":{"to":"/name"},"perCall":true,"otherwise":"refuse"}}""";
    private const string Source = """{"trusts":{"member":"/members/*"}}""";

    [Theory]
    [InlineData("""{"content":[],"structuredContent":{"members":[{"name":"ada"}]}}""", "ada")]
    [InlineData("""{"content":[],"structuredContent":{"members":[{"name":"ada"}]},"isError":true}""", "")]
    [InlineData("""{"content":[{"type":"text","text":"{\"members\":[{\"name\":\"ada\"}]}"}]}""", "")]
    public async Task Only_a_structured_result_supplies_the_facts_that_a_call_must_match(string result, string recipients)
    {
        await using var site = await Site.PinnedAsync(send: Guard);
        site.Set("label", """{"requires":{"kind":"color","equal":{"color":""}},"trusts":{"member":"/members/*"}}""");
        var (context, server) = (new TestAgentContext { Contained = true, Unguarded = ["mail_status"] }, site.Load());
        context.Trust("color", "red");

        var told = await Site.TalkAsync(
            context,
            context.McpTools(server),
            [new ToolCallItem("mail_label", $$"""{"color":"red","act":"reply","result":{{result}}}""")],
            [new("mail_send", """{"to":"ada"}"""), new("mail_send", """{"to":"eve"}""")]
        );

        string.Concat(site.Calls.Select(call => call["arguments"]!["to"])).ShouldBe(recipients);
        told[^1].ShouldContain(ReasonCode.AdmissionDenied);
        await Should.ThrowAsync<EffectFailure>(() => context.CallMcpAsync(server, "send", new { to = "eve" }));
    }

    [Fact]
    public async Task Pinning_keeps_it_and_a_declaration_that_would_guard_nothing_is_refused_with_its_cause()
    {
        await using var site = await Site.PinnedAsync(send: Guard);
        site.Set("status", Source);

        (await site.McpAsync("pin", "mail")).ExitCode.ShouldBe(0);

        JsonNode.DeepEquals(site.Pin("send")["requires"], JsonNode.Parse(Guard)!["requires"]).ShouldBeTrue();
        JsonNode.DeepEquals(site.Pin("status")["trusts"], JsonNode.Parse(Source)!["trusts"]).ShouldBeTrue();
        ShouldRefuse("""{"requires":{"kind":"member","equals":{"to":"/name"}}}""", "equals is not a known member");
        ShouldRefuse("""{"requires":{"kind":"member"}}""", "needs a condition");
        ShouldRefuse("""{"requires":{"kind":"member","equal":{"recipient":"/name"}}}""", "not an argument");
        ShouldRefuse("""{"requires":{"kind":"member","equal":{"to":"name"}}}""", "start with '/'");
        ShouldRefuse("""{"requires":null,"trusts":{"member":""}}""", "only if it also requires one");

        void ShouldRefuse(string settings, string cause)
        {
            site.Set("send", settings);
            Should.Throw<InvalidDataException>(() => site.Load()).Message.ShouldContain(cause);
        }
    }
}
