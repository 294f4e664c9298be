using System.Collections.ObjectModel;
using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Registry;
using MassTransit;
using Microsoft.Extensions.Logging;

namespace Coordination.Sagas.Runs;

/// <summary>Records the agent types for plan validation. A type stays registered while its workers are unavailable, and its work waits.</summary>
internal sealed class AgentRegistry(ILogger<AgentRegistry> logger) : IConsumer<AgentAnnounced>
{
    // An instance is a process. After a day without announcements it is not expected to return under the same name.
    private static readonly TimeSpan ForgetAfter = TimeSpan.FromDays(1);

    public async Task Consume(ConsumeContext<AgentAnnounced> context)
    {
        if (!context.TryGetPayload<IUnitOfWork>(out var work))
            throw new InvalidOperationException("The registry needs a unit of work: host it with AddRuns.");
        var agent = context.Message;
        StoreType(work, agent);
        WorkerReleases.KeepUnversioned(work, agent);
        StoreInstance(work, agent);
        WorkerReleases.Store(work, agent, ForgetAfter);
        foreach (var deprecation in agent.Deprecations ?? [])
            ContractStore.Announce(work, agent.AgentType, deprecation);
        foreach (var (name, schemas) in agent.Schemas ?? ReadOnlyDictionary<string, ContractSchemas>.Empty)
        {
            if (
                await ContractStore.AnnounceAsync(work, new(agent.AgentType, name), schemas, agent.Build, context.CancellationToken) is
                { Count: > 0 } changes
            )
                logger.SchemaChanged(agent.AgentType, agent.Build, name, string.Join("; ", changes));
        }
    }

    private static void StoreType(IUnitOfWork work, AgentAnnounced agent)
    {
        var (type, claims) = (agent.AgentType, agent.Claims is true);
        work.Execute(
            $"""
            INSERT INTO coordination.agent_type AS t (agent_type, first_seen_at, claims) VALUES ({type}, {Sql.Now}, {claims})
            ON CONFLICT (agent_type) DO UPDATE SET claims = TRUE WHERE excluded.claims AND NOT t.claims
            """
        );
        // An older instance, or one in another language, may announce no metadata. That must not erase the stored values.
        if (agent is not { Owner: null, Contact: null, Purpose: null, Tools: null })
        {
            var sorted = agent.Tools?.OrderBy(tool => tool.Key, StringComparer.Ordinal).ToDictionary(StringComparer.Ordinal);
            var tools = sorted is null ? null : JsonSerializer.Serialize(sorted, RunJson.Default.IReadOnlyDictionaryStringString);
            work.Execute(
                $"""
                UPDATE coordination.agent_type SET owner = {agent.Owner}, contact = {agent.Contact}, purpose = {agent.Purpose}, tools = {tools}
                WHERE agent_type = {type} AND (owner IS DISTINCT FROM {agent.Owner} OR contact IS DISTINCT FROM {agent.Contact}
                  OR purpose IS DISTINCT FROM {agent.Purpose} OR tools IS DISTINCT FROM {tools})
                """
            );
        }
        // The limits are updated separately from the other metadata, so that an agent can also reset them.
        if (agent.Calls is { } limits)
        {
            work.Execute(
                $"""
                UPDATE coordination.agent_type SET call_depth = {limits.Depth}, called_runs = {limits.Runs}
                WHERE agent_type = {type} AND (call_depth IS DISTINCT FROM {limits.Depth} OR called_runs IS DISTINCT FROM {limits.Runs})
                """
            );
        }
        if (agent.McpServers is { } mcp)
        {
            var servers = mcp.Count == 0 ? null : JsonSerializer.Serialize(mcp, RunJson.Default.IReadOnlyListAnnouncedMcpServer);
            work.Execute(
                $"UPDATE coordination.agent_type SET mcp_servers = {servers} WHERE agent_type = {type} AND mcp_servers IS DISTINCT FROM {servers}"
            );
        }
        foreach (var contract in agent.Contracts)
            work.Execute(
                $"INSERT INTO coordination.agent_contract (agent_type, contract) VALUES ({type}, {contract}) ON CONFLICT (agent_type, contract) DO NOTHING"
            );
    }

    private static void StoreInstance(IUnitOfWork work, AgentAnnounced agent)
    {
        var contracts = JsonSerializer.Serialize(agent.Contracts, RunJson.Default.IReadOnlyListString);
        work.Execute(
            $"""
            INSERT INTO coordination.agent_instance (agent_type, instance, build, contracts, compensates, interval_ms, last_seen_at)
            VALUES ({agent.AgentType}, {agent.Instance}, {agent.Build}, {contracts}, {agent.Compensates}, {agent.IntervalMs}, {Sql.Now})
            ON CONFLICT (agent_type, instance) DO UPDATE SET build = excluded.build, contracts = excluded.contracts,
              compensates = excluded.compensates, interval_ms = excluded.interval_ms, last_seen_at = excluded.last_seen_at
            """
        );
        work.Execute(
            $"DELETE FROM coordination.agent_instance WHERE agent_type = {agent.AgentType} AND last_seen_at < {-ForgetAfter:fromNow}"
        );
    }
}
