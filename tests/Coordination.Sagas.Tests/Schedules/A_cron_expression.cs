using System.Globalization;

namespace Coordination.Sagas.Tests.Schedules;

public sealed class A_cron_expression
{
    [Theory]
    [InlineData("30 2 * * *", "Europe/Berlin", "2027-03-27T00:00Z", "03-27 02:30+01:00, 03-28 03:00+02:00, 03-29 02:30+02:00")]
    [InlineData("30 2 * * *", "Europe/Berlin", "2027-10-30T00:00Z", "10-30 02:30+02:00, 10-31 02:30+02:00, 11-01 02:30+01:00")]
    [InlineData("0,30 2 * * *", "America/New_York", "2027-03-14T00:00Z", "03-14 03:00-04:00, 03-15 02:00-04:00, 03-15 02:30-04:00")]
    [InlineData("30 * * * *", "Europe/Berlin", "2027-03-28T00:00Z", "03-28 01:30+01:00, 03-28 03:00+02:00, 03-28 03:30+02:00")]
    [InlineData("30 * * * *", "Europe/Berlin", "2027-10-31T00:00Z", "10-31 02:30+02:00, 10-31 02:30+01:00, 10-31 03:30+01:00")]
    public void Keeps_its_wall_clock_time_across_daylight_saving_changes(string cron, string zone, string after, string expected) =>
        Next(cron, zone, after).ShouldBe(expected);

    [Theory]
    [InlineData("0 9 13 * FRI", "01-08 09:00+00:00, 01-13 09:00+00:00, 01-15 09:00+00:00")]
    [InlineData("0 9 30 2 MON", "02-01 09:00+00:00, 02-08 09:00+00:00, 02-15 09:00+00:00")]
    [InlineData("0 9 * * FRI", "01-08 09:00+00:00, 01-15 09:00+00:00, 01-22 09:00+00:00")]
    [InlineData(" 0\t9  13 * * ", "01-13 09:00+00:00, 02-13 09:00+00:00, 03-13 09:00+00:00")]
    [InlineData("@weekly", "01-03 00:00+00:00, 01-10 00:00+00:00, 01-17 00:00+00:00")]
    public void Means_what_it_means_to_Unix_cron(string cron, string expected) => Next(cron, "utc", "2027-01-02T00:00Z").ShouldBe(expected);

    [Theory]
    [InlineData("", "it has 0 fields and needs 5")]
    [InlineData("0 30 2 * * *", "it has 6 fields and needs 5: minute, hour, day of month, month, day of week. Leave out seconds")]
    [InlineData("61 * * * *", "is invalid: Minutes: Value must be a number between 0 and 59")]
    [InlineData("*/0 * * * *", "is invalid: Minutes")]
    [InlineData("0 0 30 2 *", "it never occurs")]
    [InlineData("0 0 */2 * MON", "cron programs disagree")]
    [InlineData("H 2 * * *", "H (a hashed value) is not supported")]
    [InlineData("@every_second", "the macros are")]
    [InlineData("@reboot", "the macros are")]
    [InlineData("0 0 * * *\0", "not printable ASCII")]
    public void Is_refused_with_its_cause(string cron, string cause) =>
        Should.Throw<ArgumentException>(() => CronTimes.Parse(cron, "Europe/Berlin")).Message.ShouldContain(cause);

    [Theory]
    [InlineData("Europe/Atlantis")]
    [InlineData("Europe")]
    [InlineData("W. Europe Standard Time")]
    [InlineData("localtime")]
    [InlineData("+02:00")]
    [InlineData("")]
    public void Needs_a_zone_that_means_the_same_on_every_host(string zone) =>
        Should.Throw<ArgumentException>(() => CronTimes.Parse("@daily", zone)).Message.ShouldContain("is unknown. Use an IANA name");

    [Fact]
    public void Names_tzdata_on_a_machine_without_zones_where_only_UTC_works()
    {
        Should
            .Throw<ArgumentException>(() => CronTimes.FindZone("Europe/Berlin", _ => null))
            .Message.ShouldContain("Install the package tzdata");
        CronTimes.FindZone("UTC", _ => null).ShouldBe(ZoneRules.Utc);
    }

    [Fact]
    public void Finds_its_zone_by_its_IANA_name()
    {
        Next("0 9 * * *", "Asia/Kolkata", "2027-01-02T00:00Z").ShouldStartWith("01-02 09:00+05:30");
    }

    private static string Next(string cron, string zone, string after)
    {
        var times = CronTimes.Parse(cron, zone);
        var next = times.From(times.After(DateTimeOffset.Parse(after, CultureInfo.InvariantCulture))).Take(3);
        return string.Join(", ", next.Select(time => times.InZone(time).ToString("MM-dd HH:mmzzz", CultureInfo.InvariantCulture)));
    }
}
