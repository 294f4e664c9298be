using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Coordination.Workers;

/// <summary>A .NET exception as the journal stores it. Its copy is made without running a constructor.</summary>
/// <param name="DotNetType">Its class and assembly.</param>
/// <param name="Message">Its message.</param>
/// <param name="Data">Its <see cref="ExceptionField.IsSimple">simple</see> properties, which release 0.6 reads too.</param>
internal sealed record DotNetException(string? DotNetType, string Message, Dictionary<string, JsonElement> Data)
{
    private const int MaxMessage = 2_000;
    private const int MaxDepth = 6;
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    /// <summary>Its other fields that hold plain data.</summary>
    public Dictionary<string, JsonElement> Fields { get; init; } = new(StringComparer.Ordinal);

    /// <summary>The scalar entries of <see cref="Exception.Data"/>.</summary>
    public Dictionary<string, TypedScalar> Entries { get; init; } = new(StringComparer.Ordinal);

    /// <summary>Its inner exception, or all those of an <see cref="AggregateException"/>.</summary>
    public List<DotNetException> Inner { get; init; } = [];

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int HResult { get; init; }

    /// <summary>Leaves out the parts that do not fit into so many bytes.</summary>
    public static DotNetException Of(Exception error, int room) => Of(error, ref room, depth: 0);

    /// <summary>Returns null if this program lacks the class, or the class has changed.</summary>
    public Exception? Restore()
    {
        try
        {
            return
                DotNetType is not null && Type.GetType(DotNetType) is { IsAbstract: false } type && type.IsAssignableTo(typeof(Exception))
                ? Fill((Exception)RuntimeHelpers.GetUninitializedObject(type))
                : null;
        }
        catch (Exception unreadable) when (unreadable is JsonException or IOException or ArgumentException)
        {
            return null;
        }
    }

    private static DotNetException Of(Exception error, ref int room, int depth)
    {
        var type = error.GetType();
        var described = new DotNetException($"{type.FullName}, {type.Assembly.GetName().Name}", TextOf(error.Message), [])
        {
            HResult = error.HResult,
        };
        room -= SizeOf(described);
        foreach (var field in ExceptionField.Of(type).OrderByDescending(one => one.IsSimple))
        {
            if (field.Write(error) is { } json && Fits(new { field.Name, json }, ref room))
            {
                (field.IsSimple ? described.Data : described.Fields).TryAdd(field.Name, json);
            }
        }

        // The library's own exceptions have state that decides about retries and waits, and that a copy would lack.
        Exception?[] causes = error is AggregateException several ? [.. several.InnerExceptions] : [error.InnerException];
        foreach (var cause in causes.OfType<Exception>().Where(one => depth < MaxDepth && !IsSignal(one)))
        {
            var left = room;
            if (Of(cause, ref left, depth + 1) is var inner && left >= 0)
            {
                described.Inner.Add(inner);
                room = left;
            }
        }

        foreach (DictionaryEntry entry in error.Data)
        {
            if (
                entry.Key is string name
                && !ExceptionField.MayBeSecret(name, entry.Value)
                && TypedScalar.Of(entry.Value) is { } value
                && Fits(new { name, value }, ref room)
            )
            {
                described.Entries[name] = value;
            }
        }

        return described;
    }

    /// <summary>A text that fits keeps its lines.</summary>
    private static string TextOf(string message) =>
        message.Length <= MaxMessage && !message.Any(one => char.IsControl(one) && !char.IsWhiteSpace(one))
            ? message
            : Text.Bounded(message, MaxMessage);

    private static bool IsSignal(Exception error) =>
        error.GetType().Assembly == typeof(DotNetException).Assembly && error is not (PermanentFailure or TransientFailure);

    private static int SizeOf(object part) => JsonSerializer.SerializeToUtf8Bytes(part, JsonSerializerOptions.Web).Length + 1;

    private static bool Fits(object part, ref int room)
    {
        var left = room - SizeOf(part);
        room = left < 0 ? room : left;
        return left >= 0;
    }

    private static void Set<TOwner>(Exception error, string field, object? value) =>
        typeof(TOwner).GetField(field, Private)?.SetValue(error, value);

    private Exception Fill(Exception error)
    {
        foreach (var field in ExceptionField.Of(error.GetType()))
        {
            if ((field.IsSimple ? Data : Fields).TryGetValue(field.Name, out var json))
            {
                field.Read(error, json);
            }
        }

        foreach (var (name, value) in Entries)
        {
            error.Data[name] = value.Restore();
        }

        Exception[] causes = [.. Inner.Select(inner => inner.Restore()).OfType<Exception>()];
        Set<Exception>(error, "_innerException", causes.FirstOrDefault());
        if (error is AggregateException)
        {
            Set<AggregateException>(error, "_innerExceptions", causes);
        }

        error.HResult = HResult;
        Set<Exception>(error, "_message", Message);
        // Some classes append their data to the text, as ArgumentException does with the name of its parameter.
        if (
            ValueLoss.Try(() => error.Message) is { } shown
            && shown.StartsWith(Message, StringComparison.Ordinal)
            && Message.EndsWith(shown[Message.Length..], StringComparison.Ordinal)
        )
        {
            Set<Exception>(error, "_message", Message[..^(shown.Length - Message.Length)]);
        }

        return error;
    }
}
