using Coordination.Persistence;
using Coordination.Sagas.Runs;

namespace Coordination.Operations;

/// <summary>Reads agent types: who announced them, and the work they have. One reading for all viewers of two seconds.</summary>
internal sealed class AgentReads
{
    private const int MostInstances = 5_000;
    private const int MostQueuedRuns = 200;
    private readonly Reads reads;
    private readonly SqlDialect sql;
    private readonly TimeProvider time;
    private readonly OutboxReads outbox;
    private readonly BrokerQueues broker;
    private readonly AgentTypeReads types;
    private readonly Shared<AgentList> shared;
    private readonly Shared<IReadOnlyList<Claimed>> work;
    private readonly Shared<IReadOnlyList<Claimed>> queued;

    public AgentReads(Reads reads, OutboxReads outbox, BrokerQueues broker, AgentTypeReads types, TimeProvider time)
    {
        (this.reads, sql, this.outbox, this.broker, this.types, this.time) = (reads, reads.Dialect, outbox, broker, types, time);
        shared = new(time, TimeSpan.FromSeconds(2), ReadAsync);
        // The one reading here whose cost grows with what is under way: 50,000 open attempts are 50,000 rows.
        work = new(time, TimeSpan.FromSeconds(5), WorkAsync);
        queued = new(time, TimeSpan.FromSeconds(5), QueuedAsync);
    }

    public Task<AgentList> GetAsync(CancellationToken cancellationToken) => shared.GetAsync(cancellationToken);

    private async Task<AgentList> ReadAsync(CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var announced = await reads.QueryAsync(
            new Statement(
                $"SELECT agent_type, instance, build, contracts, compensates, last_seen_at, interval_ms FROM {sql.Table("coord_v1_agents")} ORDER BY agent_type, instance LIMIT {MostInstances}"
            ),
            row => new Announced(
                row.GetString(0),
                row.GetString(1),
                row.GetString(2),
                row.Texts(3),
                row.GetBoolean(4),
                sql.ReadTime(row, 5),
                row.Long(6)
            ),
            cancellationToken
        );
        var onTheirWay = (await outbox.GetAsync(cancellationToken)).Endpoints;
        var about = await types.AboutAsync(cancellationToken);
        var claims = await work.GetAsync(cancellationToken);
        var queues = broker.Known;
        if (
            queues.Where(queue => queue.Ready > 0).Select(queue => Wire.AgentTypeOf(queue.Queue)).OfType<string>().ToList() is
            { Count: > 0 } backlogged
        )
            claims =
            [
                .. claims,
                .. (await queued.GetAsync(cancellationToken)).Where(one => backlogged.Contains(one.AgentType, StringComparer.Ordinal)),
            ];
        return new AgentList([
            .. Agents
                .Of(announced, claims, onTheirWay, queues, now)
                .Select(type => about.TryGetValue(type.AgentType, out var said) ? Agents.With(type, said) : type),
        ]);
    }

    /// <summary>
    /// The dispatch time of each agent type's oldest unclaimed step, among the runs that have been unchanged longest. The broker counts these steps but does not
    /// report their age.
    /// </summary>
    private Task<IReadOnlyList<Claimed>> QueuedAsync(CancellationToken cancellationToken)
    {
        var (runs, steps) = (sql.Table("monitor_run"), sql.Table("coord_v1_steps"));
        var (history, claims) = (sql.Table("coord_v1_history"), sql.Table("coord_v1_claims"));
        return reads.QueryAsync(
            new Statement(
                $"""
                SELECT s.agent_type, min(h.at)
                FROM (SELECT run_id FROM {runs} WHERE ended_at IS NULL AND wait_kind = '{WaitKinds.Worker}' ORDER BY updated_at LIMIT {MostQueuedRuns}) r
                JOIN {steps} s ON s.run_id = r.run_id
                JOIN {history} h ON h.run_id = r.run_id AND h.step_id = s.step_id AND h.attempt = s.attempt AND h.event = '{HistoryEvents.StepDispatched}'
                WHERE s.status = '{StepWords.Dispatched}'
                  AND NOT EXISTS (SELECT 1 FROM {claims} c WHERE c.run_id = s.run_id AND c.step_id = s.step_id AND c.attempt = s.attempt)
                GROUP BY s.agent_type
                """
            ),
            row => new Claimed(row.GetString(0), Owner: null, Claims: 0, Waiting: 0, sql.ReadTime(row, 1)),
            cancellationToken
        );
    }

    private Task<IReadOnlyList<Claimed>> WorkAsync(CancellationToken cancellationToken) =>
        reads.QueryAsync(
            new Statement($"SELECT agent_type, owner, claims, waiting, oldest_wait_at FROM {sql.Table("coord_v1_agent_work")}"),
            row => new Claimed(row.GetString(0), row.Text(1), (int)row.GetInt64(2), (int)row.GetInt64(3), sql.Time(row, 4)),
            cancellationToken
        );
}

/// <summary>An instance as it announced itself.</summary>
internal sealed record Announced(
    string AgentType,
    string Instance,
    string Build,
    IReadOnlyList<string> Contracts,
    bool Compensates,
    DateTimeOffset LastSeenAt,
    long? IntervalMs = null
);

/// <summary>Attempts of a type that a process has, or nobody.</summary>
internal sealed record Claimed(string AgentType, string? Owner, int Claims, int Waiting, DateTimeOffset? OldestWaitAt);
