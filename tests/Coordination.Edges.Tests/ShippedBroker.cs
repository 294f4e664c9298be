using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Coordination.Testing;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Containers;
using RabbitMQ.Client;

namespace Coordination.Edges.Tests;

/// <summary>A broker that was started with the files of deploy/rabbitmq.</summary>
public sealed class ShippedBroker : IAsyncLifetime
{
    private const string Password = "a-password-for-this-test";
    private readonly int port = FreePort.Next();
    private IContainer broker = null!;

    public async ValueTask InitializeAsync()
    {
        var folder = Path.Combine(Root(), "deploy", "rabbitmq");
        var definitions = await File.ReadAllTextAsync(Path.Combine(folder, "definitions.json"));
        foreach (var name in new[] { "broker-admin", "broker-host", "broker-agent" })
        {
            definitions = definitions.Replace($"@{name}@", Hash(Password), StringComparison.Ordinal);
        }

        broker = new ContainerBuilder("rabbitmq:4-management")
            .WithPortBinding(port, 5672)
            .WithResourceMapping(Encoding.UTF8.GetBytes(definitions), FilePath.Of("/run/coordination/definitions.json"))
            .WithResourceMapping(
                await File.ReadAllBytesAsync(Path.Combine(folder, "coordination.conf")),
                FilePath.Of("/etc/rabbitmq/conf.d/20-coordination.conf")
            )
            .Build();
        await broker.StartAsync(TestContext.Current.CancellationToken);
        await Eventually.Until(
            async () =>
            {
                await using var connection = await ConnectAsync("coordination-host");
                return connection.IsOpen;
            },
            TimeSpan.FromSeconds(90),
            "the broker to accept a connection"
        );
    }

    public ValueTask DisposeAsync() => broker.DisposeAsync();

    public Uri Address(string user) => new($"amqp://{user}:{Password}@127.0.0.1:{port}/coordination");

    public Task<IConnection> ConnectAsync(string user) =>
        new ConnectionFactory { Uri = Address(user), AutomaticRecoveryEnabled = false }.CreateConnectionAsync();

    public async Task<string> CtlAsync(params string[] arguments)
    {
        var result = await broker.ExecAsync(["rabbitmqctl", .. arguments]);
        result.ExitCode.ShouldBe(0, result.Stdout + result.Stderr);
        return result.Stdout;
    }

    /// <summary>RabbitMQ's own form, as deploy/secrets.sh makes it.</summary>
    private static string Hash(string password)
    {
        var salt = RandomNumberGenerator.GetBytes(4);
        return Convert.ToBase64String([.. salt, .. SHA256.HashData([.. salt, .. Encoding.UTF8.GetBytes(password)])]);
    }

    private static string Root([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", ".."));
}
