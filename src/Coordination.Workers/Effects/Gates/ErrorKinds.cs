using System.Text.RegularExpressions;

namespace Coordination.Workers;

/// <summary>Names a call's error for a backend's shared state. A detail may be an agent's text, so only the library's own phrases are taken from it.</summary>
internal static partial class ErrorKinds
{
    public static string Of(CallVerdict verdict) =>
        Known().Match(verdict.Detail ?? "") is { Success: true } found ? found.Value : verdict.Code;

    [GeneratedRegex(
        "HTTP [0-9]{3}|No answer in time|No (?:secure )?connection|The connection (?:broke|was refused)|The host's name is not known",
        RegexOptions.None,
        matchTimeoutMilliseconds: 1_000
    )]
    private static partial Regex Known();
}
