using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Coordination.Contracts;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Agents;

[Trait("req", "UPS-01")]
public sealed class When_a_model_is_asked_for_a_value
{
    public enum Risk
    {
        Low,
        VeryHigh,
    }

    [Description("A verdict.")]
    public sealed record Verdict([property: Description("Why.")] string Reason, Risk Risk, [property: Range(1, 100)] int Score);

    public sealed record Instalment(DateOnly Due, [property: Description("Without fees & taxes."), Range(0, 5_000)] int Cents);

    public sealed record Line([Range(1, 9)] int Count);

    public sealed record Report(List<Verdict> Verdicts, Dictionary<string, Line> Lines, List<string?> Notes);

    public sealed record Node(string Name, List<Node> Children);

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind"), JsonDerivedType(typeof(Mail), "mail")]
    public abstract record Deed;

    public sealed record Mail(string To) : Deed;

    public sealed record Decision(Deed Deed);

    public sealed class Iban(string number)
    {
        public string Number { get; } = number.Length == 4 ? number : throw new ArgumentException("Four digits.", nameof(number));
    }

    private const string Good = """{"reason":"late","risk":"VeryHigh","score":7}""";

    [Theory, InlineData(WireFormat.OpenAIChat), InlineData(WireFormat.OpenAIResponses), InlineData(WireFormat.Anthropic)]
    public async Task The_request_is_the_one_that_the_SDK_sends_alone(WireFormat format)
    {
        async Task<T> CompareAsync<T>(string answer)
        {
            await using var provider = ScriptedProvider.Start(_ => Reply.Text(answer));
            var value = await new TestAgentContext().Ask<T>(provider.Client(format), Shop.Prompt);
            await provider.Client(format).GetResponseAsync<T>(Shop.Prompt);
            provider.Requests.Select(request => request.Body).Distinct().ShouldHaveSingleItem();
            return value;
        }

        (await CompareAsync<Verdict>(Good)).ShouldBe(new Verdict("late", Risk.VeryHigh, 7));
        (await CompareAsync<List<Verdict>>($$"""{"data":[{{Good}}]}""")).ShouldHaveSingleItem();
        (await CompareAsync<bool>("""{"data":true}""")).ShouldBeTrue();
        (await CompareAsync<Risk>("""{"data":"VeryHigh"}""")).ShouldBe(Risk.VeryHigh);
        (await CompareAsync<string>("""{"data":"text"}""")).ShouldBe("text");
    }

    [Fact]
    public async Task The_references_of_a_wrapped_schema_still_lead_somewhere()
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Text("""{"data":[]}"""));
        await new TestAgentContext().Ask<List<Node>>(provider.Client(WireFormat.OpenAIChat), Shop.Prompt);

        var schema = provider.Requests[0].ResponseSchema!;
        var path = schema.ToJsonString().Split("\"$ref\":\"#/")[1].Split('"')[0];
        path.Split('/').Aggregate<string, JsonNode?>(schema, (node, name) => node?[name]).ShouldNotBeNull();
    }

    [Fact]
    public async Task A_bare_value_from_a_provider_that_ignores_the_format_is_accepted()
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Text("[1, 2]"));

        (await new TestAgentContext().Ask<int[]>(provider.Client(WireFormat.OpenAIChat), Shop.Prompt)).ShouldBe([1, 2]);
    }

    [Theory]
    [InlineData("""{"verdicts":[{"reason":"","risk":"Low","score":0}],"lines":{},"notes":[]}""", "answer.verdicts[0].score")]
    [InlineData("""{"verdicts":[null],"lines":{},"notes":[]}""", "answer.verdicts[0]: null")]
    [InlineData("""{"verdicts":[],"lines":{"a":{"count":10}},"notes":[]}""", "answer.lines[entry 0].count")]
    public async Task A_fault_anywhere_in_the_answer_is_named_in_the_repair_prompt(string wrong, string path)
    {
        await using var provider = Shop.Provider(Reply.Text(wrong), Reply.Text("""{"verdicts":[],"lines":{},"notes":[null]}"""));

        var report = await new TestAgentContext().Ask<Report>(provider.Client(WireFormat.OpenAIChat), Shop.Prompt);

        report.Notes.ShouldBe([null]);
        provider.Requests[1].UserTexts[^1].ShouldContain(path);
    }

    [Theory, InlineData(WireFormat.OpenAIChat), InlineData(WireFormat.OpenAIResponses), InlineData(WireFormat.Anthropic)]
    public async Task The_repair_prompt_has_the_expected_format_and_the_whole_schema(WireFormat format)
    {
        await using var provider = Shop.Provider(
            Reply.Text("""{"data":[{"due":"tomorrow","cents":1}]}"""),
            Reply.Text("""{"data":[{"due":"2027-01-31","cents":1}]}""")
        );

        await new TestAgentContext().Ask<List<Instalment>>(provider.Client(format), Shop.Prompt);

        var repair = provider.Requests[1].UserTexts[^1];
        repair.ShouldContain("answer[0].due: the value does not have the format \"date\" (such as 2030-12-31).");
        repair.ShouldContain("\"maximum\":5000");
        repair.ShouldContain("Without fees & taxes.");
    }

    [Fact]
    public async Task A_nullable_answer_may_be_null_and_no_other()
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Text("""{"data":null}"""));
        var model = provider.Client(WireFormat.OpenAIChat);

        (await new TestAgentContext().Ask<Risk?>(model, Shop.Prompt)).ShouldBeNull();
        provider.Requests.Count.ShouldBe(1);
        await Should.ThrowAsync<EffectFailure>(new TestAgentContext().Ask<Risk>(model, Shop.Prompt));
        await Should.ThrowAsync<EffectFailure>(new TestAgentContext().Ask<string>(model, Shop.Prompt));
    }

    [Fact]
    public async Task A_value_that_a_constructor_refuses_is_repaired()
    {
        await using var provider = Shop.Provider(Reply.Text("""{"number":"1"}"""), Reply.Text("""{"number":"1234"}"""));

        (await new TestAgentContext().Ask<Iban>(provider.Client(WireFormat.OpenAIChat), Shop.Prompt)).Number.ShouldBe("1234");
        provider.Requests[1].UserTexts[^1].ShouldContain("'number'");
    }

    [Fact]
    public async Task A_discriminator_may_stand_anywhere_and_a_missing_one_is_repaired()
    {
        await using var provider = Shop.Provider(
            Reply.Text("""{"deed":{"to":"desk"}}"""),
            Reply.Text("""{"deed":{"to":"desk","kind":"mail"}}""")
        );

        (await new TestAgentContext().Ask<Decision>(provider.Client(WireFormat.OpenAIChat), Shop.Prompt)).Deed.ShouldBe(new Mail("desk"));
    }

    [Theory]
    [InlineData(WireFormat.OpenAIChat, Finish.Truncated, "truncated")]
    [InlineData(WireFormat.OpenAIResponses, Finish.Truncated, "truncated")]
    [InlineData(WireFormat.Anthropic, Finish.Truncated, "truncated")]
    [InlineData(WireFormat.OpenAIChat, Finish.Refused, "refused")]
    [InlineData(WireFormat.OpenAIResponses, Finish.Refused, "refused")]
    [InlineData(WireFormat.Anthropic, Finish.Refused, "refused")]
    [InlineData(WireFormat.OpenAIChat, Finish.Filtered, "content filter")]
    [InlineData(WireFormat.OpenAIResponses, Finish.Filtered, "content filter")]
    public async Task A_truncated_or_refused_answer_is_named_and_not_asked_for_again(WireFormat format, Finish finish, string cause)
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Text("""{"reason":"la""") with { Finish = finish });

        var failure = await Should.ThrowAsync<EffectFailure>(new TestAgentContext().Ask<Verdict>(provider.Client(format), Shop.Prompt));

        failure.Code.ShouldBe(ReasonCode.QualityRejected);
        failure.Detail!.ShouldContain(cause);
        provider.Requests.Count.ShouldBe(1);
    }
}
