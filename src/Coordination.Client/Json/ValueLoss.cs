using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Client;

/// <summary>How a loss shows. Some places have always refused some kinds, and only warn of the others.</summary>
internal enum LossKind
{
    /// <summary>The copy has another JSON than the original.</summary>
    Changed,

    /// <summary>The JSON lacks a member.</summary>
    Omitted,

    /// <summary>A collection no longer ignores case.</summary>
    CaseSensitive,

    /// <summary>The type cannot read its own JSON.</summary>
    Unreadable,

    /// <summary>The copy has the same JSON, but another type, comparer or private state.</summary>
    Unequal,

    /// <summary>Only <see cref="HiddenState"/> or <see cref="UnrecordedArguments"/> shows the loss. Releases up to 0.6 accepted it.</summary>
    Hidden,
}

/// <summary>
/// A member that does not come back equal from JSON. This is the check for every value that is stored or sent: unless the value is
/// <see cref="PlainValues">plain</see>, it reads a copy back, and compares first the JSON of the two and then the objects. Pure.
/// </summary>
/// <param name="Kind">How the loss shows.</param>
/// <param name="Pointer">The member, as a JSON pointer.</param>
/// <param name="Root">The type of the whole value.</param>
internal sealed record ValueLoss(LossKind Kind, string Pointer, Type Root)
{
    public const string Remedy =
        "Make the member public and settable, declare its exact type or list that with [JsonDerivedType], use the default comparer, or register a converter "
        + "with CoordinationJson.AddConverters. Replace a library's object by its id or a record of your own. If the member may be lost, give it both [JsonIgnore] and [field: NonSerialized].";

    /// <summary>The pointer without the keys of dictionaries. They are content, which a log or a failure must not repeat.</summary>
    public string Member
    {
        get
        {
            var (member, type) = ("", (Type?)Root);
            foreach (var token in JsonPointer.Tokens(Pointer))
            {
                var contract = type is null ? null : MemberAccess.ContractOf(type);
                member = JsonPointer.Append(member, contract?.KeyType is null || token == CopyComparison.Comparer ? token : "*");
                type = contract is null ? null : contract.ElementType ?? MemberAccess.TypeOf(contract, token);
            }

            return member;
        }
    }

    /// <summary>Names the member in a sentence about the value.</summary>
    public string Phrase => Pointer.Length == 0 ? "it" : $"its member {Member}";

    public CheckProblem Describe(string subject) =>
        new($"{subject} would not come back equal: JSON does not restore {Phrase}. {Remedy}", Kind);

    /// <summary>Returns the losses of a value, the most telling one first.</summary>
    /// <param name="value">The value.</param>
    /// <param name="type">Its declared type. For <see cref="object"/>, see <see cref="UntypedValue"/>.</param>
    /// <param name="json">What <see cref="WholeJson"/> has written for it.</param>
    public static IReadOnlyList<ValueLoss> Of(object? value, Type type, JsonElement json) =>
        Of(value, type, JsonMarshal.GetRawUtf8Value(json), AgentJson.Tolerant, isUntyped: type == typeof(object));

    /// <summary>The same for a reader with other options. Without <paramref name="isUntyped"/>, it reads an <see cref="object"/> as such.</summary>
    public static IReadOnlyList<ValueLoss> Of(
        object? value,
        Type type,
        ReadOnlySpan<byte> json,
        JsonSerializerOptions reading,
        bool isUntyped
    )
    {
        // The serializer writes half of a surrogate pair as U+FFFD.
        var hasReplacement = json.IndexOf("\\uFFFD"u8) >= 0 || json.IndexOf("\uFFFD"u8) >= 0;
        if (value is null or JsonElement or JsonNode || (!hasReplacement && Try(() => PlainValues.Includes(value, type, isUntyped))))
        {
            return [];
        }

        if (isUntyped)
        {
            return Try(() => UntypedValue.LossesOf(value, type, "", reading).ToList()) ?? [];
        }

        var bytes = json.ToArray();
        var found = Between(
            value,
            type,
            () =>
                AgentJson.ReadAs(
                    JsonElement.Parse(bytes) is var stored && SetOrder.HasRandom(stored, value, type) ? Write(value) : stored,
                    type,
                    reading
                ),
            Write
        );
        // An omitted member is no loss if the type computes it again.
        return found switch
        {
            null => [],
            { Kind: LossKind.Hidden } => [found],
            _ => [.. (Try(() => Omitted(value, type)) ?? []).Append(found).OrderBy(loss => loss.Kind)],
        };

        JsonElement Write(object? one) => WholeJson.Unsorted(one, type, AgentJson.WithNulls);
    }

    /// <summary>Returns the first loss in a copy that another serializer makes.</summary>
    public static ValueLoss? Between(object original, Func<object> copy) =>
        Between(original, original.GetType(), copy, WholeJson.Identifying);

    /// <summary>Whether the type still has the member, and still reads another value for it than the JSON has.</summary>
    public bool Persists(JsonElement recorded, object? restored) =>
        JsonPointer.Find(recorded, Pointer) is { } before
        && JsonPointer.Find(WholeJson.Unsorted(restored, Root, AgentJson.WithNulls), Pointer) is { } now
        && !JsonElement.DeepEquals(before, now);

    /// <summary>The same for a serializer that also writes other JSON.</summary>
    public static ValueLoss? Between(object original, Type type, Func<object?> read, Func<object?, JsonElement> write)
    {
        object? copy;
        try
        {
            copy = read();
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return new(LossKind.Unreadable, FaultyMember.Unreadable(original, type), type);
        }

        var changed = Try(() =>
        {
            var written = write(original);
            return FirstStable(Differences(written, write(copy), ""), () => Differences(written, write(original), ""));
        });
        var pointer =
            changed
            ?? Try(() =>
                FirstStable(CopyComparison.Differences(original, copy, type), () => CopyComparison.Differences(original, original, type))
            );
        return pointer is not null ? new(changed is null ? LossKind.Unequal : LossKind.Changed, pointer, type)
            : Try(() => HiddenState.Difference(original, copy)) is { } hidden ? new(LossKind.Hidden, hidden, type)
            : null;
    }

    /// <summary>A member that is computed from the clock differs between any two reads, so it is no loss.</summary>
    private static string? FirstStable(IEnumerable<string> differences, Func<IEnumerable<string>> changing) =>
        differences.ToList() is { Count: > 0 } all ? all.Except(changing(), StringComparer.Ordinal).FirstOrDefault() : null;

    private static List<ValueLoss> Omitted(object value, Type type) =>
        [
            .. OmittedMembers
                .Of(value, type, withUnreadable: true)
                .Where(member => !member.IsReadable)
                .Select(member => new ValueLoss(
                    member.Value is null ? LossKind.CaseSensitive : LossKind.Omitted,
                    $"/{string.Join('/', [.. member.Owner, member.Name])}",
                    type
                )),
        ];

    /// <summary>The check runs the value's own code once more. If that throws, nothing is known against the value.</summary>
    public static T? Try<T>(Func<T> check)
    {
        try
        {
            return check();
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return default;
        }
    }

    /// <summary>Returns the JSON pointers of the values in <paramref name="before"/> that <paramref name="after"/> lacks or has changed.</summary>
    public static IEnumerable<string> Differences(JsonElement before, JsonElement after, string pointer) =>
        (before.ValueKind, after.ValueKind) switch
        {
            _ when JsonElement.DeepEquals(before, after) => [],
            (JsonValueKind.Object, JsonValueKind.Object) => before
                .EnumerateObject()
                .SelectMany(member =>
                    after.TryGetProperty(member.Name, out var other)
                        ? Differences(member.Value, other, JsonPointer.Append(pointer, member.Name))
                        : [JsonPointer.Append(pointer, member.Name)]
                ),
            (JsonValueKind.Array, JsonValueKind.Array) when before.GetArrayLength() == after.GetArrayLength() => before
                .EnumerateArray()
                .Zip(after.EnumerateArray())
                .SelectMany((pair, index) => Differences(pair.First, pair.Second, $"{pointer}/{index}")),
            _ => [pointer],
        };
}
