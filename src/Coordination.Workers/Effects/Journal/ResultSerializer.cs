using System.Text.Json.Serialization.Metadata;

namespace Coordination.Workers;

/// <summary>Serializes an effect's result for the journal, and notes its <see cref="ValueLoss"/> in the outcome's detail.</summary>
internal static class ResultSerializer
{
    /// <summary>Adds the result to the outcome. The effect happened, so a result that cannot be stored must not make it look failed.</summary>
    public static JournalRecord Keep<T>(JournalRecord record, T result, CallNotes<T>? notes)
    {
        try
        {
            record = notes?.Note(result, record) ?? record;
            var bytes = WholeJson.BytesOf(result, typeof(T), allowsNulls: true);
            return bytes.Length <= BodyLimits.Most
                ? record with
                {
                    Result = bytes,
                    Detail = DetailOf(result, typeof(T), bytes) ?? record.Detail,
                }
                : record with
                {
                    Detail = $"the result has {bytes.Length:N0} bytes, {BodyLimits.Most:N0} are kept",
                };
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            var clause = FaultyMember.Clause(result, typeof(T), allowsNulls: true);
            return record with { Detail = $"a {typeof(T).Name} cannot be written as JSON{clause}" };
        }
    }

    /// <summary>Whether an outcome's detail says that the first execution has got another value than the journal restores.</summary>
    public static bool IsDivergent(string? detail) => JournalKind.DivergentPointerIn(detail) is not null;

    /// <summary>Returns the loss that an outcome's detail names, if any.</summary>
    public static ValueLoss? LossIn(string? detail, Type type) =>
        JournalKind.DivergentPointerIn(detail) is { } pointer ? new(LossKind.Changed, pointer, type)
        : JournalKind.UnequalMemberIn(detail) is { } member ? new(LossKind.Unequal, member, type)
        : JournalKind.HiddenMemberIn(detail) is { } hidden ? new(LossKind.Hidden, hidden, type)
        : null;

    private static string? DetailOf(object? result, Type type, byte[] json)
    {
        var losses = ValueLoss.Of(result, type, json, AgentJson.Results, isUntyped: type == typeof(object));
        if (losses is not [var first, ..])
        {
            return null;
        }

        if (first.Kind == LossKind.Hidden)
        {
            return Text.Bounded(JournalKind.HiddenResult(first.Member), 500);
        }

        var isDivergent =
            first.Kind != LossKind.Unequal
            && losses.All(loss => loss.Kind != LossKind.Unreadable)
            && MemberAccess.ContractOf(type).Kind != JsonTypeInfoKind.None;
        return Text.Bounded(isDivergent ? JournalKind.DivergentResult(first.Pointer) : JournalKind.UnequalResult(first.Member), 500);
    }
}
