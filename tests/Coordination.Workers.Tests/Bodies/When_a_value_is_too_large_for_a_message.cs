using System.Text;
using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;
using CsCheck;

namespace Coordination.Workers.Tests.Bodies;

/// <summary>Large parts are put aside and come back as they were, whatever they look like.</summary>
public sealed class When_a_value_is_too_large_for_a_message
{
    private const int Most = 200;
    private static readonly Guid Run = Guid.CreateVersion7();

    // What a user could write who has seen a reference.
    private static readonly string Lookalike = BodyReference.To("{}"u8.ToArray()).ToJson().GetRawText();

    private static readonly string[] Names = ["a", BodyReference.Member, "größe", "c/d~\"e", "f"];

    private static readonly Gen<string> Values = Gen.OneOf(
        Gen.OneOf(
            "null",
            "true",
            "1.50",
            "-2e3",
            "\"\"",
            "\"\\ud83d\\ude00 \\u00e4\\n\"",
            $"\"{BodyReference.Member}\"",
            Lookalike,
            "[]",
            "{}"
        ),
        Gen.Int[0, 3 * Most].Select(length => $"\"{new string('x', length)}\"")
    );

    private static Gen<string> Json(int depth) =>
        depth == 0
            ? Values
            : Gen.OneOf(
                Values,
                Json(depth - 1).Array[0, 6].Select(items => $"[{string.Join(",", items)}]"),
                Gen.Select(Json(depth - 1).Array[0, 4], Gen.Int[0, 4], Members)
            );

    private static string Members(string[] values, int first) =>
        $"{{{string.Join(", ", values.Select((value, i) => $"{JsonSerializer.Serialize(Names[(i + first) % Names.Length])}: {value}"))}}}";

    [Fact, Trait("req", "BKP-13")]
    public void It_comes_back_as_it_was_and_what_travels_is_small() =>
        Json(4)
            .Sample(
                json =>
                {
                    var (value, parts) = (Parsed(json), new LargeParts());
                    var light = parts.TakeFrom(value, Most);
                    if (!BodyReference.IsIn(value))
                    {
                        Encoding.UTF8.GetByteCount(light.GetRawText()).ShouldBeLessThanOrEqualTo(Most);
                    }

                    Whole(light, parts).GetRawText().ShouldBe(Plain(value));
                    // Taken out again it is the same: a plan submitted twice is one plan.
                    new LargeParts()
                        .TakeFrom(Parsed(Plain(value)), Most)
                        .GetRawText()
                        .ShouldBe(light.GetRawText());
                },
                iter: 3_000
            );

    [Fact]
    public void What_is_small_stays_readable_beside_what_is_large()
    {
        var parts = new LargeParts();
        var light = parts.TakeFrom(Parsed($$"""{"total":7,"pages":[{"no":1,"text":"{{new string('x', 500)}}"}]}"""), Most);

        light.GetProperty("total").GetInt32().ShouldBe(7);
        light.GetProperty("pages")[0].GetProperty("no").GetInt32().ShouldBe(1);
        parts.Bodies.ShouldHaveSingleItem().Value.Length.ShouldBe(502);
    }

    [Theory]
    [InlineData("a", "/no", "2")]
    [InlineData("a", "/rows/1/id", "1")]
    [InlineData("a", "", null)]
    public void A_later_step_takes_what_it_needs_from_it(string step, string pointer, string? expected)
    {
        var parts = new LargeParts();
        var output = Parsed($$"""{"no":2,"rows":[{{string.Join(",", Enumerable.Range(0, 100).Select(i => $$"""{"id":{{i}}}"""))}}]}""");
        var light = parts.TakeFrom(output, Most);
        var given = StepInput.Resolve(
            new PlanStep
            {
                Id = "b",
                AgentType = "worker",
                Input = Parsed("""{"own":true}"""),
                InputFrom = new Dictionary<string, string>(StringComparer.Ordinal) { ["taken"] = $"{step}#{pointer}" },
            },
            new Dictionary<string, JsonElement>(StringComparer.Ordinal) { [step] = light }
        );

        Whole(given.Input!.Value, parts).GetRawText().ShouldBe($$"""{"own":true,"taken":{{expected ?? Plain(output)}}}""");
    }

    [Fact]
    public void A_large_output_that_lacks_what_a_step_takes_is_told_by_name()
    {
        var parts = new LargeParts();
        var light = parts.TakeFrom(Parsed($"[{string.Join(",", Enumerable.Range(1_000, 100))}]"), Most);

        Should
            .Throw<BodyFault>(() => Whole(BodyReference.Find(light, "/100")!.Value, parts))
            .Message.ShouldBe("input: a part is taken from an earlier output, which has nothing at '/100'.");
    }

    [Fact]
    public void An_input_that_is_put_aside_as_a_whole_can_be_given_more_members()
    {
        var parts = new LargeParts();
        var input = Parsed($"{{{string.Join(",", Enumerable.Range(0, 60).Select(i => $"\"m{i}\":{i}"))}}}");
        var light = parts.TakeFrom(input, Most);
        var given = StepInput.Resolve(
            new PlanStep
            {
                Id = "b",
                AgentType = "worker",
                Input = light,
                InputFrom = new Dictionary<string, string>(StringComparer.Ordinal) { ["more"] = "a" },
            },
            new Dictionary<string, JsonElement>(StringComparer.Ordinal) { ["a"] = Parsed("[1]") }
        );

        light.EnumerateObject().ShouldHaveSingleItem().Name.ShouldBe(BodyReference.Member);
        Whole(given.Input!.Value, parts).GetRawText().ShouldBe($"{Plain(input)[..^1]},\"more\":[1]}}");
    }

    [Fact]
    public void Several_values_that_are_too_much_together_go_beside_the_message_with_their_references_untouched()
    {
        var parts = new LargeParts();
        var first = parts.TakeFrom(Parsed($"\"{new string('a', 500)}\""), Most);
        var together = Parsed($$"""{"ref":{{first}},"one":"{{new string('b', 150)}}","two":"{{new string('c', 140)}}","n":1}""");
        var light = parts.TakeMembersFrom(together, 400);

        light.GetProperty("two").ValueKind.ShouldBe(JsonValueKind.String);
        light.GetRawText().Length.ShouldBeLessThanOrEqualTo(400);
        Whole(light, parts).GetRawText().ShouldBe(Whole(together, parts).GetRawText());
    }

    [Fact]
    public void A_reference_leads_to_what_has_its_hash_or_nowhere()
    {
        var parts = new LargeParts();
        var light = parts.TakeFrom(Parsed($"\"{new string('x', 500)}\""), Most);
        var changed = parts.Bodies.ToDictionary(
            body => body.Key,
            body => (byte[])[.. body.Value[..^2], (byte)'y', (byte)'"'],
            StringComparer.Ordinal
        );

        foreach (var found in new[] { changed, Nothing })
        {
            Should.Throw<BodyFault>(() => Read(light, found)).Message.ShouldStartWith("input: a part of 502 bytes with the hash ");
        }

        Should
            .Throw<BodyFault>(() => Read(Parsed($$"""{"{{BodyReference.Member}}":"me"}"""), changed))
            .Message.ShouldBe("input: the member 'coordination:body' is reserved for references, and its value is not a valid reference.");
    }

    [Fact]
    public void More_than_a_worker_bears_is_refused_before_it_is_read()
    {
        var one = new BodyReference(new string('0', 64), BodyLimits.Most).ToJson();

        Should
            .Throw<BodyFault>(() => Read(Parsed($"[{one},{one},{one}]"), Nothing))
            .Message.ShouldBe(
                "input: including the outputs of other steps, it has 25,165,824 bytes; 16,777,216 are allowed. Select less with inputFrom, or let those steps return references."
            );
    }

    private static readonly Dictionary<string, byte[]> Nothing = [];

    private static JsonElement Whole(JsonElement light, LargeParts parts) => Read(light, parts.Bodies);

    /// <summary>As from the database, in pieces.</summary>
    private static JsonElement Read(JsonElement light, IReadOnlyDictionary<string, byte[]> bodies) => new BodyReader(
            new PostgresDialect(isEmbedded: false),
            (statement, _) =>
            {
                statement.Parameters[0].Value.ShouldBe(Run);
                return Task.FromResult<IReadOnlyList<byte[]>>(
                    bodies.TryGetValue((string)statement.Parameters[1].Value!, out var text) ? [.. text.Chunk(64)] : []
                );
            }
        ).WholeAsync(Run, light, "input", CancellationToken.None).GetAwaiter().GetResult();

    private static JsonElement Parsed(string json) => JsonSerializer.Deserialize<JsonElement>(json);

    private static string Plain(JsonElement value) => PlainJson.Written(value.WriteTo).GetRawText();
}
