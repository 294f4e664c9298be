using System.Runtime.InteropServices;
using System.Text.Json;

namespace Coordination.Client;

/// <summary>
/// Writes a user's value that is stored or sent. One that cannot be written is refused with the member's name. A <see cref="ValueLoss"/> is reported to the
/// caller's <c>warnOrRefuse</c>, because a correct program may never need the member.
/// </summary>
internal static class StoredValue
{
    /// <summary>Returns the JSON of a value.</summary>
    /// <param name="value">The value.</param>
    /// <param name="subject">Names it at the start of a sentence, without content.</param>
    /// <param name="warnOrRefuse">Gets the description of a loss.</param>
    /// <exception cref="ArgumentException">The value cannot be written.</exception>
    public static JsonElement Write<T>(T value, string subject, Action<CheckProblem> warnOrRefuse)
    {
        var json = Written(value, typeof(T), subject, () => WholeJson.Of(value));
        Report(ValueLoss.Of(value, typeof(T), json), subject, warnOrRefuse);
        return json;
    }

    /// <inheritdoc cref="Write"/>
    public static byte[] WriteBytes<T>(T value, string subject, Action<CheckProblem> warnOrRefuse)
    {
        var json = Written(value, typeof(T), subject, () => WholeJson.BytesOf(value, typeof(T)));
        Report(ValueLoss.Of(value, typeof(T), json, AgentJson.Tolerant, isUntyped: typeof(T) == typeof(object)), subject, warnOrRefuse);
        return json;
    }

    /// <summary>Returns the whole JSON of a typed step's input or, with <paramref name="member"/>, of one of its members.</summary>
    /// <exception cref="ArgumentException">The value cannot be written, or the agent would not receive a member, such as one of a derived type.</exception>
    public static JsonElement WriteInput(object? value, Type type, string stepId, Action<CheckProblem> warnOrRefuse, string? member = null)
    {
        var subject = member is null ? $"The input of step '{stepId}'" : $"The member /{member} of the input of step '{stepId}'";
        var json = Written(value, type, subject, () => WholeJson.Of(value, type));
        var losses = ValueLoss.Of(
            value,
            type,
            JsonMarshal.GetRawUtf8Value(json),
            AgentJson.Tolerant,
            type == typeof(object) && member is null
        );
        if (losses.FirstOrDefault(loss => loss.Kind == LossKind.Omitted) is { } omitted)
        {
            throw new ArgumentException(
                $"The agent would not receive '{(member is null ? "" : $"/{member}")}{omitted.Member}' of its input. {ValueLoss.Remedy}",
                nameof(value)
            );
        }

        Report(losses, subject, warnOrRefuse);
        return json;
    }

    /// <summary>Runs a serializer, and explains its refusal.</summary>
    /// <exception cref="ArgumentException">The value cannot be written.</exception>
    public static TJson Written<TJson>(object? value, Type type, string subject, Func<TJson> write)
    {
        try
        {
            return write();
        }
        catch (Exception error) when (FaultyMember.IsRefusal(error))
        {
            throw new ArgumentException(Unwritable(subject, FaultyMember.Clause(value, type)), nameof(value), error);
        }
    }

    public static string Unwritable(string subject, string clause) =>
        $"{subject} cannot be written as JSON{clause}. Use plain values without cycles, NaN, undefined enum values, or null in a member that is not nullable.";

    private static void Report(IReadOnlyList<ValueLoss> losses, string subject, Action<CheckProblem> warnOrRefuse)
    {
        if (losses is [var loss, ..])
        {
            warnOrRefuse(loss.Describe(subject));
        }
    }
}
