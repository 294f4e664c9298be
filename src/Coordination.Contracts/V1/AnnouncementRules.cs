using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Coordination.Contracts.V1;

/// <summary>Validates announcements.</summary>
internal static class AnnouncementRules
{
    public static void Check(AgentAnnounced message, Findings findings)
    {
        findings.Name("agentType", message.AgentType);
        findings.VisibleText("instance", message.Instance, Bounds.InstanceLength);
        findings.VisibleText("build", message.Build, Bounds.BuildLength);
        findings.Count("contracts", message.Contracts.Count, 0, Bounds.Contracts);
        for (var i = 0; i < message.Contracts.Count; i++)
        {
            findings.ContractId($"contracts[{i}]", message.Contracts[i]);
        }

        OptionalText("owner", message.Owner, Bounds.PartyLength, findings);
        OptionalText("contact", message.Contact, Bounds.PartyLength, findings);
        OptionalText("purpose", message.Purpose, Bounds.NoteLength, findings);
        OptionalText("libraryVersion", message.LibraryVersion, Bounds.BuildLength, findings);
        Tools("tools", message.Tools, findings);
        PlanRules.Calls("calls", message.Calls, findings);
        findings.Range("intervalMs", message.IntervalMs ?? 1, 1, Bounds.AnnounceIntervalMs);
        Schemas(message, findings);
        Deprecations(message.Deprecations ?? [], findings);
        McpServers(message.McpServers ?? [], findings);
    }

    private static bool IsDay(string day) =>
        DateTime.TryParseExact(day, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out var date)
        && date.Year is >= 2000 and < 3000;

    private static void Schemas(AgentAnnounced message, Findings findings)
    {
        foreach (var entry in message.Schemas ?? new Dictionary<string, ContractSchemas>(StringComparer.Ordinal))
        {
            var path = $"schemas.{entry.Key}";
            if (!message.Contracts.Contains(entry.Key, StringComparer.Ordinal))
            {
                findings.Fault(path, "must be listed in contracts");
            }

            Schema($"{path}.input", entry.Value.Input, findings);
            Schema($"{path}.output", entry.Value.Output, findings);
        }
    }

    private static void Schema(string path, JsonElement? schema, Findings findings)
    {
        if (schema is not { } value)
        {
            return;
        }

        if (value.ValueKind is not (JsonValueKind.Object or JsonValueKind.True or JsonValueKind.False))
        {
            findings.Fault(path, "must be a JSON Schema: an object, true or false");
        }
        else if (Encoding.UTF8.GetByteCount(value.GetRawText()) > Bounds.SchemaBytes)
        {
            findings.Fault(path, $"must have at most {Bounds.SchemaBytes} bytes");
        }
    }

    private static void Deprecations(IReadOnlyList<ContractDeprecation> deprecations, Findings findings)
    {
        findings.Count("deprecations", deprecations.Count, 0, Bounds.Contracts);
        var seen = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < deprecations.Count; i++)
        {
            Check($"deprecations[{i}].", deprecations[i], findings);
            if (!seen.Add(deprecations[i].Contract))
            {
                findings.Fault($"deprecations[{i}].contract", "is listed twice");
            }
        }
    }

    private static void Check(string prefix, ContractDeprecation deprecation, Findings findings)
    {
        findings.ContractId($"{prefix}contract", deprecation.Contract);
        if (deprecation.RetiresOn is { } day && !IsDay(day))
        {
            findings.Fault($"{prefix}retiresOn", "must be a date from 2000 to 2999, such as 2027-03-01");
        }

        if (deprecation.Successor is { } successor)
        {
            findings.ContractId($"{prefix}successor", successor);
            if (successor == deprecation.Contract)
            {
                findings.Fault($"{prefix}successor", "must differ from the deprecated contract");
            }
        }
    }

    private static void McpServers(IReadOnlyList<AnnouncedMcpServer> servers, Findings findings)
    {
        findings.Count("mcpServers", servers.Count, 0, Bounds.McpServers);
        for (var i = 0; i < servers.Count; i++)
        {
            if (servers[i].Name is not { Length: >= 1 and <= Bounds.McpServerNameLength } name || !WireFormat.IsName(name))
            {
                findings.Fault($"mcpServers[{i}].name", $"must be 1 to {Bounds.McpServerNameLength} characters from a-z, 0-9 and '-'");
            }

            OptionalText($"mcpServers[{i}].owner", servers[i].Owner, Bounds.PartyLength, findings);
            Tools($"mcpServers[{i}].tools", servers[i].Tools, findings);
        }
    }

    private static void Tools(string path, IReadOnlyDictionary<string, string>? tools, Findings findings)
    {
        if (tools is null)
        {
            return;
        }

        findings.Count(path, tools.Count, 0, Bounds.Members);
        foreach (var tool in tools)
        {
            findings.Text($"{path}.{tool.Key}", tool.Key, Bounds.MemberNameLength);
            findings.EffectClass($"{path}.{tool.Key}", tool.Value);
        }
    }

    private static void OptionalText(string path, string? text, int most, Findings findings)
    {
        if (text is not null)
        {
            findings.Text(path, text, most);
        }
    }
}
