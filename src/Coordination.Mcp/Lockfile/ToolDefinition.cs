using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Coordination.Mcp;

/// <summary>The part of a server's description of a tool that is pinned.</summary>
internal sealed class ToolDefinition
{
    private static readonly string[] PinnedMembers = ["name", "description", "inputSchema", "outputSchema", "annotations"];
    private static readonly string[] Hints = ["readOnlyHint", "idempotentHint", "destructiveHint", "openWorldHint"];

    private ToolDefinition(JsonElement json)
    {
        Json = json;
        Hash = "sha256:" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Canonical(json))));
    }

    public JsonElement Json { get; }

    /// <summary>Independent of white space and of the order of members.</summary>
    public string Hash { get; }

    public string Name => Json.At("name").GetString()!;

    public string Description => Json.At("description").AsString() ?? "";

    public JsonElement InputSchema => Json.At("inputSchema");

    public bool RequiresTask => Json.At("execution").ValueKind == JsonValueKind.Object;

    /// <summary>The class that the server's annotations suggest. They are hints, so a person has to confirm it.</summary>
    public EffectClass ProposedClass =>
        Hint("readOnlyHint") is true ? EffectClass.Pure
        : Hint("idempotentHint") is true ? EffectClass.Idempotent
        : EffectClass.Irreversible;

    /// <summary>Returns null unless the value has a name and an input schema.</summary>
    public static ToolDefinition? From(JsonElement tool)
    {
        if (tool.At("name").AsString() is not { Length: > 0 } || tool.At("inputSchema").ValueKind != JsonValueKind.Object)
        {
            return null;
        }

        var pinned = PinnedMembers
            .Where(name => tool.At(name).ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null))
            .ToDictionary(name => name, name => (object)tool.At(name), StringComparer.Ordinal);
        if (tool.At("execution").At("taskSupport").AsString() == "required")
        {
            pinned["execution"] = new { taskSupport = "required" };
        }

        try
        {
            var json = JsonSerializer.SerializeToUtf8Bytes(pinned, AgentJson.Options);
            return new ToolDefinition(JsonElement.Parse(json, new JsonDocumentOptions { AllowDuplicateProperties = false }));
        }
        catch (Exception error) when (error is JsonException or ArgumentException or InvalidOperationException)
        {
            // Too deep, or with a repeated member.
            return null;
        }
    }

    public bool HasParameter(string name) => InputSchema.At("properties").At(name).ValueKind != JsonValueKind.Undefined;

    /// <summary>Describes how the other definition differs from this one; empty if the hashes are equal.</summary>
    public IReadOnlyList<string> ChangesTo(ToolDefinition other)
    {
        if (Hash == other.Hash)
        {
            return [];
        }

        List<string> changes = [.. SchemaChanges.Between(InputSchema, other.InputSchema)];
        var (output, otherOutput) = (Json.At("outputSchema"), other.Json.At("outputSchema"));
        changes.AddRange(
            (output.ValueKind, otherOutput.ValueKind) switch
            {
                (JsonValueKind.Undefined, JsonValueKind.Undefined) => [],
                (JsonValueKind.Undefined, _) => ["an output schema was added"],
                (_, JsonValueKind.Undefined) => ["the output schema was removed"],
                _ => SchemaChanges.Between(output, otherOutput).Select(change => $"in the output, {change}"),
            }
        );
        changes.AddRange(
            Hints
                .Where(hint => Hint(hint) != other.Hint(hint))
                .Select(hint => $"{hint} changed from {InWords(Hint(hint))} to {InWords(other.Hint(hint))}")
        );
        if (Description != other.Description)
        {
            changes.Add("the description changed");
        }

        if (RequiresTask != other.RequiresTask)
        {
            changes.Add(RequiresTask ? "it no longer requires a task" : "it now requires a task");
        }

        return changes.Count > 0 ? changes : ["the text of its schemas or annotations changed"];
    }

    /// <summary>
    /// Keeps text exactly, unlike <see cref="CanonicalJson"/>, because lockfiles store this hash.
    /// </summary>
    private static string Canonical(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Object =>
                $"{{{string.Join(',', value.EnumerateObject().OrderBy(member => member.Name, StringComparer.Ordinal).Select(Canonical))}}}",
            JsonValueKind.Array => $"[{string.Join(',', value.EnumerateArray().Select(Canonical))}]",
            JsonValueKind.String => Quoted(value.GetString()!),
            _ => Encoding.UTF8.GetString(CanonicalJson.Of(value)),
        };

    private static string Canonical(JsonProperty member) => $"{Quoted(member.Name)}:{Canonical(member.Value)}";

    private static string Quoted(string text) =>
        '"' + text.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal) + '"';

    private bool? Hint(string name) =>
        Json.At("annotations").At(name) is { ValueKind: JsonValueKind.True or JsonValueKind.False } hint ? hint.GetBoolean() : null;

    private static string InWords(bool? hint) =>
        hint switch
        {
            true => "true",
            false => "false",
            null => "unset",
        };
}
