using System.Globalization;
using System.Reflection;
using Coordination.Compatibility.Tests.Rooms;

namespace Coordination.Compatibility.Tests.Cultures;

[Trait("tier", "check")]
public sealed class The_current_culture
{
    // The analyzer runs in the compiler, whose assemblies it needs to load.
    public static TheoryData<string> Projects() => [.. Source.Projects().Where(project => project != "Coordination.Analyzers")];

    [Fact]
    public void Of_a_test_is_German_with_ICU()
    {
        CultureInfo.CurrentCulture.Name.ShouldBe("de-DE");
        CultureInfo.DefaultThreadCurrentCulture.ShouldBe(CultureInfo.CurrentCulture);
        1.5.ToString(CultureInfo.CurrentCulture).ShouldBe("1,5");
        StringComparer.CurrentCulture.Compare("ä", "B").ShouldBeLessThan(0);
    }

    [Theory]
    [MemberData(nameof(Projects))]
    public void Is_not_used_by_the_product(string project) =>
        CultureCalls
            .In(Assembly.Load(project == "Coordination.Host" ? "coordination" : project))
            .Select(call => $"{call.Caller.DeclaringType}.{call.Caller.Name} calls {call.Called.DeclaringType!.Name}.{call.Called.Name}")
            .ShouldBeEmpty("Use an interpolated string without await, the invariant culture, or an ordinal comparison.");

    [Theory]
    [InlineData("de-DE")]
    [InlineData("sv-SE")]
    [InlineData("fi-FI")]
    [InlineData("th-TH")]
    [InlineData("ar-SA")]
    public async Task Does_not_change_an_interpolated_string(string culture)
    {
        var text = await Task.Run(() =>
        {
            CultureInfo.CurrentCulture = CultureInfo.GetCultureInfo(culture);
            return $"{-1} {1234.5:N1} {$"{0.5}", 4} {DateTimeOffset.UnixEpoch:yyyy/MM/dd HH:mm}";
        });

        text.ShouldBe("-1 1,234.5  0.5 1970/01/01 00:00");
    }

    [Fact]
    public void Is_always_invariant_for_the_command_so_that_it_starts_without_ICU() =>
        File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "coordination.runtimeconfig.json"))
            .ShouldContain("\"System.Globalization.Invariant\": true");
}
