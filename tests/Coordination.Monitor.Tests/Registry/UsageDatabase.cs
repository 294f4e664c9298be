using System.Text;
using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Registry;

/// <summary>A migrated database without a host, into which a test writes the rows of past days.</summary>
internal sealed class UsageDatabase : IAsyncDisposable
{
    private readonly ServiceProvider services;
    private readonly DirectoryInfo? folder;
    private readonly List<Statement> pending = [];
    private readonly Dictionary<(string Table, Guid Id), int> sequences = [];

    private UsageDatabase(ServiceProvider services, DirectoryInfo? folder) => (this.services, this.folder) = (services, folder);

    public IUnitOfWorkFactory Units => services.GetRequiredService<IUnitOfWorkFactory>();

    public RegistryReads Registry => new(services.GetRequiredService<Reads>());

    /// <summary>The database's time when it was created, in whole seconds.</summary>
    public DateTimeOffset Now { get; private set; }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public static async Task<UsageDatabase> CreateAsync(bool postgres)
    {
        var collection = new ServiceCollection().AddLogging().AddSingleton(new MonitorOptions { ReadTimeout = TimeSpan.FromSeconds(30) });
        var directory = postgres ? null : Directory.CreateTempSubdirectory("coordination-usage-");
        if (directory is null)
        {
            var connection = await (await TestServers.Postgres(Stop)).NewInstallationAsync(Stop);
            collection.AddPostgresStore(store => store.ConnectionString = connection);
        }
        else
            collection.AddSqliteStore(store => store.Path = Path.Combine(directory.FullName, "runs.db"));
        var database = new UsageDatabase(collection.AddSingleton<Reads>().AddMonitorSchema().BuildServiceProvider(), directory);
        await database.services.MigrateFromTemplateAsync(Stop);
        var (_, now) = await FeedState.ReadAsync(new StoreQueries(database.Units), Stop);
        database.Now = DateTimeOffset.FromUnixTimeSeconds(now.ToUnixTimeSeconds());
        return database;
    }

    public void AgentType(string type, string? owner, int daysOld, string[] contracts, string? tools = null, string? servers = null)
    {
        Insert(
            "agent_type",
            new
            {
                agent_type = type,
                owner,
                first_seen_at = Now.AddDays(-daysOld),
                tools,
                mcp_servers = servers,
            }
        );
        foreach (var contract in contracts)
            Insert("agent_contract", new { agent_type = type, contract });
    }

    /// <summary>Adds a finished run whose steps have the ids 0, 1 and so on.</summary>
    public Guid Run(
        string tenant,
        string name,
        string requester,
        DateTimeOffset at,
        params (string Agent, string? Contract, string? Undo)[] steps
    )
    {
        var id = Guid.NewGuid();
        var plan = steps.Select(
            (step, index) =>
                new
                {
                    id = $"{index}",
                    agentType = step.Agent,
                    contract = step.Contract,
                    compensation = step.Undo is null ? null : new { agentType = step.Undo },
                }
        );
        Insert(
            "run",
            new
            {
                run_id = id,
                version = 1,
                status = "Completed",
                tenant,
                requester,
                name,
                plan_hash = "h",
                plan = JsonSerializer.Serialize(new { steps = plan }),
                steps = "[]",
                accepted_at = at,
                deadline_at = at,
                ended_at = at,
                history_count = 1,
                compensated = "[]",
                transaction_id = id,
                hops = 1,
            }
        );
        Entry(id, "accepted", null, at);
        return id;
    }

    public void Entry(Guid run, string type, string? step, DateTimeOffset at) =>
        Insert(
            "run_history",
            new
            {
                run_id = run,
                seq = Next("run_history", run),
                at,
                type,
                step_id = step,
                attempt = 1,
                message_id = run,
            }
        );

    /// <summary>Adds a journal record. An outcome has a duration unless the call was refused.</summary>
    public void Journal(
        Guid run,
        string step,
        DateTimeOffset at,
        string kind,
        string tool,
        string effectClass,
        string args = "{}",
        bool compensating = false,
        bool refused = false
    ) =>
        Insert(
            "effect_journal",
            new
            {
                run_id = run,
                seq = Next("effect_journal", run),
                kind,
                step_id = step,
                compensating,
                attempt = 1,
                epoch = 1,
                worker = "w",
                at,
                tool,
                @class = effectClass,
                args = Encoding.UTF8.GetBytes(args),
                duration_ms = kind == "outcome" && !refused ? 5 : (int?)null,
                hash = new byte[32],
            }
        );

    public Guid Ballot(string tenant, string requester, Guid? run, DateTimeOffset at, string status = "Decided")
    {
        var id = Guid.NewGuid();
        Insert(
            "ballot",
            new
            {
                ballot_id = id,
                version = 1,
                status,
                tenant,
                policy = "refunds",
                tier = "T1",
                requester,
                question = "?",
                options = "[]",
                voters = 1,
                round = 1,
                opened_at = at,
                opening = "{}",
                progress = "{}",
                record_hash = "h",
                run_id = run,
                transaction_id = id,
                hops = 1,
            }
        );
        return id;
    }

    public void Vote(Guid ballot, string voter, VoteTreatment treatment, DateTimeOffset at)
    {
        var cast = new CastVote
        {
            BallotId = ballot,
            VoteId = Guid.NewGuid(),
            Round = 1,
            Voter = voter,
            Choice = "yes",
        };
        var line = new BallotRecord
        {
            Seq = Next("ballot_record", ballot),
            At = at,
            Kind = "vote",
            Vote = new RecordedVote(cast, null, treatment),
        };
        Insert(
            "ballot_record",
            new
            {
                ballot_id = ballot,
                seq = line.Seq,
                at,
                kind = "vote",
                line = line.ToText(),
                hash = "h",
            }
        );
    }

    /// <summary>Adds a row whose columns are the members of an anonymous object that are not null.</summary>
    public void Insert(string table, object row)
    {
        StatementParameter[] values =
        [
            .. row.GetType()
                .GetProperties()
                .Select(column => (column.Name, Value: column.GetValue(row)))
                .Where(column => column.Value is not null)
                .Select(column => new StatementParameter(column.Name, column.Value, KindOf(column.Value))),
        ];
        var (columns, parameters) = (
            string.Join(", ", values.Select(one => one.Name)),
            string.Join(", ", values.Select(one => "@" + one.Name))
        );
        pending.Add(new Statement($"INSERT INTO {Units.Dialect.Table(table)} ({columns}) VALUES ({parameters})", values));
    }

    public async Task SaveAsync()
    {
        await using var work = Units.Create(alone: true);
        pending.ForEach(statement => work.Execute(statement));
        pending.Clear();
        await work.CommitAsync(Stop);
    }

    /// <summary>Saves, and counts everything with a new feed, as a process does after a restart.</summary>
    public async Task CountAsync()
    {
        await SaveAsync();
        await CountAsync(new UsageFeed(Units));
    }

    public static async Task CountAsync(UsageFeed feed)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        deadline.CancelAfter(TimeSpan.FromMinutes(1));
        while (await feed.FollowAsync(deadline.Token))
            deadline.Token.ThrowIfCancellationRequested();
    }

    /// <summary>Runs a statement in which <c>{0}</c> is the schema's prefix.</summary>
    public Task<int> ExecuteAsync(string text, params StatementParameter[] values) =>
        Units.ExecuteAsync(new Statement(text.Replace("{0}", Units.Dialect.Table(""), StringComparison.Ordinal), values), Stop);

    public Task<UsageReport> UsersAsync(string kind, string name, int days = 7, IReadOnlySet<string>? tenants = null, int limit = 10_000) =>
        Registry.UsersAsync(new UsageQuery(kind, name, null, tenants, days, limit), Stop);

    public async ValueTask DisposeAsync()
    {
        await services.DisposeAsync();
        folder?.Delete(recursive: true);
    }

    private int Next(string table, Guid id) => sequences[(table, id)] = sequences.GetValueOrDefault((table, id)) + 1;

    private static ColumnKind KindOf(object? value) =>
        value switch
        {
            Guid => ColumnKind.Uuid,
            DateTimeOffset => ColumnKind.Time,
            int => ColumnKind.Int32,
            bool => ColumnKind.Bool,
            byte[] => ColumnKind.Bytes,
            _ => ColumnKind.Text,
        };
}
