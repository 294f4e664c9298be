using System.Security;

namespace Coordination.Host.Projects;

/// <summary>The files in the folder <c>Templates</c>, which the assembly embeds.</summary>
internal static class ProjectTemplate
{
    /// <summary>Returns the text of each file by its path in the project.</summary>
    /// <param name="language">The template's folder.</param>
    /// <param name="packages">The path from the project to Coordination's packages.</param>
    public static SortedDictionary<string, string> Files(string language, string packages)
    {
        var (assembly, prefix) = (typeof(ProjectTemplate).Assembly, $"Templates/{language}/");
        var files = new SortedDictionary<string, string>(StringComparer.Ordinal);
        // npm takes any other relative path for a repository on GitHub.
        packages = packages.StartsWith("..", StringComparison.Ordinal) ? packages : Path.Combine(".", packages);
        foreach (var resource in assembly.GetManifestResourceNames())
        {
            var path = resource.Replace('\\', '/').Replace(".template", "", StringComparison.Ordinal);
            if (!path.StartsWith(prefix, StringComparison.Ordinal))
                continue;
            using var reader = new StreamReader(assembly.GetManifestResourceStream(resource)!);
            var quoted = Path.GetExtension(path) == ".config" ? SecurityElement.Escape(packages) : ShellWord.Of(packages);
            files[path[prefix.Length..]] = reader
                .ReadToEnd()
                .Replace("{{release}}", assembly.GetName().Version!.ToString(2), StringComparison.Ordinal)
                .Replace("{{packages}}", quoted, StringComparison.Ordinal);
        }
        return files;
    }
}
