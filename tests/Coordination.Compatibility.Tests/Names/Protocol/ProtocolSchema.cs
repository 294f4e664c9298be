using System.Text.Json.Nodes;
using Coordination.Testing;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>Compares a transcript with the manual's JSON Schema of the newest version of the protocol.</summary>
internal static class ProtocolSchema
{
    private static readonly JsonNode Definitions = JsonNode.Parse(
        File.ReadAllText(Path.Combine(ManualBlock.Root, "docs/reference/gateway-protocol.json"))
    )!["$defs"]!;

    private static readonly (string Definition, string Sender, string Tag)[] Senders =
    [
        ("fromProgram", "program", "type"),
        ("fromGateway", "gateway", "type"),
        ("request", "program request", "op"),
    ];

    /// <summary>Returns the messages, requests and members of the schema that the transcript lacks.</summary>
    public static IEnumerable<string> Unused(Transcript transcript)
    {
        var names = transcript.Items.Select(item => item.Name).ToList();
        foreach (var (definition, sender, tag) in Senders)
        {
            foreach (var shape in Definitions[definition]!["anyOf"]!.AsArray().OfType<JsonNode>())
            {
                var values = shape["properties"]![tag]!;
                var kinds = (values["enum"]?.AsArray().AsEnumerable() ?? [values["const"]]).Select(kind => $"{sender} {kind}").ToList();
                var own = names.Where(name => Begins(name, "program option") || kinds.Any(kind => Begins(name, kind))).ToList();
                foreach (var kind in kinds.Where(kind => !own.Any(name => Begins(name, kind))))
                    yield return kind;
                // Requests share their nested objects, such as a tool, and the name of their agent, so one use of such a member is enough.
                foreach (var member in Members(shape).Select(member => member[1..]).Where(member => member is not ("type" or "op")))
                {
                    var uses = member is "agent" || member.Contains('.', StringComparison.Ordinal) ? names : own;
                    if (!uses.Any(name => name.Replace(' ', '.').EndsWith($".{member}", StringComparison.Ordinal)))
                        yield return $"{kinds[0]}.{member}";
                }
            }
        }
    }

    private static bool Begins(string name, string kind) => $"{name.Replace('.', ' ')} ".StartsWith($"{kind} ", StringComparison.Ordinal);

    /// <summary>A voter has the members of an agent, and a batch's requests are listed by themselves.</summary>
    private static IEnumerable<string> Members(JsonNode shape) =>
        (string?)shape["$ref"] is { } reference ? Members(Definitions[reference.Split('/')[^1]]!)
        : shape["items"] is { } items ? Members(items).Select(member => $"[]{member}")
        : (shape["properties"]?.AsObject() ?? []).SelectMany(member =>
            (member.Key == "voters" ? [] : Members(member.Value!)).Prepend("").Select(inner => $".{member.Key}{inner}")
        );
}
