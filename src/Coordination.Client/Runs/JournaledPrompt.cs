using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Json;

namespace Coordination.Client;

/// <summary>Why the journal lacks a prompt, or some of it.</summary>
internal enum PromptGap
{
    None,

    /// <summary>The agent did not set <c>KeepPrompts</c>.</summary>
    OptionOff,

    /// <summary>The prompt, or some of its messages, exceeded the size limit.</summary>
    TooLarge,

    /// <summary>The journal has no record of the call, as after retention.</summary>
    Removed,

    /// <summary>The record is malformed, or refers to a prompt that no earlier record has.</summary>
    Damaged,
}

/// <summary>A message of a prompt, or a group of its options.</summary>
internal sealed class PromptPart(JsonElement json)
{
    private const string Omitted = "coordination:omitted";

    public JsonElement Json => json;

    public ReadOnlySpan<byte> Utf8 => JsonMarshal.GetRawUtf8Value(json);

    public UInt128 Hash { get; } = BinaryPrimitives.ReadUInt128BigEndian(SHA256.HashData(JsonMarshal.GetRawUtf8Value(json)));

    /// <summary>The size of the original, if this is the placeholder of a part that was too large.</summary>
    public long? OmittedBytes { get; } = json.At(Omitted).AsInteger();

    public PromptPart Placeholder() => new(JsonElement.Parse($$"""{"{{Omitted}}":{{Utf8.Length}}}"""));
}

/// <summary>What the journal has of one prompt.</summary>
/// <param name="Parts">The main options, the further options, and then the messages. Empty if nothing was kept.</param>
/// <param name="Gap">Why something is missing.</param>
internal sealed record JournaledPrompt(IReadOnlyList<PromptPart> Parts, PromptGap Gap)
{
    /// <summary>The number of parts before the first message.</summary>
    public const int OptionParts = 2;

    public bool IsEmpty => Parts.Count == 0;

    /// <summary>The members <c>model</c>, <c>instructions</c>, <c>temperature</c>, <c>seed</c>, <c>format</c> and <c>tools</c> (names).</summary>
    public JsonElement Options => IsEmpty ? default : Parts[0].Json;

    /// <summary>The members <c>further</c> (limits, tool schemas) and <c>conversation</c>. Earlier releases did not keep them.</summary>
    public JsonElement FurtherOptions => IsEmpty ? default : Parts[1].Json;

    /// <summary>In the JSON of Microsoft.Extensions.AI.</summary>
    public IEnumerable<PromptPart> Messages => Parts.Skip(OptionParts);

    public long Bytes => Parts.Sum(part => (long)part.Utf8.Length);

    /// <summary>Says why the prompt is missing or incomplete; null if it is whole.</summary>
    public string? Explanation =>
        Gap switch
        {
            PromptGap.None => null,
            PromptGap.OptionOff =>
                "The prompt was not kept. To keep prompts, set the agent's option KeepPrompts in C#, keep_prompts in Python, or keepPrompts in TypeScript.",
            PromptGap.TooLarge when IsEmpty => "The prompt was not kept, because it was too large.",
            PromptGap.TooLarge => "Part of the prompt was not kept, because a call may add at most 1 MB to the journal.",
            PromptGap.Removed => "The prompt is no longer in the journal. Retention removes the journals of old runs.",
            _ => "The stored prompt is damaged and cannot be read.",
        };

    public static JournaledPrompt Missing(PromptGap gap) => new([], gap);

    /// <summary>Returns one object with <c>messages</c> and the options, as the prompt's hash covers them; null if nothing was kept.</summary>
    /// <param name="withFurther">Whether to include <see cref="FurtherOptions"/>.</param>
    public JsonElement? ToJson(bool withFurther = true)
    {
        if (IsEmpty)
        {
            return null;
        }

        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer))
        {
            writer.WriteStartObject();
            writer.WriteStartArray("messages");
            foreach (var message in Messages)
            {
                writer.WriteRawValue(message.Utf8, skipInputValidation: true);
            }

            writer.WriteEndArray();
            foreach (var option in Parts.Take(withFurther ? OptionParts : 1).SelectMany(part => part.Json.EnumerateObject()))
            {
                option.WriteTo(writer);
            }

            writer.WriteEndObject();
        }

        return UntrustedJson.Parse(buffer.WrittenSpan.ToArray());
    }
}
