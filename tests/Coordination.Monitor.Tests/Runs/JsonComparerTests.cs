using System.Text.Json;

namespace Coordination.Monitor.Tests.Runs;

[Trait("req", "TRC-09")]
public sealed class JsonComparerTests
{
    private static readonly DateTimeOffset Start = new(2026, 11, 27, 12, 0, 0, TimeSpan.Zero);
    private static readonly GeneratedValues Minute = new([], Start, Start.AddMinutes(1));
    private static readonly JsonComparer Comparer = new(Minute, Minute, new HashSet<string>(StringComparer.Ordinal));

    [Theory]
    [InlineData("""{"a":49.90,"b":"\u00e9"}""", """{"b":"é","a":4.99e1}""", "")]
    [InlineData("""{"a":null}""", "{}", "a")]
    [InlineData("""{"a":[1,{"b":true}]}""", """{"a":[1,{"b":false},3]}""", "a[1].b a[2]")]
    [InlineData("""{"a":"1"}""", """{"a":1}""", "a")]
    [InlineData("""{"a":9007199254740993}""", """{"a":9007199254740992}""", "a")]
    [InlineData("""{"a":1e99999999999}""", """{"a":2}""", "a")]
    [InlineData("""{"\ud800":"\ud800"}""", """{"\ud800":"\ud801"}""", @"\ud800")]
    [InlineData("""{"at":"2026-11-27T12:00:01Z"}""", """{"at":"2026-11-27T14:00:40.5+02:00"}""", "")]
    [InlineData("""{"due":"2026-12-01T12:00:00Z"}""", """{"due":"2026-12-02T12:00:00Z"}""", "due")]
    public void Only_a_different_meaning_counts(string a, string b, string paths) =>
        string.Join(' ', Comparer.Compare("", Json(a), Json(b)).Where(one => !one.IsIncidental).Select(one => one.Path)).ShouldBe(paths);

    [Fact]
    public void A_part_lists_twenty_differences_and_says_that_there_are_more()
    {
        ValuePair pair = new("output", "", Json("[]"), JsonSerializer.SerializeToElement(new int[100_000]));

        var (listed, hasMore) = ValueComparison.Differences([pair], Comparer, withValues: true);

        (listed.Count, hasMore).ShouldBe((20, true));
    }

    private static JsonElement Json(string text) => JsonSerializer.Deserialize<JsonElement>(text);
}
