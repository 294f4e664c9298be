namespace Coordination.Store;

/// <summary>The oldest transaction or replication slot whose snapshot keeps PostgreSQL from removing dead rows.</summary>
/// <param name="Name">Identifies it for an operator.</param>
/// <param name="Age">How many transactions have begun since.</param>
/// <param name="Since">Its start. PostgreSQL shows that of another role's transaction only to members of <c>pg_read_all_stats</c>.</param>
/// <param name="DeadRows">The dead rows of the outbox.</param>
/// <param name="Now">The database's clock.</param>
internal sealed record VacuumBlocker(string Name, long Age, DateTimeOffset? Since, long DeadRows, DateTimeOffset Now)
{
    private const int ManyDeadRows = 500;

    // Every snapshot is as old as the oldest writing transaction of any database, so that transaction wins a tie.
    public static readonly Sql Query = $"""
        SELECT name, CAST(age AS bigint) AS age, since, clock_timestamp() AS now,
          pg_stat_get_dead_tuples(to_regclass('coordination.outbox')) AS dead_rows
        FROM (
          SELECT format('process %s of role %s in database %s', pid, usename, COALESCE(datname, 'none'))
              || COALESCE(' (' || NULLIF(application_name, '') || ')', '') AS name,
            greatest(age(backend_xid), CASE WHEN COALESCE(datname = current_database(), TRUE) THEN age(backend_xmin) END) AS age,
            age(backend_xid) AS own_age, CASE WHEN datname = current_database() THEN xact_start END AS since
          FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND usename IS NOT NULL
          UNION ALL SELECT format('prepared transaction %L', gid), age(transaction), age(transaction), prepared FROM pg_prepared_xacts
          UNION ALL SELECT format('replication slot %s', slot_name), age(xmin), NULL, NULL FROM pg_replication_slots) AS holders
        WHERE age IS NOT NULL ORDER BY age DESC, own_age DESC NULLS LAST LIMIT 1
        """;

    /// <summary>Whether a poll of the outbox should avoid its dead rows.</summary>
    public bool SlowsOutbox => DeadRows >= ManyDeadRows && Age >= 100;

    /// <summary>Whether an operator should know of it. A busy installation always has some dead rows and short transactions.</summary>
    public bool NeedsAttention =>
        Now - Since > TimeSpan.FromMinutes(5) || (DeadRows >= ManyDeadRows && Age >= 1_000 && !(Now - Since < TimeSpan.FromSeconds(10)));

    /// <summary>Returns null on SQLite, and if no other session has a snapshot.</summary>
    public static async Task<VacuumBlocker?> ReadAsync(IUnitOfWorkFactory units, CancellationToken cancellationToken) =>
        !units.Dialect.IsSqlite && await units.QueryAsync(Query, Read, cancellationToken) is [var oldest] ? oldest : null;

    public static VacuumBlocker Read(Row row) =>
        new(row.Text("name"), row.Long("age"), row.TimeOrNull("since"), row.LongOrNull("dead_rows") ?? 0, row.Time("now"));
}
