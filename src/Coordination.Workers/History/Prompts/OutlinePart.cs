using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Coordination.Workers;

/// <summary>The history stores these letters.</summary>
internal enum PartRole
{
    Options = 'o',
    Instructions = 'i',
    ToolDescriptions = 'd',
    System = 's',
    User = 'u',
    Assistant = 'a',
    Tool = 't',
    Other = 'x',
}

/// <summary>A message of a prompt, or a group of its options, with its dates, times and ids masked. Pure.</summary>
/// <param name="Role">What it is.</param>
/// <param name="Hash">Stands for the masked JSON.</param>
/// <param name="Values">What was masked, in order.</param>
internal sealed record OutlinePart(PartRole Role, string Hash, IReadOnlyList<ChangingValue> Values)
{
    /// <summary>A part with more values is data, and must not change at all.</summary>
    private const int MaxValues = 1_000;

    /// <summary>What the history keeps of it.</summary>
    public StoredPart Stored { get; } = StoredPart.Of(Role, Hash, Values);

    /// <summary>The JSON of a system message or of the instructions; undefined for any other part.</summary>
    public JsonElement Instruction { get; private init; }

    /// <summary>The numbers, addresses and names in <see cref="Instruction"/>.</summary>
    public string Particulars => field ??= string.Join(' ', JournalValues.TextsIn(Instruction).SelectMany(ChangingValues.ParticularsIn));

    /// <summary>Reads a message of Microsoft.Extensions.AI, or one of a provider's formats.</summary>
    public static OutlinePart OfMessage(JsonElement message) =>
        Of(
            (message.At("role").AsString() ?? message.At("type").AsString()) switch
            {
                "system" or "developer" => PartRole.System,
                "user" => PartRole.User,
                "assistant" or "function_call" or "reasoning" => PartRole.Assistant,
                "tool" or "function_call_output" => PartRole.Tool,
                _ => PartRole.Other,
            },
            message
        );

    public static OutlinePart Of(PartRole role, JsonElement json)
    {
        List<ChangingValue> values = [];
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        // An option that looks like an id names a stored conversation or a model.
        Append(hash, json, role == PartRole.Options ? null : values);
        if (values.Count > MaxValues)
        {
            values.Clear();
            Append(hash, json, found: null);
        }

        var digest = Convert.ToBase64String(hash.GetHashAndReset(), 0, 18);
        return new(role, digest, values) { Instruction = StoredPart.IsInstruction(role) ? json.Clone() : default };
    }

    /// <summary>Hashes JSON with its members sorted by name, so that two prompts list their masked values in the same order.</summary>
    private static void Append(IncrementalHash hash, JsonElement json, List<ChangingValue>? found)
    {
        var text = json.ValueKind switch
        {
            JsonValueKind.Object or JsonValueKind.Array or JsonValueKind.Undefined => "",
            JsonValueKind.String => found is null ? json.GetString()! : ChangingValues.Mask(json.GetString()!, found),
            _ => json.GetRawText(),
        };
        hash.AppendData(Encoding.UTF8.GetBytes($"{(int)json.ValueKind}:{text.Length}:{text}"));
        foreach (var member in json.AsMembers().OrderBy(member => member.Name, StringComparer.Ordinal))
        {
            hash.AppendData(Encoding.UTF8.GetBytes($"{member.Name.Length}:{member.Name}"));
            Append(hash, member.Value, found);
        }

        foreach (var item in json.AsItems())
        {
            Append(hash, item, found);
        }

        hash.AppendData(";"u8);
    }
}

/// <summary>An <see cref="OutlinePart"/> in the history: its role, the start of its hash, and for each value the digests of its key and its text. Pure.</summary>
internal readonly record struct StoredPart(string Text)
{
    private const int HeadLength = 9;
    private const int DigestLength = 6;

    public PartRole Role => (PartRole)Text[0];

    /// <summary>Equal for parts that differ only in their values.</summary>
    public string Head => Text[..HeadLength];

    public IEnumerable<(string Key, string Spelling)> Values =>
        Text[HeadLength..].Chunk(2 * DigestLength).Select(value => (new string(value[..DigestLength]), new string(value[DigestLength..])));

    public static bool IsInstruction(PartRole role) => role is PartRole.Instructions or PartRole.ToolDescriptions or PartRole.System;

    public static StoredPart Of(PartRole role, string hash, IEnumerable<ChangingValue> values) =>
        new($"{(char)role}{hash[..(HeadLength - 1)]}{string.Concat(values.Select(value => DigestOf(value.Key) + DigestOf(value.Text)))}");

    public static string DigestOf(string text) =>
        Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 6)[..DigestLength];
}
