using Npgsql;

namespace Coordination.Host.Tests.Audit;

/// <summary>Uses triggers to record every row that an operator's connection commits, whichever code writes it.</summary>
internal sealed class WriteLog(NpgsqlDataSource database)
{
    public const string ApplicationName = "operator";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async Task InstallAsync()
    {
        await using var command = database.CreateCommand(
            $$"""
            CREATE TABLE public.write_log (id bigserial, transaction bigint, "table" text, kind text, outcome text);
            CREATE FUNCTION public.log_write() RETURNS trigger LANGUAGE plpgsql AS $f$ BEGIN
              INSERT INTO public.write_log (transaction, "table", kind, outcome)
              VALUES (txid_current(), TG_TABLE_NAME, to_jsonb(NEW) ->> 'kind', to_jsonb(NEW) ->> 'outcome');
              RETURN NULL;
            END $f$;
            DO $d$ DECLARE name regclass; BEGIN
              FOR name IN SELECT oid FROM pg_class WHERE relnamespace = 'coordination'::regnamespace AND relkind = 'r' LOOP
                EXECUTE format('CREATE TRIGGER log_write AFTER INSERT OR UPDATE OR DELETE ON %s FOR EACH ROW
                  WHEN (current_setting(''application_name'') = ''{{ApplicationName}}'') EXECUTE FUNCTION public.log_write()', name);
              END LOOP;
            END $d$
            """
        );
        await command.ExecuteNonQueryAsync(Cancel);
    }

    /// <summary>Returns and forgets the transactions since the last call, in order.</summary>
    public async Task<List<Transaction>> TakeAsync()
    {
        await using var command = database.CreateCommand(
            """
            WITH taken AS (DELETE FROM public.write_log RETURNING *)
            SELECT coalesce(array_agg(DISTINCT "table") FILTER (WHERE "table" <> 'monitor_audit'), '{}'),
              coalesce(array_agg(kind || ' ' || outcome ORDER BY id) FILTER (WHERE "table" = 'monitor_audit'), '{}')
            FROM taken GROUP BY transaction ORDER BY max(id)
            """
        );
        await using var rows = await command.ExecuteReaderAsync(Cancel);
        List<Transaction> transactions = [];
        while (await rows.ReadAsync(Cancel))
            transactions.Add(new(await rows.GetFieldValueAsync<string[]>(0, Cancel), await rows.GetFieldValueAsync<string[]>(1, Cancel)));
        return transactions;
    }

    /// <param name="Tables">The changed tables, apart from the audit log.</param>
    /// <param name="Entries">The kind and the outcome of each audit entry.</param>
    public sealed record Transaction(string[] Tables, string[] Entries)
    {
        public override string ToString() => $"[{string.Join(", ", [.. Tables, .. Entries])}]";
    }
}
