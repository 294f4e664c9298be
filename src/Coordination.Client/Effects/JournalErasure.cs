using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Erases the journal of a run or ballot, and the scopes of its effects.</summary>
internal static class JournalErasure
{
    private const int PageSize = 200;

    /// <summary>Returns the journal's first fault, or null. The new chain breaks at the same record as the old one, so every verifier still finds it.</summary>
    public static async Task<string?> EraseAsync(IUnitOfWork work, JournalReader reader, Guid id, CancellationToken cancellationToken)
    {
        var (before, after, seq) = (JournalChain.Start, JournalChain.Start, 0L);
        string? fault = null;
        IReadOnlyList<JournalRecord> page;
        do
        {
            Sql next =
                $"SELECT {Sql.Raw(JournalReader.Columns)} FROM coordination.effect_journal WHERE run_id = {id} AND seq > {seq} ORDER BY seq LIMIT {PageSize}";
            page = await work.QueryAsync(next.For(work.Dialect), reader.Read, cancellationToken);
            foreach (var record in page)
            {
                var erased = WithoutContent(record);
                var own = JournalChain.Fault(record, before, expected: seq + 1);
                after = own is null ? JournalChain.Next(after, record.Seq, JournalChain.Digest(erased)) : JournalChain.Start;
                (before, seq, fault) = (record.Hash, record.Seq, fault ?? own);
                // An insert would fire the ledger's trigger, and count the call again.
                work.Execute(
                    $"""
                    UPDATE coordination.effect_journal SET tool = {erased.Tool}, args_hash = NULL, args = {erased.Args}, result = NULL,
                      detail = {erased.Detail}, hash = {after}
                    WHERE run_id = {id} AND seq = {seq}
                    """
                );
            }
        } while (page.Count == PageSize);

        if (seq > 0)
            work.Execute(
                $"UPDATE coordination.erasure SET journal_fault = {fault}, journal_hash_before = {before}, journal_hash_after = {after} WHERE id = {id}"
            );
        work.Execute($"UPDATE coordination.effect SET scope = '', args_hash = '' WHERE run_id = {id}");
        return fault;
    }

    /// <summary>Keeps what was called, when, with which outcome and at what cost.</summary>
    private static JournalRecord WithoutContent(JournalRecord record) =>
        record with
        {
            Tool = JournalKind.ErasedTool(record),
            ArgsHash = null,
            Args =
                JournalKind.IsModelRequest(record) && ModelAddress.In(record.Args) is { } model
                    ? JsonSerializer.SerializeToUtf8Bytes(model.ToJson())
                    : null,
            Result = null,
            Detail = JournalKind.ErasedDetail(record.Detail),
        };
}
