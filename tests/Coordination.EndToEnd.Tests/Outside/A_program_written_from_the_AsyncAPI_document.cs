using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.EndToEnd.Tests.Ballots;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using RabbitMQ.Client;

namespace Coordination.EndToEnd.Tests.Outside;

/// <summary>Takes every address, declaration and message from <c>docs/reference/asyncapi.json</c>, and none from the libraries.</summary>
[Trait("needs", "servers")]
[Trait("req", "CTR-14")]
public sealed class A_program_written_from_the_AsyncAPI_document : IAsyncLifetime
{
    // The agent type in the document's minimal plan.
    private const string AgentType = "classifier";

    private readonly JsonNode document = JsonNode.Parse(
        File.ReadAllText(Path.Combine(ManualBlock.Root, "docs/reference/asyncapi.json"))
            .Replace("{agentType}", AgentType, StringComparison.Ordinal)
    )!;

    private RabbitServer rabbit = null!;
    private Uri broker = null!;
    private string database = null!;
    private IConnection connection = null!;
    private IChannel amqp = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private IEnumerable<JsonNode> Channels => document["channels"]!.AsObject().Select(channel => channel.Value!);

    public async ValueTask InitializeAsync()
    {
        rabbit = await TestServers.Rabbit(Token);
        broker = await rabbit.NewVirtualHostAsync(Token);
        database = await (await TestServers.Postgres(Token)).NewInstallationAsync(Token);
        connection = await new ConnectionFactory { Uri = broker }.CreateConnectionAsync(Token);
        amqp = await connection.CreateChannelAsync(new CreateChannelOptions(true, true), Token);
    }

    public async ValueTask DisposeAsync()
    {
        await amqp.DisposeAsync();
        await connection.DisposeAsync();
    }

    [Fact]
    public async Task Finds_exactly_the_exchanges_and_queues_that_a_host_and_a_worker_declare()
    {
        await using var desk = await BallotProcess.OpenAsync(
            broker,
            database,
            BallotProcess.Refunds(),
            builder => builder.Services.AddAgent<Echo>(AgentType),
            runs: true
        );
        var channels = Channels.ToList();

        var (exchanges, queues) = await rabbit.NamesAsync(broker, Token);

        var addresses = channels.Select(channel => (string)channel["address"]!).ToList();
        queues.ShouldBe(
            channels.Where(channel => Queue(channel) is not null).Select(channel => (string)channel["address"]!),
            ignoreOrder: true
        );
        exchanges.Where(name => name != "" && !name.StartsWith("amq.", StringComparison.Ordinal)).ShouldBe(addresses, ignoreOrder: true);
        foreach (var channel in channels)
        {
            // The broker refuses a declaration that differs from the existing one.
            await DeclareAsync(channel);
        }
    }

    [Fact]
    public async Task Submits_a_run_executes_its_step_and_receives_the_events()
    {
        var events = (await amqp.QueueDeclareAsync(cancellationToken: Token)).QueueName;
        foreach (var channel in Channels.Where(channel => Queue(channel) is null))
        {
            await DeclareAsync(channel);
            await amqp.QueueBindAsync(events, (string)channel["address"]!, "", cancellationToken: Token);
        }

        await using var desk = await BallotProcess.OpenAsync(broker, database, BallotProcess.Refunds(), runs: true);
        var agent = ChannelOf("receive.step.execute.v1");
        await DeclareAsync(agent);
        await amqp.QueueBindAsync((string)Queue(agent)!["name"]!, (string)Exchange(agent)["name"]!, "", cancellationToken: Token);
        await SendAsync("send.agent.announced.v1", (_, body) => body["agentType"] = AgentType);
        await Eventually.Until(async () => (await desk.Runs.GetAgentTypesAsync(Token)).Count == 1, BallotProcess.Soon, "the agent", Token);

        await SendAsync("send.run.submit.v1");
        await ReceiveAsync(events, "receive.run.accepted.v1");
        var command = await ReceiveAsync((string)Queue(agent)!["name"]!, "receive.step.execute.v1");
        await SendAsync(
            "send.step.completed.v1",
            (headers, body) =>
            {
                headers["coord-step-id"] = (string)command["stepId"]!;
                (body["stepId"], body["output"]) = ((string)command["stepId"]!, 42);
            }
        );
        (await ReceiveAsync(events, "receive.run.completed.v1"))["outputs"]!.ToJsonString().ShouldBe("""{"classify":42}""");

        await SendAsync("send.ballot.open.v1", (_, body) => body["policy"] = "unknown");
        await ReceiveAsync(events, "receive.ballot.refused.v1");
        (await desk.CountAsync("dead_letter")).ShouldBe(0);
    }

    private static JsonNode Exchange(JsonNode channel) =>
        channel["bindings"]!["amqp"]!["exchange"] ?? channel["bindings"]!["amqp"]!["x-exchange"]!;

    private static JsonNode? Queue(JsonNode channel) => channel["bindings"]!["amqp"]!["queue"] ?? channel["bindings"]!["amqp"]!["x-queue"];

    private JsonNode ChannelOf(string operation) => Resolve(document["operations"]![operation]!["channel"]!);

    private JsonNode MessageOf(string operation) => Resolve(document["operations"]![operation]!["messages"]![0]!);

    private JsonNode Resolve(JsonNode node) =>
        (string?)node["$ref"] is { } path ? Resolve(path.Split('/').Skip(1).Aggregate(document, (parent, name) => parent[name]!)) : node;

    private async Task DeclareAsync(JsonNode channel)
    {
        var exchange = Exchange(channel);
        await amqp.ExchangeDeclareAsync(
            (string)exchange["name"]!,
            (string)exchange["type"]!,
            (bool)exchange["durable"]!,
            (bool)exchange["autoDelete"]!,
            cancellationToken: Token
        );
        if (Queue(channel) is { } queue)
        {
            await amqp.QueueDeclareAsync(
                (string)queue["name"]!,
                (bool)queue["durable"]!,
                (bool)queue["exclusive"]!,
                (bool)queue["autoDelete"]!,
                queue["x-arguments"]!
                    .AsObject()
                    .ToDictionary(
                        argument => argument.Key,
                        object? (argument) =>
                            argument.Value!.GetValueKind() == JsonValueKind.Number ? (int)argument.Value : (string?)argument.Value
                    ),
                cancellationToken: Token
            );
        }
    }

    /// <summary>Publishes the operation's minimal example.</summary>
    private async Task SendAsync(string operation, Action<JsonNode, JsonNode>? change = null)
    {
        var (message, binding) = (MessageOf(operation), document["operations"]![operation]!["bindings"]!["amqp"]!);
        var example = message["examples"]![0]!.DeepClone();
        change?.Invoke(example["headers"]!, example["payload"]!);
        var properties = new BasicProperties
        {
            MessageId = Guid.NewGuid().ToString(),
            UserId = broker.UserInfo.Split(':')[0],
            ContentType = (string)message["contentType"]!,
            DeliveryMode = (DeliveryModes)(int)binding["deliveryMode"]!,
            Headers = example["headers"]!.AsObject().ToDictionary(header => header.Key, object? (header) => (string?)header.Value),
        };
        var body = JsonSerializer.SerializeToUtf8Bytes(example["payload"]);
        await amqp.BasicPublishAsync((string)ChannelOf(operation)["address"]!, "", (bool)binding["mandatory"]!, properties, body, Token);
    }

    /// <summary>Takes the queue's next message, which must be the operation's, and returns its body.</summary>
    private async Task<JsonNode> ReceiveAsync(string queue, string operation)
    {
        BasicGetResult? delivery = null;
        await Eventually.Until(
            async () => (delivery = await amqp.BasicGetAsync(queue, autoAck: true, Token)) is not null,
            BallotProcess.Soon,
            operation,
            Token
        );
        var (message, headers) = (MessageOf(operation), delivery!.BasicProperties.Headers!);
        delivery.Exchange.ShouldBe((string)ChannelOf(operation)["address"]!);
        delivery.BasicProperties.ContentType.ShouldBe((string)message["contentType"]!);
        Encoding.UTF8.GetString((byte[])headers["coord-contract"]!).ShouldBe((string)message["name"]!);
        Resolve(message["headers"]!["allOf"]![0]!)["required"].Deserialize<string[]>()!.ShouldBeSubsetOf(headers.Keys);
        return JsonNode.Parse(delivery.Body.Span)!;
    }

    private sealed class Echo : IAgent<JsonElement, JsonElement>
    {
        public Task<JsonElement> ExecuteAsync(JsonElement input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(input);
    }
}
