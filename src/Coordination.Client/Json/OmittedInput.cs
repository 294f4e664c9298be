using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>
/// Writes and applies <see cref="PlanStep.OmittedInput"/>: the values of the members that <see cref="ContractInput"/> leaves out. Without them, a worker
/// would read the defaults of its own build. Pure.
/// </summary>
internal static class OmittedInput
{
    /// <summary>A command has room for this much beside the largest input and answers.</summary>
    public const int MaxBytes = 12 * 1024;

    /// <summary>In a pointer, stands for every item of an array or value of a dictionary.</summary>
    public const string Every = "*";

    private static readonly JsonSerializerOptions AllMembers = new(AgentJson.WithNulls)
    {
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { MemberAccess.AddFields, WriteDefaults } },
    };

    /// <summary>Returns a value with the members that are not written while they have their default; null if its type cannot write them.</summary>
    public static JsonElement? WithAllMembers(object? value, Type type)
    {
        try
        {
            return JsonSerializer.SerializeToElement(value, type, AllMembers);
        }
        catch (Exception error) when (error is JsonException or NotSupportedException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Returns the members that <paramref name="sent"/> lacks, by their JSON pointers; null if it lacks none.</summary>
    public static JsonElement? Between(JsonElement sent, JsonElement full, Type type)
    {
        var search = new Search();
        search.Visit(sent, full, type, pointer: "", pattern: "");
        return search.Result();
    }

    public static List<JsonProperty> EntriesOf(JsonElement? omitted) =>
        omitted is { ValueKind: JsonValueKind.Object } members
            ? [.. members.EnumerateObject().Where(entry => entry.Name is ['/', ..])]
            : [];

    /// <summary>Adds the entries wherever their object exists and lacks the member.</summary>
    public static JsonElement Apply(JsonElement input, IReadOnlyList<JsonProperty> entries)
    {
        if (entries.Count == 0 || input.ValueKind != JsonValueKind.Object)
        {
            return input;
        }

        var root = JsonObject.Create(input)!;
        foreach (var entry in entries)
        {
            var tokens = JsonPointer.Tokens(entry.Name);
            foreach (var owner in tokens[..^1].Aggregate((IEnumerable<JsonNode?>)[root], Children).OfType<JsonObject>().ToList())
            {
                owner.TryAdd(tokens[^1], JsonSerializer.SerializeToNode(entry.Value));
            }
        }

        return JsonSerializer.SerializeToElement(root, AgentJson.Options);
    }

    /// <summary>Returns the plan as it identifies a request. Release 0.5 has recorded the hashes of plans without omitted values.</summary>
    public static RunPlan RemovedFrom(RunPlan plan) =>
        plan.Steps?.Any(step => step?.OmittedInput is not null) is true
            ? plan with
            {
                Steps = [.. plan.Steps.Select(step => step?.OmittedInput is null ? step! : step with { OmittedInput = null })],
            }
            : plan;

    private static IEnumerable<JsonNode?> Children(IEnumerable<JsonNode?> nodes, string token) =>
        nodes.SelectMany(node =>
            (node, token) switch
            {
                (JsonArray items, Every) => items,
                (JsonObject members, Every) => members.Select(member => member.Value),
                (JsonArray items, _) => JsonPointer.Index(token) is { } index && index < items.Count ? [items[index]] : [],
                (JsonObject members, _) => [members[token]],
                _ => [],
            }
        );

    private static void WriteDefaults(JsonTypeInfo contract)
    {
        foreach (var member in contract.Properties)
        {
            if (
                (member.AttributeProvider as MemberInfo)?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
                is JsonIgnoreCondition.WhenWritingNull
                    or JsonIgnoreCondition.WhenWritingDefault
            )
            {
                member.ShouldSerialize = (_, _) => true;
            }
        }
    }

    /// <summary>Collects the omitted members. The items of a collection usually omit the same value, and then share one entry.</summary>
    private sealed class Search
    {
        private readonly Dictionary<string, int> objects = new(StringComparer.Ordinal);
        private readonly Dictionary<(string Pattern, string Name), Member> members = [];

        public void Visit(JsonElement sent, JsonElement full, Type type, string pointer, string pattern)
        {
            if (sent.ValueKind != full.ValueKind || full.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array))
            {
                return;
            }

            var contract = MemberAccess.ContractOf(type);
            if (full.ValueKind == JsonValueKind.Object)
            {
                VisitObject(sent, full, contract, pointer, pattern);
                return;
            }

            foreach (var (index, (brief, item)) in sent.EnumerateArray().Zip(full.EnumerateArray()).Index())
            {
                Visit(brief, item, contract.ElementType ?? typeof(object), $"{pointer}/{index}", $"{pattern}/{Every}");
            }
        }

        public JsonElement? Result()
        {
            var entries = new Dictionary<string, JsonElement>(StringComparer.Ordinal);
            foreach (var ((pattern, name), member) in members.Where(one => one.Value.Omitted.Count > 0))
            {
                // The items of a polymorphic collection may have other members, or other defaults.
                var first = member.Omitted[0].Value;
                var isShared =
                    member.Owners == objects[pattern] && member.Omitted.TrueForAll(one => JsonElement.DeepEquals(one.Value, first));
                foreach (var (owner, value) in isShared ? [(pattern, first)] : member.Omitted)
                {
                    entries[JsonPointer.Append(owner, name)] = value;
                }
            }

            return entries.Count == 0 ? null : JsonSerializer.SerializeToElement(entries, AgentJson.Options);
        }

        private void VisitObject(JsonElement sent, JsonElement full, JsonTypeInfo contract, string pointer, string pattern)
        {
            objects[pattern] = objects.GetValueOrDefault(pattern) + 1;
            var written = sent.EnumerateObject().DistinctBy(one => one.Name).ToDictionary(one => one.Name, one => one.Value);
            var isDictionary = contract.Kind == JsonTypeInfoKind.Dictionary;
            foreach (var property in full.EnumerateObject())
            {
                var name = property.Name;
                var member = isDictionary ? null : members.GetValueOrDefault((pattern, name)) ?? (members[(pattern, name)] = new Member());
                member?.Owners += 1;
                if (!written.TryGetValue(name, out var value))
                {
                    member?.Omitted.Add((pointer, property.Value));
                }
                else if (value.ValueKind is JsonValueKind.Object or JsonValueKind.Array)
                {
                    Visit(
                        value,
                        property.Value,
                        contract.ElementType ?? MemberAccess.TypeOf(contract, name) ?? typeof(object),
                        JsonPointer.Append(pointer, name),
                        JsonPointer.Append(pattern, isDictionary ? Every : name)
                    );
                }
            }
        }

        private sealed class Member
        {
            public int Owners { get; set; }

            public List<(string Owner, JsonElement Value)> Omitted { get; } = [];
        }
    }
}
