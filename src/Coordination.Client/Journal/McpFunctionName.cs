using System.Security.Cryptography;
using System.Text;

namespace Coordination.Client;

/// <summary>The name under which a model sees an MCP tool. Providers allow 64 characters from <c>a-z A-Z 0-9 _ -</c>.</summary>
internal static class McpFunctionName
{
    private const int MaxLength = 64;
    private const int HashLength = 8;

    /// <summary>Returns <c>SERVER_TOOL</c>. A name that had to be changed or shortened ends with a hash of the original, which keeps it unique.</summary>
    public static string Of(string server, string tool)
    {
        var name = $"{server}_{tool}";
        var allowed = string.Concat(name.Select(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' ? c : '_'));
        if (allowed == name && name.Length <= MaxLength)
        {
            return name;
        }

        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)))[..HashLength];
        return $"{allowed[..Math.Min(allowed.Length, MaxLength - HashLength - 1)]}_{hash}";
    }

    /// <summary>Returns the function name for a tool's name in the journal. Only that of an MCP tool differs.</summary>
    public static string OfJournaled(string name) =>
        McpToolName.ServerOf(name) is { } server ? Of(server, name[(name.IndexOf('/', StringComparison.Ordinal) + 1)..]) : name;
}
