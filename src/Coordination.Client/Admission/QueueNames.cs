using System.Text.RegularExpressions;

namespace Coordination.Client;

/// <summary>
/// Writes and checks the names of the scopes that can queue runs. A plan's name and a fairness key are arbitrary text, so the characters that have a meaning
/// in a name are percent-encoded. Different runs then never share a name, and no key looks like a pattern. Pure.
/// </summary>
internal static partial class QueueNames
{
    private const int MaxLength = 1_300;

    /// <summary>The order in which a run takes its places. A customer's backlog then waits in its own queue, and holds no place that others need.</summary>
    public static IReadOnlyList<AdmissionScope> Scopes { get; } = [AdmissionScope.Key, AdmissionScope.Tenant, AdmissionScope.Workflow];

    public static string Of(AdmissionScope scope, string workflow, string tenant, string? key) =>
        scope switch
        {
            AdmissionScope.Key => $"{EncodeWorkflow(workflow)}/{tenant}/{EncodeKey(key ?? "")}",
            AdmissionScope.Tenant => tenant,
            _ => EncodeWorkflow(workflow),
        };

    /// <summary>Returns why no run can match an operator's name or pattern, or null.</summary>
    public static string? Fault(AdmissionScope scope, string name)
    {
        var isPattern = name.EndsWith('*');
        var text = isPattern ? name[..^1] : name;
        var parts = scope == AdmissionScope.Key ? text.Split('/', 3) : [text];
        var (workflow, tenant, key) = scope switch
        {
            AdmissionScope.Key => (parts[0], parts.ElementAtOrDefault(1), parts.ElementAtOrDefault(2)),
            AdmissionScope.Tenant => (null, text, null),
            _ => (text, null, null),
        };
        if (name.Length is 0 or > MaxLength)
        {
            return "The name must be 1 to 1,300 characters.";
        }

        if (scope == AdmissionScope.Key && (isPattern ? parts.SkipLast(1).Contains("") : key is null || workflow is "" || tenant is ""))
        {
            return "The name of a key limit is WORKFLOW/TENANT/KEY, or its beginning followed by *.";
        }

        if (!IsEncoded(workflow, EncodeWorkflow) || !IsEncoded(key, EncodeKey))
        {
            return "Only the last character of the name may be *. Write a literal * as %2A, % as %25, "
                + "a / in the workflow as %2F, and a control character likewise. Encode nothing else.";
        }

        if (key is not null && Uri.UnescapeDataString(key).Length > Contracts.Bounds.FairnessKeyLength)
        {
            return "A fairness key has at most 100 characters. An entry replaces a longer value by its SHA-256 in hex, so name that.";
        }

        return tenant is null || TenantPrefix().IsMatch(tenant)
            ? null
            : "A tenant's name has up to 64 characters from a-z, 0-9 and '-', and only the last character of the name may be *.";
    }

    private static bool IsEncoded(string? part, Func<string, string> encode) =>
        part is null || encode(Uri.UnescapeDataString(part)) == part;

    private static string EncodeWorkflow(string name) => EncodeKey(name).Replace("/", "%2F", StringComparison.Ordinal);

    private static string EncodeKey(string key) => Special().Replace(key, match => Uri.EscapeDataString(match.Value));

    [GeneratedRegex(@"[%*\p{Cc}]", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Special();

    [GeneratedRegex(@"^[a-z0-9-]{0,64}\z", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex TenantPrefix();
}
