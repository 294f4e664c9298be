namespace Coordination.Compatibility.Tests.Rooms;

/// <summary>
/// A folder is a room that may use only what lies below it. docs/code.md has the order. Two folders that use each other are one room in two places, and nobody can say
/// where something new belongs.
/// </summary>
[Trait("tier", "check")]
public sealed class The_folders_of_a_project
{
    public static TheoryData<string> Projects() => [.. Source.Projects()];

    [Theory]
    [MemberData(nameof(Projects))]
    public void Use_each_other_in_one_direction(string project) =>
        Rings
            .Of(Source.ReferencesOf(project))
            .ShouldBeEmpty("These references close a ring of folders; move a type, or turn one of them round.");

    [Fact]
    public void Are_found_out_when_a_third_one_closes_the_ring()
    {
        Reference[] order =
        [
            new("Runs", "Run", "Steps", "Step"),
            new("Steps", "Step", "Names", "Name"),
            new("Runs", "Run", "Names", "Name"),
        ];

        Rings.Of(order).ShouldBeEmpty();
        Rings.Of([.. order, new("Names", "Name", "Runs", "Run")]).Select(one => one.Type).Distinct().ShouldBe(["Run", "Step", "Name"]);
    }

    [Fact]
    public void Are_read_from_what_was_compiled() =>
        Source.ReferencesOf("Coordination.Workers").ShouldContain(one => one.Type == "AgentContext" && one.ToType == "EffectSession");
}
