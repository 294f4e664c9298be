using System.Text.Json;
using CsCheck;

namespace Coordination.Monitor.Tests.Decisions;

/// <summary>In which order people decide, and what they may decide together.</summary>
public sealed class DecisionRulesTests
{
    private static readonly DateTimeOffset Now = new(2026, 11, 27, 12, 0, 0, TimeSpan.Zero);

    private static OpenDecision Open(string id, string kind, double since, double? until = null) =>
        new(
            id,
            kind,
            id,
            Now.AddMinutes(-since),
            until is { } minutes ? Now.AddMinutes(minutes) : null,
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            null
        );

    [Fact]
    public void What_ends_soon_comes_first_then_effects_in_doubt_then_what_ends_or_has_waited_longer()
    {
        OpenDecision[] wanted =
        [
            Open("ends in 2", "question", 1, 2),
            Open("ends in 14", "ballot", 90, 14),
            Open("old doubt", "effect", 60),
            Open("doubt", "effect", 5),
            Open("ends in 60", "ballot", 1, 60),
            Open("ends in 90", "question", 99, 90),
            Open("old question", "question", 50),
            Open("question", "question", 3),
        ];
        Gen.Shuffle(wanted).Sample(all => DecisionRules.Order(all, Now).ShouldBe(wanted), iter: 100);
    }

    [Theory]
    [InlineData("Refund 17 EUR?", """{"type":"boolean"}""", true)]
    [InlineData("Refund 1,290 EUR?", """{"type":"boolean"}""", true)]
    [InlineData("Refund 17 EUR?", """{"type":"string"}""", false)]
    [InlineData("Cancel 17 orders?", """{"type":"boolean"}""", false)]
    public void Questions_are_alike_but_for_their_numbers(string text, string schema, bool alike)
    {
        static string Key(string text, string schema) =>
            DecisionRules.AlikeOf(
                "refund",
                "one",
                new QuestionView(text, null, null) { Schema = JsonSerializer.Deserialize<JsonElement>(schema) }
            );
        (Key(text, schema) == Key("Refund 5 EUR?", """{"type":"boolean"}""")).ShouldBe(alike);
    }

    [Fact]
    public void The_command_that_gives_an_answer_quotes_the_id_of_the_question() =>
        CommandLines
            .Of(
                new OperationRequest
                {
                    Kind = AuditKind.RunAnswer,
                    Targets =
                    [
                        new OperationTarget
                        {
                            Run = Guid.Empty,
                            Step = "one",
                            Question = "pay now#2",
                        },
                    ],
                    Parameters = new OperationParameters { Answer = JsonSerializer.SerializeToElement(true) },
                }
            )
            .ShouldBe($"coordination runs answer {Guid.Empty} one 'pay now#2' true");

    [Fact]
    public void Long_questions_that_differ_only_at_their_end_are_not_alike()
    {
        static string Key(string end) =>
            DecisionRules.AlikeOf("post", "one", new QuestionView($"Post this? {new string('x', 3_000)} {end}", null, null));
        Key("Yours").ShouldNotBe(Key("Never write again"));
    }

    [Theory]
    [InlineData("""{"type":"boolean"}""", true)]
    [InlineData("""{"enum":["\ud800"]}""", false)]
    [InlineData("true", false)]
    [InlineData("null", false)]
    public void A_schema_that_is_none_makes_no_form(string schema, bool form) =>
        (FormSchema.Of(JsonSerializer.Deserialize<JsonElement>(schema)) is not null).ShouldBe(form);

    [Fact]
    public void A_schema_without_end_makes_no_form()
    {
        var deep = string.Concat(Enumerable.Repeat("""{"items":""", 30)) + "1" + new string('}', 30);
        FormSchema.Of(JsonSerializer.Deserialize<JsonElement>(deep)).ShouldBeNull();
    }
}
