using System.Text.RegularExpressions;
using Coordination.Workers;

namespace Coordination.Models.Tests.Agents;

public sealed class The_changing_values_of_a_prompt
{
    private static readonly string[] Pieces =
    [
        .. "Wednesday., |September.  |30th, |23:59:59 |CEST |2027|1999|-|/|.|:|T| of |1|04|7|8|+01:00| PM|\n| |, |(Fri)|jan |x|20271".Split(
            '|'
        ),
        "Wednesday., September.  30th, 23:59:59 CEST 2027",
        "3F2504E0-4F89-41D3-9A0C-0305E82C3301",
        "abcdefabcdef4abcbabcdefabcdefabc",
        "abcdefab-abcd-7abc-abcd-abcdefabcdef",
        "2027-01-08T21:30:00.123",
        "8.1.2027",
        new string('z', 60),
    ];

    /// <summary>A value that the search missed would make waiting steps lose their answers.</summary>
    [Fact]
    public void Are_those_that_a_search_at_every_position_finds()
    {
        var everywhere = new Regex(
            ChangingValues.Written.ToString().Replace(@"\G", ""),
            ChangingValues.Written.Options,
            TimeSpan.FromMinutes(1)
        );
        var (random, found) = (new Random(136), 0);
        for (var trial = 0; trial < 5_000; trial++)
        {
            var text = string.Concat(random.GetItems(Pieces, random.Next(14)));
            var expected = everywhere.Matches(text).Select(match => (match.Index, match.Value)).ToList();

            ChangingValues.MatchesIn(text).Select(match => (match.Index, match.Value)).ShouldBe(expected, text);
            found += expected.Count;
        }

        found.ShouldBeGreaterThan(5_000);
    }
}
