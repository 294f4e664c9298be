using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>A binding as the management API lists it.</summary>
internal sealed record BrokerBinding(string Source, string Destination, bool ToQueue, JsonElement RoutingKey, JsonElement Arguments);

/// <summary>A queue or exchange.</summary>
/// <param name="Name">Its name.</param>
/// <param name="ForwardsTo">The dead-letter exchange or alternate exchange in its arguments. Policies are the operators' and do not count.</param>
internal sealed record BrokerResource(string Name, string? ForwardsTo);

internal sealed record BrokerTopology(
    IReadOnlyList<BrokerResource> Exchanges,
    IReadOnlyList<BrokerResource> Queues,
    IReadOnlyList<BrokerBinding> Bindings
);

/// <summary>
/// Routes to or from an agent type that its former owner could have created, and that would copy the next owner's commands or inject others. A team can only
/// route from its agents' queues and exchanges to those and to the hosts' endpoints; any other route is an operator's and stays.
/// </summary>
/// <param name="Exchanges">To be declared again. That removes their arguments, and also bindings whose routing key no URL can name.</param>
/// <param name="Queues">To be deleted, because a queue's arguments cannot change.</param>
/// <param name="Rebind">The legitimate bindings of those exchanges.</param>
internal sealed record StrayRoutes(IReadOnlyList<string> Exchanges, IReadOnlyList<string> Queues, IReadOnlyList<BrokerBinding> Rebind)
{
    public bool IsEmpty => Exchanges.Count == 0 && Queues.Count == 0;

    public static StrayRoutes Find(BrokerTopology topology, IEnumerable<string> agentTypes)
    {
        var names = agentTypes.Select(Wire.AgentEndpoint).ToHashSet(StringComparer.Ordinal);
        List<string> queues = [.. Forwarding(topology.Queues)];
        List<string> exchanges =
        [
            .. Forwarding(topology.Exchanges)
                .Union(topology.Bindings.Where(IsStrayBinding).Select(binding => binding.Source), StringComparer.Ordinal),
        ];
        var rebind = topology
            .Bindings.Where(binding => exchanges.Contains(binding.Source) || (!binding.ToQueue && exchanges.Contains(binding.Destination)))
            .Where(binding => !IsStrayBinding(binding) && !(binding.ToQueue && queues.Contains(binding.Destination)));
        return new StrayRoutes(exchanges, queues, [.. rebind]);

        IEnumerable<string> Forwarding(IEnumerable<BrokerResource> resources) =>
            resources.Where(resource => resource.ForwardsTo is { } to && IsStray(resource.Name, to)).Select(resource => resource.Name);

        bool IsStrayBinding(BrokerBinding binding) =>
            !(binding.ToQueue && binding.Source == binding.Destination) && IsStray(binding.Source, binding.Destination);

        bool IsStray(string from, string to) =>
            Wire.AgentTypeOf(from) is not null
            && (Wire.AgentTypeOf(to) is not null || QueueRights.Hosts.Contains(to))
            && (names.Contains(from) || names.Contains(to));
    }

    /// <summary>Returns an expression for <c>rabbitmqctl eval</c> that finds and removes the same routes: rabbitmqctl has no command for bindings or exchanges.</summary>
    public static string RemovalExpression(string virtualHost, IEnumerable<string> agentTypes) =>
        $$"""
            V = {{Binary(virtualHost)}}, Ns = {{List(agentTypes.Select(Wire.AgentEndpoint))}}, U = <<"coordination">>,
            Agent = fun(<<"{{Wire.AgentEndpoint("")}}", _/binary>>) -> true; (_) -> false end,
            Stray = fun(F, T) -> Agent(F) and (Agent(T) or lists:member(T, {{List(QueueRights.Hosts)}})) and (lists:member(F,
              Ns) or lists:member(T, Ns)) end,
            Forwards = fun({_, _, _, N}, K, As) -> lists:any(fun({A, _, T}) -> (A == K) and Stray(N, T) end, As) end,
            [rabbit_amqqueue:delete(Q, false, false, U) || Q <- rabbit_amqqueue:list(V),
            Forwards(amqqueue:get_name(Q), <<"x-dead-letter-exchange">>, amqqueue:get_arguments(Q))],
            {Bad, Good} = lists:partition(fun({_, {_, _, _, F}, _, {_, _, K, T}, _}) -> ({K, T} /= {queue, F}) and Stray(F, T) end, rabbit_binding:list(V)),
            Xs = lists:usort([element(2, B) || B <- Bad] ++
            [X || [{name, X}, {arguments, As}] <- rabbit_exchange:info_all(V, [name, arguments]), Forwards(X, <<"alternate-exchange">>, As)]),
            [{rabbit_exchange:delete(X, false, U), rabbit_exchange:declare(X, fanout, true, false, false, [], U)} || X <- Xs],
            [rabbit_binding:add(B, U) || {_, S, _, D, _} = B <- Good, lists:member(S, Xs) or lists:member(D, Xs)], ok.
            """.ReplaceLineEndings(" ");

    private static string List(IEnumerable<string> names) => $"[{string.Join(", ", names.Select(Binary))}]";

    private static string Binary(string text) =>
        $"<<\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"{(System.Text.Ascii.IsValid(text) ? "" : "/utf8")}>>";
}
