#pragma warning disable IDE0005 // Host.Tests links this file, and lacks this global using.
using System.Text.Json;
#pragma warning restore IDE0005
using System.Text.Json.Nodes;
using Coordination.Client;

namespace Coordination.Api.Tests;

/// <summary>
/// Generates a schema with references of every spelling in every keyword. The description of each reference names that of its target, so a copy
/// can be checked without the code under test.
/// </summary>
internal sealed class RandomSchema
{
    private const string Base = "https://example.org/schemas/";
    private const string Data = """{"$ref":"#/$defs/data","$id":"data","discriminator":{"mapping":{"a":"#/a"}}}""";
    private const int Members = 6;

    private static readonly string[] Names = ["Plain", "a/b", "t~1", "two words", "Größe", "100%", "$ref", "default", "properties", "A[B]"];
    private static readonly string[] Single =
    [
        .. "items not if then else contains propertyNames additionalProperties unevaluatedItems unevaluatedProperties contentSchema".Split(
            ' '
        ),
    ];
    private static readonly string[] Lists = ["anyOf", "oneOf", "allOf", "prefixItems"];
    private static readonly string[] Maps = ["properties", "patternProperties", "dependentSchemas", "dependencies"];

    private readonly Random random;
    private readonly string container;
    private readonly JsonObject definitions = [];
    private int references;

    /// <param name="seed">Decides everything.</param>
    /// <param name="breaks">Whether some references lead to nothing, to another document or in a circle.</param>
    public RandomSchema(int seed, bool breaks = true)
    {
        random = new(seed);
        container = Any(["$defs", "definitions"]);
        var properties = new JsonObject { [Any(["$ref", "$id", "discriminator", "$defs"])] = new JsonObject { ["type"] = "string" } };
        for (var member = 0; member < Members; member++)
            properties[$"m{member}"] = Holder();
        var keyword = Any(["const", "default", "enum", "examples"]);
        properties["data"] = new JsonObject { [keyword] = JsonNode.Parse(keyword is "enum" or "examples" ? $"[{Data}]" : Data) };
        if (breaks)
        {
            var target = Any(["#/nowhere", "#nowhere", "other.json", "#/properties/broken", "#/type"]);
            properties["broken"] = new JsonObject { ["$ref"] = target };
            properties["example"] = new JsonObject { ["example"] = JsonNode.Parse(Data) };
        }
        Value = JsonSerializer.SerializeToElement(
            new JsonObject
            {
                ["$id"] = $"{Base}root.json",
                ["type"] = "object",
                ["properties"] = properties,
                [container] = definitions,
            }
        );
    }

    public JsonElement Value { get; }

    /// <summary>Checks a document that contains a copy of the schema: each reference is a pointer to the right target, and data is unchanged.</summary>
    public void ShouldBeIn(JsonNode copy)
    {
        var (document, found, hasData) = (JsonSerializer.SerializeToElement(copy), 0, false);
        var context = $"{Value}\nbecame\n{document}";
        Visit(document);
        (found, hasData).ShouldBe((references, true), context);

        void Visit(JsonElement value)
        {
            if (JsonElement.DeepEquals(value, JsonElement.Parse(Data)))
            {
                hasData = true;
                return;
            }
            (value.At("$dynamicRef").AsString() ?? value.At("$id").AsString()).ShouldBeNull(context);
            var target = value.At("$ref").AsString() is { } reference ? Follow(reference) : null;
            if (value.At("description").AsString() is ['>', .. var wanted])
            {
                target.ShouldBe(wanted, context);
                found++;
            }
            foreach (var entry in value.At("discriminator").At("mapping").AsMembers())
            {
                Follow(entry.Value.GetString()!).ShouldBe(entry.Name, context);
                found++;
            }
            foreach (var part in value.AsItems().Concat(value.AsMembers().Select(member => member.Value)))
                Visit(part);
        }

        string? Follow(string reference)
        {
            reference.ShouldMatch(@"^#(/[\w$%~.-]+)+$", context);
            var target = JsonPointer.Find(document, Uri.UnescapeDataString(reference[1..])).ShouldNotBeNull(context);
            (target.ValueKind, target.At("$ref").AsString()).ShouldBe((JsonValueKind.Object, null), context);
            return target.At("description").AsString();
        }
    }

    private JsonObject Holder() =>
        random.Next(5) switch
        {
            0 => Reference(),
            1 => new() { [Any(Single)] = Holder() },
            2 => new() { [Any(Lists)] = new JsonArray(Holder(), Reference()) },
            // openapi-typescript 7 cannot take a percent sign in a member's name, with or without a reference.
            3 => new() { [Any(Maps)] = new JsonObject { [Any(Names).TrimEnd('%')] = Holder() } },
            _ => Union(),
        };

    private JsonObject Union()
    {
        JsonObject[] cases = [Reference(), Reference()];
        var mapping = new JsonObject();
        foreach (var one in cases)
            mapping[$"{one["description"]}"[1..]] = $"{one["$ref"] ?? one["$dynamicRef"]}";
        references += cases.Length;
        return new()
        {
            ["oneOf"] = new JsonArray(cases),
            ["discriminator"] = new JsonObject { ["propertyName"] = "kind", ["mapping"] = mapping },
        };
    }

    /// <summary>Adds a definition, and returns a reference to it.</summary>
    private JsonObject Reference()
    {
        var id = $"t{references++}";
        var (name, target) = (Any(Names), Target(id));
        name = definitions.ContainsKey(name) ? name + id : name;
        definitions[name] = target;
        var token = JsonPointer.Append("", name)[1..];
        var spelling = random.Next(9);
        var (keyword, reference) = spelling switch
        {
            0 => ("$ref", $"#/{container}/{token}"),
            1 => ("$ref", $"#/{container}/{Uri.EscapeDataString(token)}"),
            2 => ("$ref", $"{Any([Base, ""])}root.json#/{container}/{Uri.EscapeDataString(token)}"),
            3 => ("$ref", $"#{target["$anchor"] = id}"),
            4 => ("$dynamicRef", $"#{target["$dynamicAnchor"] = id}"),
            5 => ("$ref", $"{target["$id"] = $"#{id}"}"),
            6 => ("$ref", $"{target["$id"] = $"urn:example:{id}"}"),
            _ => ("$ref", $"{Any([Base, ""])}{target["$id"] = $"{id}.json"}"),
        };
        if (spelling == 8)
        {
            // Below an $id, a pointer starts at that schema.
            var inner = $"t{references++}";
            target["$defs"] = new JsonObject { ["Plain"] = Target(inner) };
            target["properties"]!["inner"] = new JsonObject { ["description"] = $">{inner}", ["$ref"] = "#/$defs/Plain" };
        }
        return new() { ["description"] = $">{id}", [keyword] = reference };
    }

    private static JsonObject Target(string id) =>
        new()
        {
            ["description"] = id,
            ["type"] = "object",
            ["properties"] = new JsonObject { ["kind"] = new JsonObject { ["const"] = id } },
        };

    private string Any(string[] choices) => choices[random.Next(choices.Length)];
}
