using System.Collections.ObjectModel;
using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Registry;
using MassTransit;
using Microsoft.Extensions.Logging;

namespace Coordination.Sagas.Runs;

/// <summary>Records the agent types for plan validation. A type stays registered while its workers are unavailable, and its work waits.</summary>
internal sealed class AgentRegistry(SqlDialect sql, ILogger<AgentRegistry> logger) : IConsumer<AgentAnnounced>
{
    // An instance is a process. After a day without announcements it is not expected to return under the same name.
    private const long ForgetAfterMs = 24 * 60 * 60 * 1_000L;

    private readonly string type =
        $"INSERT INTO {sql.Table("agent_type")} AS t (agent_type, first_seen_at, claims) VALUES (@type, {sql.Now}, @claims) "
        + $"ON CONFLICT (agent_type) DO UPDATE SET claims = TRUE WHERE excluded.claims AND NOT t.claims";
    private readonly string about =
        $"UPDATE {sql.Table("agent_type")} SET owner = @owner, contact = @contact, purpose = @purpose, tools = @tools WHERE agent_type = @type "
        + "AND (owner IS DISTINCT FROM @owner OR contact IS DISTINCT FROM @contact OR purpose IS DISTINCT FROM @purpose OR tools IS DISTINCT FROM @tools)";
    private readonly string calls =
        $"UPDATE {sql.Table("agent_type")} SET call_depth = @depth, called_runs = @runs WHERE agent_type = @type "
        + "AND (call_depth IS DISTINCT FROM @depth OR called_runs IS DISTINCT FROM @runs)";
    private readonly string servers =
        $"UPDATE {sql.Table("agent_type")} SET mcp_servers = @servers WHERE agent_type = @type AND mcp_servers IS DISTINCT FROM @servers";
    private readonly string contract =
        $"INSERT INTO {sql.Table("agent_contract")} (agent_type, contract) VALUES (@type, @contract) ON CONFLICT (agent_type, contract) DO NOTHING";
    private readonly string instance =
        $"INSERT INTO {sql.Table("agent_instance")} (agent_type, instance, build, contracts, compensates, interval_ms, last_seen_at, "
        + "library_version, library_seen_at) SELECT @type, @instance, @build, @contracts, @compensates, @interval, clock.at, @library, clock.at "
        + $"FROM (SELECT {sql.Now} AS at) clock WHERE TRUE ON CONFLICT (agent_type, instance) DO UPDATE SET "
        + "build = excluded.build, contracts = excluded.contracts, compensates = excluded.compensates, "
        + "interval_ms = excluded.interval_ms, last_seen_at = excluded.last_seen_at, "
        + "library_version = excluded.library_version, library_seen_at = excluded.library_seen_at";
    private readonly string forget =
        $"DELETE FROM {sql.Table("agent_instance")} WHERE agent_type = @type AND last_seen_at < {sql.NowPlus("@ago")}";

    private readonly ContractStore store = new(sql);

    public async Task Consume(ConsumeContext<AgentAnnounced> context)
    {
        if (!context.TryGetPayload<IUnitOfWork>(out var work))
            throw new InvalidOperationException("The registry needs a unit of work: host it with AddRuns.");
        var agent = context.Message;
        var contracts = JsonSerializer.Serialize(agent.Contracts, RunJson.Default.IReadOnlyListString);
        work.Execute(new Statement(type, ("type", agent.AgentType, ColumnKind.Text), ("claims", agent.Claims is true, ColumnKind.Bool)));
        // An older instance, or one in another language, may announce no metadata. That must not erase the stored values.
        if (agent is not { Owner: null, Contact: null, Purpose: null, Tools: null })
        {
            var tools = agent.Tools?.OrderBy(tool => tool.Key, StringComparer.Ordinal).ToDictionary(StringComparer.Ordinal);
            work.Execute(
                new Statement(
                    about,
                    ("type", agent.AgentType, ColumnKind.Text),
                    ("owner", agent.Owner, ColumnKind.Text),
                    ("contact", agent.Contact, ColumnKind.Text),
                    ("purpose", agent.Purpose, ColumnKind.Text),
                    (
                        "tools",
                        tools is null ? null : JsonSerializer.Serialize(tools, RunJson.Default.IReadOnlyDictionaryStringString),
                        ColumnKind.Text
                    )
                )
            );
        }
        // The limits are updated separately from the other metadata, so that an agent can also reset them.
        if (agent.Calls is { } limits)
            work.Execute(
                new Statement(
                    calls,
                    ("type", agent.AgentType, ColumnKind.Text),
                    ("depth", limits.Depth, ColumnKind.Int32),
                    ("runs", limits.Runs, ColumnKind.Int32)
                )
            );
        if (agent.McpServers is { } mcp)
            work.Execute(
                new Statement(
                    servers,
                    ("type", agent.AgentType, ColumnKind.Text),
                    (
                        "servers",
                        mcp.Count == 0 ? null : JsonSerializer.Serialize(mcp, RunJson.Default.IReadOnlyListAnnouncedMcpServer),
                        ColumnKind.Text
                    )
                )
            );
        foreach (var spoken in agent.Contracts)
            work.Execute(new Statement(contract, ("type", agent.AgentType, ColumnKind.Text), ("contract", spoken, ColumnKind.Text)));
        work.Execute(
            new Statement(
                instance,
                ("type", agent.AgentType, ColumnKind.Text),
                ("instance", agent.Instance, ColumnKind.Text),
                ("build", agent.Build, ColumnKind.Text),
                ("contracts", contracts, ColumnKind.Text),
                ("compensates", agent.Compensates, ColumnKind.Bool),
                ("interval", agent.IntervalMs, ColumnKind.Int64),
                ("library", LibraryVersionOf(agent), ColumnKind.Text)
            )
        );
        work.Execute(new Statement(forget, ("type", agent.AgentType, ColumnKind.Text), ("ago", -ForgetAfterMs, ColumnKind.Int64)));
        foreach (var deprecation in agent.Deprecations ?? [])
            store.Announce(work, agent.AgentType, deprecation);
        foreach (var (name, schemas) in agent.Schemas ?? ReadOnlyDictionary<string, ContractSchemas>.Empty)
        {
            if (
                await store.AnnounceAsync(work, new(agent.AgentType, name), schemas, agent.Build, context.CancellationToken) is
                { Count: > 0 } changes
            )
                logger.SchemaChanged(agent.AgentType, agent.Build, name, string.Join("; ", changes));
        }
    }

    /// <summary>The announced release, or else the oldest one whose workers always send these members.</summary>
    private static string? LibraryVersionOf(AgentAnnounced agent) =>
        agent switch
        {
            { LibraryVersion: { } announced } => announced,
            { Claims: true, Calls: not null, IntervalMs: not null } => "0.3",
            { Claims: true, Calls: not null } => "0.2",
            _ => null,
        };
}
