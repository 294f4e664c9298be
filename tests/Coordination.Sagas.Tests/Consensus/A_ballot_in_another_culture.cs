using System.Collections.Immutable;
using System.Globalization;
using Coordination.Sagas.Consensus;

namespace Coordination.Sagas.Tests.Consensus;

public sealed class A_ballot_in_another_culture
{
    [Theory]
    [InlineData("de-DE")]
    [InlineData("tr-TR")]
    [InlineData("ar-SA")]
    public async Task Has_the_same_record(string culture) => (await DecidedAsync(culture)).Lines.ShouldBe((await DecidedAsync("")).Lines);

    [Theory]
    [InlineData("0,25", true)]
    [InlineData("0\u066B25", true)]
    [InlineData("0,35", false)]
    [InlineData("0025", false)]
    public async Task Verifies_if_a_release_recorded_the_same_number_with_another_separator(string recorded, bool verifies)
    {
        var lines = (await DecidedAsync("")).Lines.Select(line => line.Text).ToList();
        var released = lines.ConvertAll(line => line.Replace("is 0.25 sure", $"is {recorded} sure", StringComparison.Ordinal));

        released.ShouldNotBe(lines);
        BallotAudit.Faults(Records.Chained(released)).IsEmpty.ShouldBe(verifies);
    }

    [Fact]
    public async Task Keeps_the_order_of_its_options_when_it_is_read()
    {
        string[] options = ["B", "a", "a\u200B"];
        var line = (await DecidedAsync("")).Record.First(one => one.Close is not null);
        var tally = options.ToImmutableSortedDictionary(option => option, _ => 1.0, StringComparer.Ordinal);

        var read = BallotRecord.Parse((line with { Close = line.Close! with { Tally = tally } }).ToText());

        read.Close!.Tally.Keys.ShouldBe(options);
    }

    private static Task<BallotScript> DecidedAsync(string culture) =>
        Task.Run(() =>
        {
            CultureInfo.CurrentCulture = CultureInfo.GetCultureInfo(culture);
            return BallotScript.Of(3).Vote("v0", "review", confidence: 0.25).Vote("v1", "refund").Vote("v2", "refund");
        });
}
