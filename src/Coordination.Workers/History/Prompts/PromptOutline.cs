using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Workers;

/// <summary>A prompt's options, instructions, tool descriptions and messages, in this order. Pure.</summary>
internal sealed class PromptOutline(OutlinePart[] parts)
{
    /// <summary>The number of parts before the first message.</summary>
    public const int OptionParts = 3;

    public IReadOnlyList<OutlinePart> Parts => parts;

    /// <inheritdoc cref="StoredOutline.Masked"/>
    public string Masked { get; } = HashOf(parts);

    /// <inheritdoc cref="StoredOutline.WithoutInstructions"/>
    public string WithoutInstructions { get; } = HashOf(parts.Where(part => !StoredPart.IsInstruction(part.Role)));

    /// <inheritdoc cref="StoredOutline.Particulars"/>
    public string? Particulars =>
        parts.Where(part => StoredPart.IsInstruction(part.Role)).Select(part => part.Particulars).Where(found => found != "").ToList()
            is [_, ..] all
            ? Digest.Of(string.Join(' ', all))
            : null;

    /// <param name="frame">The prompt without its messages, in the form of <see cref="PromptHash"/> or of a provider. It is taken apart.</param>
    /// <param name="messages">The messages.</param>
    public static PromptOutline Of(JsonObject frame, IEnumerable<OutlinePart> messages)
    {
        JsonArray instructions = [Take(frame, "instructions"), Take(frame, "system")];
        var tools = ((frame["further"] as JsonObject ?? frame)["tools"] as JsonArray ?? []).OfType<JsonObject>();
        JsonArray descriptions = [.. tools.Select(tool => Take(tool["function"] as JsonObject ?? tool, "description"))];
        return new([
            Part(PartRole.Options, frame),
            Part(PartRole.Instructions, instructions),
            Part(PartRole.ToolDescriptions, descriptions),
            .. messages,
        ]);

        static JsonNode? Take(JsonObject owner, string name) =>
            owner.TryGetPropertyValue(name, out var value) && owner.Remove(name) ? value : null;

        static OutlinePart Part(PartRole role, JsonNode json) => OutlinePart.Of(role, JsonSerializer.SerializeToElement(json));
    }

    private static string HashOf(IEnumerable<OutlinePart> parts) => Digest.Of(string.Concat(parts.Select(part => part.Hash)));
}

/// <summary>A <see cref="PromptOutline"/> in the history. It lists only the parts that an earlier prompt lacks. The journal stores it as JSON, so its names must not change.</summary>
/// <param name="Masked">Stands for the prompt with its dates, times and ids masked.</param>
/// <param name="WithoutInstructions">The same, without system messages, instructions and tool descriptions.</param>
/// <param name="Parts">The texts of the <see cref="StoredPart"/>s before and after the shared ones.</param>
internal sealed record StoredOutline(string Masked, string WithoutInstructions, string[] Parts)
{
    /// <summary>Stands for the numbers, addresses and names in the instructions; null if they have none.</summary>
    public string? Particulars { get; init; }

    /// <summary>The earlier request whose parts from <see cref="From"/> up to <see cref="To"/> this prompt has at the same positions.</summary>
    public int Base { get; init; }
    public int From { get; init; }
    public int To { get; init; }
}
