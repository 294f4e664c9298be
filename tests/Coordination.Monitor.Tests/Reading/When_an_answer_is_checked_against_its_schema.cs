using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Contracts.V1;

namespace Coordination.Monitor.Tests.Reading;

/// <summary>Compares the schema check with the serializer that reads the answer in the agent.</summary>
public sealed class When_an_answer_is_checked_against_its_schema
{
    private enum Payment
    {
        Full,
        PartlyPaid,
    }

    [Flags]
    private enum Rights
    {
        Read = 1,
        Write = 2,
    }

    private sealed class SnakeCase() : JsonStringEnumConverter(JsonNamingPolicy.SnakeCaseLower);

    private sealed record OwnConverter([property: JsonConverter(typeof(SnakeCase))] Payment Payment);

    private sealed record Quoted([property: JsonNumberHandling(JsonNumberHandling.AllowReadingFromString)] int Cents);

    private sealed record Tree(string Name, Tree? Left = null, List<Tree>? Others = null);

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
    [JsonDerivedType(typeof(Deed), "plain"), JsonDerivedType(typeof(Mail), "mail")]
    private record Deed(string By);

    private sealed record Mail(string By, string To) : Deed(By);

    private sealed record Extensible(bool Approved)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? More { get; init; }
    }

    private sealed record Ignoring(bool Approved)
    {
        [JsonIgnore]
        public string? Local { get; init; }
    }

    private sealed record Computed(int Cents)
    {
        public string Shown => $"{Cents} cents";
    }

    [Fact]
    public void Nothing_is_refused_that_the_agent_can_read()
    {
        string[] refused =
        [
            .. Refused<Payment>("\"FULL\"", "\"PartlyPaid\"", "\" full \"", "\"full, partlyPaid\""),
            .. Refused<Payment?[]>("[null, \"full\"]"),
            .. Refused<Rights>("\"read, write\""),
            .. Refused<OwnConverter>("""{"payment":1}""", """{"payment":"1"}""", """{"payment":"PartlyPaid"}"""),
            .. Refused<Quoted>("""{"cents":"5"}""", """{"cents":5}"""),
            .. Refused<Int128>("170141183460469231731687303715884105727"),
            .. Refused<double>("1", "1e300", "0.5"),
            .. Refused<Tree>("""{"name":"a","left":{"name":"b","left":null,"others":[null,{"name":"c"}]}}"""),
            .. Refused<Deed>("""{"kind":"mail","by":"a","to":"b"}""", """{"by":"a"}"""),
            .. Refused<Extensible>("""{"approved":true,"why":"fine"}"""),
            .. Refused<Ignoring>("""{"approved":true,"local":"x"}"""),
            .. Refused<Computed>("""{"cents":5}""", """{"cents":5,"shown":null}"""),
            .. Refused<Dictionary<string, int?>>("""{"a":1,"b":null}"""),
            .. Refused<byte[]>("\"AQI=\""),
            .. Refused<JsonElement>("1", "{}", "[]"),
        ];

        refused.ShouldBeEmpty();
    }

    [Fact]
    public void A_wrong_type_is_found_wherever_it_is()
    {
        Paths<bool>("\"true\"").ShouldBe(["$"]);
        Paths<Payment>("1").ShouldBe(["$"]);
        Paths<Payment>("\"full, some\"").ShouldBe(["$"]);
        Paths<Payment>("\",\"").ShouldBe(["$"]);
        Paths<Tree>("""{"name":"a","nmae":"b"}""").ShouldBe(["$.nmae"]);
        Paths<Dictionary<string, int>>("""{"a":1,"b":"2"}""").ShouldBe(["$.b"]);
        Paths<int[]>($"[{string.Join(',', Enumerable.Range(0, 500))},\"x\"]").ShouldBe(["$[500]"]);
    }

    [Fact]
    public void Items_of_a_tuple_are_not_judged_by_the_schema_of_the_rest() =>
        JsonShape.Problems(Json("""{"prefixItems":[{"type":"integer"}],"items":false}"""), Json("[1]"), "$").ShouldBeEmpty();

    private static IEnumerable<string> Refused<T>(params string[] answers)
    {
        foreach (var answer in answers)
            Should.NotThrow(() => Json(answer).Deserialize<T>(AgentJson.Options), answer);
        return answers
            .Where(answer => AnswerCheck.Mismatch(Question<T>(), Json(answer)) is not null)
            .Select(answer => $"{typeof(T).Name} {answer} by {SchemaOf<T>()}");
    }

    private static InputRequired Question<T>() =>
        new()
        {
            RunId = Guid.Empty,
            StepId = "one",
            Attempt = 1,
            QuestionId = "q",
            Question = "?",
            AnswerSchema = SchemaOf<T>() is { ValueKind: JsonValueKind.Object } schema ? schema : null,
        };

    private static IEnumerable<string> Paths<T>(string answer) =>
        JsonShape.Problems(SchemaOf<T>(), Json(answer), "$").Select(problem => problem.Path);

    private static JsonElement SchemaOf<T>() => JsonSerializer.SerializeToElement(AgentJson.SchemaOf<T>());

    private static JsonElement Json(string text) => JsonSerializer.Deserialize<JsonElement>(text);
}
