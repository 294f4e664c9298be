using System.Reflection;

namespace Coordination.Host.Projects;

/// <summary>The files in the folder <c>Templates</c>, which the assembly embeds. Those in <c>LANGUAGE-FRAMEWORK</c> replace or add to those in <c>LANGUAGE</c>.</summary>
internal static class ProjectTemplate
{
    private static readonly Assembly Assembly = typeof(ProjectTemplate).Assembly;

    private static readonly ILookup<string, (string Path, string Resource)> Folders = (
        from resource in Assembly.GetManifestResourceNames().Order(StringComparer.Ordinal)
        let parts = resource.Replace('\\', '/').Replace(".template", "", StringComparison.Ordinal).Split('/', 3)
        where parts is ["Templates", _, _]
        select (Folder: parts[1], File: (parts[2], resource))
    ).ToLookup(one => one.Folder, one => one.File, StringComparer.Ordinal);

    public static string[] Languages { get; } = ["python", "typescript", "csharp"];

    /// <summary>The languages of each framework.</summary>
    public static ILookup<string, string> Frameworks { get; } =
        Folders
            .Select(folder => folder.Key.Split('-', 2))
            .Where(parts => parts.Length == 2)
            .OrderBy(parts => parts[1], StringComparer.Ordinal)
            .ToLookup(parts => parts[1], parts => parts[0]);

    /// <summary>Returns the text of each file by its path in the project.</summary>
    /// <param name="language">The project's language.</param>
    /// <param name="framework">One of that language's frameworks, or null.</param>
    /// <param name="packages">Where the project's manifest finds Coordination, in the manifest's syntax.</param>
    public static SortedDictionary<string, string> Files(string language, string? framework, string packages)
    {
        var files = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (path, resource) in Folders[language].Concat(Folders[$"{language}-{framework}"]))
        {
            using var reader = new StreamReader(Assembly.GetManifestResourceStream(resource)!);
            files[path] = reader
                .ReadToEnd()
                .Replace("{{release}}", Assembly.GetName().Version!.ToString(2), StringComparison.Ordinal)
                .Replace("{{packages}}", packages, StringComparison.Ordinal);
        }
        return files;
    }
}
