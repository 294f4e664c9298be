using System.ComponentModel;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

/// <summary>Identity of a plan: equal for the same plan whatever the order of members or the white space it was sent with.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class PlanHash
{
    /// <summary>SHA-256 over the plan's JSON with members in ordinal order and absent ones left out, as lower-case hexadecimal.</summary>
    public static string Of(RunPlan plan)
    {
        // Hosts of earlier releases drop this member, and must still compute the hash that the submitter does.
        plan = plan.InheritDeadline is null ? plan : plan with { InheritDeadline = null };
        plan = OmittedInput.RemovedFrom(plan);
        using var json = new ScratchJson();
        Write(json.Writer, JsonSerializer.SerializeToNode(plan, ContractJson.Options));
        return Convert.ToHexStringLower(SHA256.HashData(json.Flush()));
    }

    private static void Write(Utf8JsonWriter writer, JsonNode? node)
    {
        switch (node)
        {
            case JsonObject members:
                writer.WriteStartObject();
                foreach (var (name, value) in members.OrderBy(m => m.Key, StringComparer.Ordinal))
                {
                    writer.WritePropertyName(name);
                    Write(writer, value);
                }
                writer.WriteEndObject();
                break;
            case JsonArray items:
                writer.WriteStartArray();
                foreach (var item in items)
                    Write(writer, item);
                writer.WriteEndArray();
                break;
            case null:
                writer.WriteNullValue();
                break;
            default:
                node.WriteTo(writer);
                break;
        }
    }
}
