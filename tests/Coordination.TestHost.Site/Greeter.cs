using Coordination.Contracts;
using Coordination.Workers;

namespace Coordination.TestHost.Site;

public sealed record Guest(string Name);

public sealed class Greeter : IAgent<Guest, string>
{
    public static AgentContract<Guest, string> Contract { get; } = new("greeter");

    public Task<string> ExecuteAsync(Guest input, AgentContext context, CancellationToken cancellationToken) =>
        Task.FromResult($"Hello, {input.Name}.");
}
