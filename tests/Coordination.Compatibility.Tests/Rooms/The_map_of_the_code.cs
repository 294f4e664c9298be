using System.Runtime.CompilerServices;

namespace Coordination.Compatibility.Tests.Rooms;

/// <summary>docs/code.md: a table of the projects with their rooms, each after those it uses.</summary>
[Trait("tier", "check")]
public sealed class The_map_of_the_code
{
    private static readonly string[] NoRooms = ["Migrations", "PublicAPI", "Samples", "Schemas", "web", "obj"];

    public static TheoryData<string> Projects() => [.. Source.Projects()];

    [Theory]
    [MemberData(nameof(Projects))]
    public void Names_each_room_after_those_it_uses(string project)
    {
        var rooms = Rooms(project);

        rooms.ShouldBe(
            new DirectoryInfo(Path.Combine(Source.Folder(), project))
                .GetDirectories()
                .Where(folder => !NoRooms.Contains(folder.Name))
                .SelectMany(folder =>
                    folder
                        .GetDirectories()
                        .Select(sub => (Name: $"{folder.Name}/{sub.Name}", Folder: sub))
                        .Where(sub => rooms.Contains(sub.Name) || !folder.EnumerateFiles("*.cs").Any())
                        .Prepend((folder.Name, Folder: folder))
                )
                .Where(one => one.Folder.EnumerateFiles("*.cs").Any())
                .Select(one => one.Name),
            ignoreOrder: true
        );
        Source
            .ReferencesOf(project)
            .Where(one => rooms.Contains(one.Room) && Array.IndexOf(rooms, one.ToRoom) > Array.IndexOf(rooms, one.Room))
            .ShouldBeEmpty();
    }

    [Fact]
    public void Names_each_project_after_those_it_uses()
    {
        var order = Lines().Select(line => line.Split('`')[1]).ToList();

        order.ShouldBe(Source.Projects().Select(project => project["Coordination.".Length..]), ignoreOrder: true);
        foreach (var project in order)
        {
            var file = Path.Combine(Source.Folder(), $"Coordination.{project}", $"Coordination.{project}.csproj");
            order
                .Where(other => File.ReadAllText(file).Contains($"/Coordination.{other}.csproj", StringComparison.Ordinal))
                .ShouldAllBe(other => order.IndexOf(other) < order.IndexOf(project));
        }
    }

    internal static string[] Rooms(string project)
    {
        var cells = Lines()
            .Single(line => line.StartsWith($"| `{project["Coordination.".Length..]}` |", StringComparison.Ordinal))
            .Split('|');
        return [.. cells[3].Split(';')[0].Split('`').Where((_, place) => place % 2 == 1)];
    }

    private static IEnumerable<string> Lines([CallerFilePath] string here = "") =>
        File.ReadLines(Path.GetFullPath("../../../../docs/code.md", here)).Where(line => line.StartsWith("| `", StringComparison.Ordinal));
}
