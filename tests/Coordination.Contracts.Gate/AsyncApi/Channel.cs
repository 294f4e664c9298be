using System.Text.Json.Nodes;
using Coordination.Persistence;

namespace Coordination.Contracts.Gate;

/// <summary>An address on the broker. An end-to-end test compares the bindings with what hosts and workers declare.</summary>
internal sealed record Channel(string Id, string Address, MessageReceiver Receiver)
{
    private const string AgentType = "agentType";

    public static Channel Of(MessageRight right) =>
        right.Receiver switch
        {
            MessageReceiver.Runs => new("runs", Wire.RunsEndpoint, right.Receiver),
            MessageReceiver.Ballots => new("ballots", Wire.BallotsEndpoint, right.Receiver),
            MessageReceiver.Registry => new("registry", Wire.RegistryEndpoint, right.Receiver),
            MessageReceiver.Agent => new("agent", Wire.AgentEndpoint($"{{{AgentType}}}"), right.Receiver),
            MessageReceiver.Everyone => new(
                right.Contract.Id,
                Wire.EventExchange(right.Contract.Name, right.Contract.Major),
                right.Receiver
            ),
            _ => throw new NotSupportedException($"The receiver {right.Receiver} has no AsyncAPI channel."),
        };

    public bool IsReadByHost => Receiver is not (MessageReceiver.Agent or MessageReceiver.Everyone);

    public JsonObject Describe(IEnumerable<ContractInfo> contracts)
    {
        var channel = new JsonObject { ["address"] = Address, ["description"] = Description() };
        if (Receiver == MessageReceiver.Agent)
        {
            channel["parameters"] = new JsonObject
            {
                [AgentType] = new JsonObject { ["description"] = "The agent type or voter: 1 to 64 of `a-z 0-9 -`." },
            };
        }

        channel["messages"] = Nodes.Object(contracts.Select(contract => (contract.Id, Nodes.Ref($"components/messages/{contract.Id}"))));
        channel["bindings"] = new JsonObject { ["amqp"] = Binding() };
        return channel;
    }

    private string Description() =>
        Receiver switch
        {
            MessageReceiver.Agent =>
                "Commands for one agent type, whose processes share the queue. Declare the exchange and the queue, bind "
                    + "them, and consume with manual acknowledgement. The broker rejects a declaration with other arguments. Then send "
                    + "`agent.announced.v1`, and repeat it every 30 seconds: the host rejects plans that name an unannounced type. "
                    + "Without the .NET library, an attempt's `timeoutMs` starts when the host sends the command.",
            MessageReceiver.Everyone =>
                "An event for any subscriber. The host declares this exchange. To subscribe, bind your own queue to it. "
                    + "Team logins lack the permission.",
            _ => "The host declares this exchange and consumes from the queue of the same name. Publish to the exchange.",
        };

    /// <summary>An AMQP binding describes either an exchange or a queue, so the other is an extension.</summary>
    private JsonObject Binding()
    {
        var isQueue = Receiver == MessageReceiver.Agent;
        var binding = new JsonObject
        {
            ["is"] = isQueue ? "queue" : "routingKey",
            [isQueue ? "x-exchange" : "exchange"] = new JsonObject
            {
                ["name"] = Address,
                ["type"] = "fanout",
                ["durable"] = true,
                ["autoDelete"] = false,
            },
        };
        if (Receiver != MessageReceiver.Everyone)
        {
            binding[isQueue ? "queue" : "x-queue"] = Queue();
        }

        binding["bindingVersion"] = AsyncApiDocument.BindingVersion;
        return binding;
    }

    private JsonObject Queue() =>
        new()
        {
            ["name"] = Address,
            ["durable"] = true,
            ["exclusive"] = false,
            ["autoDelete"] = false,
            ["x-arguments"] = new JsonObject
            {
                ["x-queue-type"] = "quorum",
                ["x-overflow"] = "reject-publish",
                ["x-max-length"] = 1_000_000,
                ["x-delivery-limit"] = 1_000_000,
            },
        };
}
