using System.Diagnostics;
using System.Text;
using Coordination.Contracts;
using Coordination.Testing;
using RabbitMQ.Client;

namespace Coordination.Host.Tests.Manual;

/// <summary>The program of docs/guides/other-languages.md on a real broker, with a <c>work</c> function that returns as many characters as it is asked for.</summary>
[Trait("needs", "servers")]
public sealed class The_Python_agent : IAsyncLifetime
{
    private const string Queue = "agent-writer";
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);
    private IConnection connection = null!;
    private IChannel channel = null!;
    private Process agent = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var broker = await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel);
        connection = await new ConnectionFactory { Uri = broker }.CreateConnectionAsync(Cancel);
        channel = await connection.CreateChannelAsync(cancellationToken: Cancel);
        foreach (var name in new[] { "coordination-runs", "coordination-registry" })
        {
            await channel.ExchangeDeclareAsync(name, ExchangeType.Fanout, cancellationToken: Cancel);
            await channel.QueueDeclareAsync(name, durable: true, exclusive: false, autoDelete: false, cancellationToken: Cancel);
            await channel.QueueBindAsync(name, name, "", cancellationToken: Cancel);
        }
        var source = await File.ReadAllTextAsync(
            Path.Combine(ManualBlock.Root, "tests/Coordination.EndToEnd.Tests/Outside/agent.py"),
            Cancel
        );
        var program = source.Replace("""{"sum": sum(numbers)}""", "'x' * sum(numbers)", StringComparison.Ordinal);
        // The system's python3 has the system's pika.
        agent = Process.Start(
            new ProcessStartInfo("/usr/bin/python3", ["-c", program, broker.ToString(), "writer"])
            {
                RedirectStandardError = true,
                UseShellExecute = false,
            }
        )!;
        await NextAsync("coordination-registry");
        await Eventually.Until(async () => await channel.ConsumerCountAsync(Queue, Cancel) == 1, MaxWait, "the agent to consume", Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        agent.Kill();
        agent.Dispose();
        await channel.DisposeAsync();
        await connection.DisposeAsync();
    }

    [Fact]
    public async Task Fails_a_step_whose_reply_is_too_large_and_completes_the_next()
    {
        var limit = new ContractLimits().MaxBodyBytes;

        (await ReplyAsync(limit)).ShouldBe("step.failed.v1");
        (await ReplyAsync(limit - 200)).ShouldBe("step.completed.v1");
    }

    [Fact]
    public async Task Exits_with_an_error_when_the_broker_cancels_its_consumer()
    {
        await channel.QueueDeleteAsync(Queue, cancellationToken: Cancel);

        await agent.WaitForExitAsync(Cancel).WaitAsync(MaxWait, Cancel);
        agent.ExitCode.ShouldBe(1);
        (await agent.StandardError.ReadToEndAsync(Cancel)).ShouldContain(Queue);
    }

    /// <summary>Sends a step and returns the contract of the reply.</summary>
    private async Task<string> ReplyAsync(int characters)
    {
        var properties = new BasicProperties
        {
            MessageId = $"{Guid.NewGuid()}",
            Headers = new Dictionary<string, object?>(StringComparer.Ordinal) { ["coord-contract"] = "step.execute.v1" },
        };
        var body = $$$"""{"runId":"{{{Guid.NewGuid()}}}","stepId":"write","attempt":1,"input":{"numbers":[{{{characters}}}]}}""";
        await channel.BasicPublishAsync(Queue, "", mandatory: true, properties, Encoding.UTF8.GetBytes(body), Cancel);
        return Encoding.UTF8.GetString((byte[])(await NextAsync("coordination-runs")).BasicProperties.Headers!["coord-contract"]!);
    }

    private async Task<BasicGetResult> NextAsync(string queue)
    {
        BasicGetResult? message = null;
        await Eventually.Until(
            async () => (message = await channel.BasicGetAsync(queue, autoAck: true, Cancel)) is not null,
            MaxWait,
            $"a message in {queue}",
            Cancel
        );
        return message!;
    }
}
