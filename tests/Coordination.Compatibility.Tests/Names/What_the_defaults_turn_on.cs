using System.Collections;
using System.Reflection;
using Coordination.Testing;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>A waiting step replays under the defaults with which it began, so a released set neither loses nor gains a behaviour.</summary>
public sealed class What_the_defaults_turn_on
{
    private static readonly Type Defaults = Assembly
        .Load("Coordination.Store")
        .GetType("Coordination.Store.ReleaseDefaults", throwOnError: true)!;

    private static readonly object[] Sets = [.. Get<IEnumerable>(null, "All").Cast<object>()];

    [Fact]
    public void Is_what_they_turned_on_when_they_were_released() => Released.ShouldStand("defaults.txt", Sets.SelectMany(ItemsOf));

    [Fact]
    public void Is_tested_for_every_set()
    {
        Sets.Select(set => Get<string>(set, "Release")).ShouldBe(TestDefaults.All);
        Get<string>(Get<object>(null, "Newest"), "Release").ShouldBe(TestDefaults.Newest);
    }

    private static Item[] ItemsOf(object set)
    {
        var release = Get<string>(set, "Release");
        var flags = Defaults.GetProperties().Where(flag => flag.PropertyType == typeof(bool) && (bool)flag.GetValue(set)!);
        return
        [
            new(release, Line(flags.Select(flag => flag.Name))),
            new($"{release} in the SDKs", Line(Get<IEnumerable<string>>(set, "SdkBehaviors"))),
        ];
    }

    private static string Line(IEnumerable<string> names) =>
        string.Join(' ', names.Order(StringComparer.Ordinal).DefaultIfEmpty("nothing"));

    private static T Get<T>(object? set, string property) => (T)Defaults.GetProperty(property)!.GetValue(set)!;
}
