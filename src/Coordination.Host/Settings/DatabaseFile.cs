namespace Coordination.Host.Settings;

/// <summary>Recognizes a SQLite file in the database setting.</summary>
internal static class DatabaseFile
{
    /// <summary>The file of <c>dev</c>, below the current folder.</summary>
    public const string OfDev = ".coordination/dev.db";

    private static readonly string[] Prefixes = ["Data Source=", "sqlite://"];

    /// <summary>Returns the file's full path, or null if the setting names no file. Messages show the path, so text that may hold a password is no path.</summary>
    public static string? PathOf(string? setting)
    {
        if (string.IsNullOrWhiteSpace(setting) || setting.Contains('\0', StringComparison.Ordinal))
            return null;
        if (Array.Find(Prefixes, prefix => setting.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)) is { } given)
            return FirstValue(setting[given.Length..].Trim()) is { Length: > 0 } path ? Path.GetFullPath(path) : null;
        return Path.Exists(setting) || LooksLikePath(setting) ? Path.GetFullPath(setting) : null;
    }

    /// <summary>Returns a connection string's value up to the next setting. A quoted value may contain semicolons.</summary>
    private static string FirstValue(string text) =>
        text is ['"' or '\'', ..] && text.IndexOf(text[0], 1) is > 0 and var end ? text[1..end] : text.Split(';')[0].Trim();

    private static bool LooksLikePath(string text) =>
        text.AsSpan().IndexOfAny('=', '@') < 0
        && !text.Contains("://", StringComparison.Ordinal)
        && (text.AsSpan().IndexOfAny('/', '\\') >= 0 || Path.GetExtension(text) is ".db" or ".sqlite" or ".sqlite3");
}
