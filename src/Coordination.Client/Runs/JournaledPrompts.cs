using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text.Json;

namespace Coordination.Client;

/// <summary>
/// Reads the prompts of one step from its journal records. Pure, and not thread-safe.
/// <para>
/// The arguments of a model call's intent list the prompt's parts in the member <c>promptParts</c>. An item is either a part that is new (an object),
/// or a range of an earlier prompt's parts (<c>[id, start, count]</c>). A prompt's id is a hash of its content, and only earlier records are searched, so
/// references cannot form a cycle. An empty list stands for a prompt that was too large. Earlier releases stored the whole prompt in <c>prompt</c>.
/// </para>
/// </summary>
internal sealed class JournaledPrompts
{
    public const string Member = "promptParts";

    // References let a small record describe a huge prompt, so the expanded size is limited.
    private const int MaxParts = 20_000;
    private const long MaxBytes = 32 * 1024 * 1024;
    private const int MaxPartsOfStep = 8_000_000;

    private static readonly PromptPart NoOptions = new(JsonElement.Parse("{}"));

    private readonly Dictionary<string, PromptPart[]> byId = new(StringComparer.Ordinal);
    private readonly Dictionary<string, JournaledPrompt> byKey = new(StringComparer.Ordinal);
    private int partsOfStep;
    private bool hasWholePrompts;

    /// <param name="records">The step's records, oldest first.</param>
    public static JournaledPrompts Of(IEnumerable<JournalRecord> records)
    {
        var prompts = new JournaledPrompts();
        foreach (var record in records)
        {
            prompts.Add(record);
        }

        return prompts;
    }

    /// <summary>Returns the prompt of the last try of the model call with this key.</summary>
    public JournaledPrompt Find(string key) => byKey.GetValueOrDefault(key) ?? JournaledPrompt.Missing(PromptGap.Removed);

    /// <summary>Reads the next record. Returns its prompt, or null if it is not the intent of a model call.</summary>
    public JournaledPrompt? Add(JournalRecord record) =>
        record is { Kind: JournalKind.Intent, Key: { } key, Tool: { } tool } && JournalKind.IsModelCall(tool)
            ? byKey[key] = Read(record.Args)
            : null;

    /// <summary>Whether a further prompt of this size could be read.</summary>
    public bool HasRoomFor(IReadOnlyList<PromptPart> parts) =>
        HasRoomFor(parts.Count) && parts.Sum(part => (long)part.Utf8.Length) <= MaxBytes;

    public static string IdOf(IReadOnlyList<PromptPart> parts)
    {
        const int Size = 16;
        var hashes = new byte[parts.Count * Size];
        for (var i = 0; i < parts.Count; i++)
        {
            BinaryPrimitives.WriteUInt128BigEndian(hashes.AsSpan(i * Size), parts[i].Hash);
        }

        return Convert.ToHexStringLower(SHA256.HashData(hashes), 0, Size);
    }

    /// <summary>Splits a prompt, an object with <c>messages</c> and options, into its parts.</summary>
    public static PromptPart[] PartsOf(JsonElement prompt) =>
        [
            OptionsOf(prompt, name => name is not ("messages" or "further" or "conversation")),
            OptionsOf(prompt, name => name is "further" or "conversation"),
            .. prompt.At("messages").AsItems().Select(message => new PromptPart(message)),
        ];

    private static PromptPart OptionsOf(JsonElement prompt, Func<string, bool> includes)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = AgentJson.Options.Encoder }))
        {
            writer.WriteStartObject();
            foreach (var member in prompt.EnumerateObject().Where(member => includes(member.Name)))
            {
                member.WriteTo(writer);
            }

            writer.WriteEndObject();
        }

        return UntrustedJson.Parse(buffer.WrittenSpan.ToArray()) is { } options ? new PromptPart(options) : NoOptions;
    }

    private bool HasRoomFor(long parts) => parts <= Math.Min(MaxParts, MaxPartsOfStep - partsOfStep);

    private JournaledPrompt Read(byte[]? arguments)
    {
        var args = arguments is null or [] ? NoOptions.Json : UntrustedJson.Parse(arguments);
        if (args is not { ValueKind: JsonValueKind.Object } json)
        {
            return JournaledPrompt.Missing(PromptGap.Damaged);
        }

        if (json.TryGetProperty(Member, out var items))
        {
            return items.ValueKind != JsonValueKind.Array ? JournaledPrompt.Missing(PromptGap.Damaged)
                : items.GetArrayLength() == 0 ? JournaledPrompt.Missing(PromptGap.TooLarge)
                : Keep(Expand(items));
        }

        var whole = json.At("prompt");
        if (whole.ValueKind == JsonValueKind.Undefined)
        {
            // Earlier releases left no mark when they dropped a prompt of more than 64 KB.
            return JournaledPrompt.Missing(hasWholePrompts ? PromptGap.TooLarge : PromptGap.OptionOff);
        }

        hasWholePrompts = true;
        var messages = whole.At("messages");
        return Keep(messages.ValueKind == JsonValueKind.Array && HasRoomFor(messages.GetArrayLength()) ? PartsOf(whole) : null);
    }

    private PromptPart[]? Expand(JsonElement items)
    {
        var parts = new List<PromptPart>();
        foreach (var item in items.EnumerateArray())
        {
            if (item.ValueKind == JsonValueKind.Object && HasRoomFor(parts.Count + 1))
            {
                parts.Add(new PromptPart(item));
            }
            else if (
                item.AsItems().Take(4).ToList() is [var id, var first, var length]
                && byId.TryGetValue(id.AsString() ?? "", out var earlier)
                && (first.AsInteger(), length.AsInteger()) is (>= 0 and var start, > 0 and var count)
                && count <= earlier.Length - start
                && HasRoomFor(parts.Count + count)
            )
            {
                parts.AddRange(earlier.AsSpan((int)start, (int)count));
            }
            else
            {
                return null;
            }
        }

        return [.. parts];
    }

    private JournaledPrompt Keep(PromptPart[]? parts)
    {
        if (parts is not [{ Json.ValueKind: JsonValueKind.Object }, { Json.ValueKind: JsonValueKind.Object }, ..] || !HasRoomFor(parts))
        {
            return JournaledPrompt.Missing(PromptGap.Damaged);
        }

        partsOfStep += parts.Length;
        byId.TryAdd(IdOf(parts), parts);
        return new JournaledPrompt(parts, parts.Any(part => part.OmittedBytes is not null) ? PromptGap.TooLarge : PromptGap.None);
    }
}
