using System.Reflection;
using System.Security;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Coordination.Host.Projects;

/// <summary>Where a new project gets Coordination. Its manifest names the place, so that no shell has to quote a path or expand a pattern.</summary>
internal static class PackageSource
{
    private static readonly Assembly Assembly = typeof(PackageSource).Assembly;

    /// <summary>Returns the folder itself for NuGet. For an SDK, returns the folder's newest file of this release, or else the missing file of this version.</summary>
    public static string Find(string language, string folder)
    {
        var own = Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];
        return language switch
        {
            "python" => Newest(folder, "coordination_agents-", "-py3-none-any.whl", own),
            // npm's version has a shallow clone's fourth number as a prerelease.
            "typescript" => Newest(
                folder,
                "coordination-agents-",
                ".tgz",
                Version.TryParse(own, out var four) && four.Revision >= 0 ? $"{four.ToString(3)}-{four.Revision}" : own
            ),
            _ => folder,
        };
    }

    /// <summary>Writes a result of <see cref="Find"/> for the manifest of a project in the given folder.</summary>
    public static string InManifest(string language, string package, string project)
    {
        var relative = Path.GetRelativePath(project, package);
        var path = (relative.StartsWith("..", StringComparison.Ordinal) ? relative : Path.Combine(".", relative)).Replace(
            Path.DirectorySeparatorChar,
            '/'
        );
        return language switch
        {
            // In a plain path, pip looks for options, comments and markers, and its older versions decode it with the system's code page.
            "python" => path.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' or '/') ? path : FileUrl(package),
            "typescript" => JsonEncodedText.Encode($"file:{path}", JavaScriptEncoder.UnsafeRelaxedJsonEscaping).Value,
            _ => SecurityElement.Escape(path),
        };
    }

    private static string Newest(string folder, string prefix, string suffix, string ownVersion)
    {
        var pattern = $"{prefix}{Assembly.GetName().Version!.ToString(2)}.*{suffix}";
        var files = Directory.Exists(folder) ? Directory.GetFiles(folder, pattern, new EnumerationOptions()) : [];
        return files.MaxBy(file =>
                Version.TryParse(Path.GetFileName(file)[prefix.Length..^suffix.Length].Replace('-', '.'), out var version) ? version : null
            ) ?? Path.Combine(folder, prefix + ownVersion + suffix);
    }

    private static string FileUrl(string file)
    {
        var escaped = string.Join('/', file.Split(Path.DirectorySeparatorChar).Select(Uri.EscapeDataString))
            .Replace("%3A", ":", StringComparison.Ordinal);
        // A path on Windows begins with a drive, or with the two slashes before a server.
        return escaped switch
        {
            ['/', '/', ..] => $"file:{escaped}",
            ['/', ..] => $"file://{escaped}",
            _ => $"file:///{escaped}",
        };
    }
}
