using System.Buffers.Binary;
using System.Globalization;
using System.Text;

namespace Coordination.Monitor.Tests.Schedules;

/// <summary>The reference reads the zone files itself and steps a wall clock through each change. It uses neither Cronos nor <see cref="TimeZoneInfo"/>.</summary>
public sealed class In_every_time_zone
{
    private const string Folder = "/usr/share/zoneinfo";

    private static readonly Dictionary<string, Func<DateTime, bool>> Matches = new(StringComparer.Ordinal)
    {
        ["@hourly"] = wall => wall.Minute == 0,
        ["*/15 1 * * *"] = wall => wall.Hour == 1,
        ["30 0-3 * * *"] = wall => wall is { Minute: 30, Hour: <= 3 },
        ["@daily"] = wall => wall is { Minute: 0, Hour: 0 },
        ["15,45 1,2,23 * * *"] = wall => wall is { Minute: 15 or 45, Hour: 1 or 2 or 23 },
        ["30 1 30 * SUN"] = wall => wall is { Minute: 30, Hour: 1 } and ({ Day: 30 } or { DayOfWeek: DayOfWeek.Sunday }),
    };

    [Theory]
    [InlineData("@hourly", true)]
    [InlineData("*/15 1 * * *", true)]
    [InlineData("30 0-3 * * *", true)]
    [InlineData("@daily", false)]
    [InlineData("15,45 1,2,23 * * *", false)]
    [InlineData("30 1 30 * SUN", false)]
    public void The_next_occurrence_is_right_around_each_clock_change(string cron, bool repeats)
    {
        Assert.SkipUnless(File.Exists($"{Folder}/zone.tab"), "The zone files are not installed.");
        var zones = File.ReadLines($"{Folder}/zone.tab").Where(line => line[0] != '#').Select(line => line.Split('\t')[2]).ToList();

        var faults = zones.SelectMany(zone =>
        {
            var times = CronTimes.Parse(cron, zone);
            return ChangesOf(zone).SelectMany(change => Faults(times, change, Expected(change, Matches[cron], repeats))).Take(1);
        });

        ChangesOf("Pacific/Apia").ShouldContain(change => change.After - change.Before == TimeSpan.FromDays(1));
        string.Join('\n', faults).ShouldBeEmpty();
    }

    private static IEnumerable<string> Faults(CronTimes times, Change change, List<DateTimeOffset> expected)
    {
        int[] seconds = [-86_400, -3_600, -1_800, -1, 0, 1, 1_800, 3_600];
        var starts = expected.Where(time => (time - change.At).Duration().TotalHours <= 3);
        foreach (var from in starts.Concat(seconds.Select(second => change.At.AddSeconds(second))))
        {
            var (next, index) = (times.After(from), expected.FindIndex(time => time > from));
            if (index < 0 ? !(next > change.At.AddDays(1)) : next != expected[index])
                yield return $"{times.Zone}: {next:u} after {from:u}";
            else if (index >= 0 && times.InZone(expected[index]).Offset != change.OffsetAt(expected[index]))
                yield return $"{times.Zone}: the offset at {next:u}";
        }
    }

    private static List<DateTimeOffset> Expected(Change change, Func<DateTime, bool> matches, bool repeats)
    {
        List<DateTimeOffset> expected = [];
        var tick = TimeSpan.FromMinutes(change.At.Minute % 15 == 0 ? 15 : 1);
        var latest = change.At.AddDays(-1).UtcDateTime + change.Before;
        for (var time = change.At.AddDays(-1); time <= change.At.AddDays(1); time += tick)
        {
            var wall = time.UtcDateTime + change.OffsetAt(time);
            var isDue = repeats && matches(wall);
            for (; latest < wall; latest += tick)
                isDue |= matches(latest + tick);
            if (isDue)
                expected.Add(time);
        }
        return expected;
    }

    /// <summary>Reads the 64-bit block of a TZif file (RFC 8536). It begins in December 2011, when Samoa skipped a day.</summary>
    private static List<Change> ChangesOf(string zone)
    {
        var file = File.ReadAllBytes($"{Folder}/{zone}");
        var header = 4 + file.AsSpan(4).IndexOf("TZif"u8);
        var (count, data) = (BinaryPrimitives.ReadInt32BigEndian(file.AsSpan(header + 32)), header + 44);
        // .NET takes the last change from the file's closing rule, and misreads a rule whose hour is 24 or more. The manual names that limit.
        var rules = Encoding.ASCII.GetString(file).TrimEnd('\n').Split('\n')[^1].Split(',').Skip(1);
        var isMisread = rules.Any(rule => rule.Split('/', ':') is [_, var hour, ..] && int.Parse(hour, CultureInfo.InvariantCulture) >= 24);
        return
        [
            .. Enumerable
                .Range(0, isMisread ? count - 1 : count)
                .Skip(1)
                .Select(index => new Change(Time(index), Offset(index - 1), Offset(index)))
                .Where(change => change.Before != change.After && change.At.AddMonths(1).Year >= 2012),
        ];

        DateTimeOffset Time(int index) =>
            DateTimeOffset.FromUnixTimeSeconds(BinaryPrimitives.ReadInt64BigEndian(file.AsSpan(data + (8 * index))));

        TimeSpan Offset(int index) =>
            TimeSpan.FromSeconds(
                BinaryPrimitives.ReadInt32BigEndian(file.AsSpan(data + (9 * count) + (6 * file[data + (8 * count) + index])))
            );
    }

    private sealed record Change(DateTimeOffset At, TimeSpan Before, TimeSpan After)
    {
        public TimeSpan OffsetAt(DateTimeOffset time) => time < At ? Before : After;
    }
}
