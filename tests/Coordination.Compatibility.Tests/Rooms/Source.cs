using System.Runtime.CompilerServices;

namespace Coordination.Compatibility.Tests.Rooms;

/// <summary>The folder <c>src</c>, and the assemblies made of it.</summary>
internal static class Source
{
    public static string Folder([CallerFilePath] string here = "") => Path.GetFullPath("../../../../src", here);

    public static IEnumerable<string> Projects() => new DirectoryInfo(Folder()).GetDirectories("Coordination.*").Select(one => one.Name);

    public static IReadOnlyList<Reference> ReferencesOf(string project)
    {
        var assembly = project == "Coordination.Host" ? "coordination.dll" : $"{project}.dll";
        return
        [
            .. new CompiledProject(
                Path.Combine(Folder(), project),
                Path.Combine(AppContext.BaseDirectory, assembly),
                The_map_of_the_code.Rooms(project)
            )
                .References()
                // The versions of the contracts and what they have in common are one room.
                .Select(one => project == "Coordination.Contracts" ? one with { Room = "V1", ToRoom = "V1" } : one),
        ];
    }
}
