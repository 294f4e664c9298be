using System.Collections.Concurrent;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Gateway;
using Coordination.Host.CommandLine;
using Coordination.Host.Exports;

namespace Coordination.Host.Agents;

/// <summary>Starts a program, reads the contracts in its <c>hello</c>, and ends it.</summary>
internal static class ContractProgram
{
    private const int KeptLines = 50;
    private static readonly TimeSpan StartTime = TimeSpan.FromMinutes(1);

    /// <summary>A null agent type matches all.</summary>
    /// <exception cref="GatewayException">The program does not connect.</exception>
    public static async Task<List<ExportedContract>> ReadAsync(
        Invocation invocation,
        string[] command,
        string? agentType,
        CancellationToken cancellationToken
    )
    {
        var printed = new ConcurrentQueue<string>();
        var options = new GatewayOptions
        {
            Command = command,
            Guard = invocation.Terminal.OwnCommand,
            ConnectTimeout = StartTime,
            Output = line =>
            {
                printed.Enqueue(line);
                if (printed.Count > KeptLines)
                    printed.TryDequeue(out _);
            },
        };
        try
        {
            await using var program = await ProgramConnection.OpenAsync(options, cancellationToken);
            return [.. program.Hello.Items("agents").Select(Describe).Where(one => agentType is null || one.AgentType == agentType)];
        }
        catch (GatewayException)
        {
            foreach (var line in printed)
                invocation.Output.Note(line);
            throw;
        }
        catch (ArgumentException invalid)
        {
            throw new CommandFailure(ExitCode.Usage, $"The program's contracts cannot be read: {invalid.Message}", inner: invalid);
        }
    }

    private static ExportedContract Describe(JsonElement agent)
    {
        var name = agent.Text("contract");
        var contract = agent.TextOrNull("agentType") is { } agentType
            ? new AgentContract<JsonElement, JsonElement>(agentType) { Name = name }
            : RemoteContracts.Named(name);
        return new(contract.Name, agent.Member("inputSchema"), agent.Member("outputSchema")) { AgentType = contract.AgentType };
    }
}
