namespace Coordination.Workers;

/// <summary>Serializes an effect's result for the journal.</summary>
internal static class ResultSerializer
{
    /// <summary>Adds the result to the outcome. The effect happened, so a result that cannot be stored must not make it look failed.</summary>
    public static JournalRecord Keep<T>(JournalRecord record, T result, CallNotes<T>? notes)
    {
        try
        {
            record = notes?.Note(result, record) ?? record;
            var bytes = WholeJson.BytesOf(result);
            return bytes.Length <= BodyLimits.Most
                ? record with
                {
                    Result = bytes,
                    Detail = ResultLoss.Of(result, bytes)?.Detail ?? record.Detail,
                }
                : record with
                {
                    Detail = $"the result has {bytes.Length:N0} bytes, {BodyLimits.Most:N0} are kept",
                };
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return record with { Detail = $"a {typeof(T).Name} cannot be written as JSON{UnwritableMember.Clause(result)}" };
        }
    }
}
