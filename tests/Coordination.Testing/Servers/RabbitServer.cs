using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using DotNet.Testcontainers.Builders;
using Microsoft.Extensions.Logging.Abstractions;
using RabbitMQ.Client;
using Testcontainers.RabbitMq;

namespace Coordination.Testing;

/// <summary>A RabbitMQ node for tests. Give each test a virtual host of its own: <see cref="NewVirtualHostAsync"/>.</summary>
public sealed class RabbitServer : IAsyncDisposable
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(120);
    private readonly IServerNode? node;
    private readonly bool shared;
    private readonly HttpClient management;

    private RabbitServer(IServerNode? node, bool shared, Uri amqp, Uri management)
    {
        this.node = node;
        this.shared = shared;
        Amqp = amqp;
        this.management = new HttpClient { BaseAddress = management, Timeout = TimeSpan.FromSeconds(30) };
        var credentials = Convert.ToBase64String(Encoding.UTF8.GetBytes(Uri.UnescapeDataString(amqp.UserInfo)));
        this.management.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Basic", credentials);
    }

    /// <summary>The address of the default virtual host, with an administrator's user name and password.</summary>
    public Uri Amqp { get; }

    /// <summary>The management interface; the user of <see cref="Amqp"/> may do everything.</summary>
    public Uri Management => management.BaseAddress!;

    /// <summary>A new, empty virtual host that nobody else uses.</summary>
    public async Task<Uri> NewVirtualHostAsync(CancellationToken ct = default)
    {
        var name = $"test-{ResourceNames.Next()}";
        await PutAsync($"api/vhosts/{name}", new { description = "a test" }, ct);
        var everything = new
        {
            configure = ".*",
            write = ".*",
            read = ".*",
        };
        await PutAsync($"api/permissions/{name}/{Amqp.UserInfo.Split(':')[0]}", everything, ct);
        return new UriBuilder(Amqp) { Path = name }.Uri;
    }

    /// <summary>The address of a virtual host with a new user of these permissions, which are regular expressions.</summary>
    public async Task<Uri> NewUserAsync(
        Uri virtualHost,
        string name,
        string configure,
        string write,
        string read,
        CancellationToken ct = default
    )
    {
        var (user, password) = ($"{name}-{Guid.NewGuid():N}", Guid.NewGuid().ToString("N"));
        await PutAsync($"api/users/{user}", new { password, tags = "" }, ct);
        var allowed = new
        {
            configure,
            write,
            read,
        };
        await PutAsync($"api/permissions/{virtualHost.AbsolutePath.Trim('/')}/{user}", allowed, ct);
        return new UriBuilder(virtualHost) { UserName = user, Password = password }.Uri;
    }

    /// <summary>Gives a user another password. Its connections stay.</summary>
    public Task ChangePasswordAsync(Uri address, string password, CancellationToken ct = default) =>
        PutAsync($"api/users/{address.UserInfo.Split(':')[0]}", new { password, tags = "" }, ct);

    /// <summary>Removes a user and closes its connections.</summary>
    public async Task RemoveUserAsync(Uri address, CancellationToken ct = default)
    {
        var user = new Uri($"api/users/{address.UserInfo.Split(':')[0]}", UriKind.Relative);
        using var answer = await AskAsync(() => management.DeleteAsync(user, ct));
        answer.EnsureSuccessStatusCode();
    }

    /// <summary>Lets the broker copy each message of a virtual host to its exchange amq.rabbitmq.trace.</summary>
    public Task TraceAsync(Uri virtualHost, CancellationToken ct = default) =>
        PutAsync($"api/vhosts/{virtualHost.AbsolutePath.Trim('/')}", new { tracing = true }, ct);

    /// <summary>What the server says it is, for example <c>4.0.5</c>.</summary>
    public async Task<string> VersionAsync(CancellationToken ct = default)
    {
        using var answer = await AskAsync(() => management.GetAsync(new Uri("api/overview", UriKind.Relative), ct));
        answer.EnsureSuccessStatusCode();
        var overview = await answer.Content.ReadFromJsonAsync<JsonElement>(ct);
        return overview.GetProperty("rabbitmq_version").GetString()!;
    }

    /// <summary>Whether it is short of memory or disk, and takes no messages.</summary>
    public async Task<bool> HasAlarmAsync(CancellationToken ct)
    {
        using var answer = await AskAsync(() => management.GetAsync(new Uri("api/health/checks/alarms", UriKind.Relative), ct));
        return answer.StatusCode == HttpStatusCode.ServiceUnavailable;
    }

    /// <summary>Whether <see cref="Ctl"/> reaches it.</summary>
    public bool TakesCommands => node is not null;

    /// <summary>The container it runs in; null where it runs in none, or another process has started it.</summary>
    public string? Container => (node as ContainerNode)?.Id;

    /// <summary>The names of all exchanges and queues of a virtual host; the default exchange has an empty one.</summary>
    public async Task<(IReadOnlyList<string> Exchanges, IReadOnlyList<string> Queues)> NamesAsync(
        Uri virtualHost,
        CancellationToken ct = default
    )
    {
        return (await NamesOfAsync("exchanges"), await NamesOfAsync("queues"));

        async Task<IReadOnlyList<string>> NamesOfAsync(string kind)
        {
            var path = new Uri($"api/{kind}/{virtualHost.AbsolutePath.Trim('/')}?columns=name", UriKind.Relative);
            using var answer = await AskAsync(() => management.GetAsync(path, ct));
            answer.EnsureSuccessStatusCode();
            var found = await answer.Content.ReadFromJsonAsync<JsonElement>(ct);
            return [.. found.EnumerateArray().Select(one => one.GetProperty("name").GetString()!)];
        }
    }

    /// <summary>Runs a line of shell as a person types it at the server.</summary>
    public Task<string> TypeAsync(string line) => Node.RunAsync("/bin/sh", ["-c", line], CancellationToken.None);

    /// <summary>Runs rabbitmqctl and returns what it printed.</summary>
    public Task<string> Ctl(params string[] arguments) => Node.RunAsync("rabbitmqctl", arguments, CancellationToken.None);

    /// <summary>Stops a dedicated server in good order: ports and data are kept.</summary>
    public Task StopAsync(CancellationToken ct = default) => Dedicated.StopAsync(ct);

    /// <summary>Ends a dedicated server without warning (SIGKILL): ports and what is on disk are kept.</summary>
    public Task KillAsync(CancellationToken ct = default) => Dedicated.KillAsync(ct);

    /// <summary>Starts a dedicated server again and returns when it can be used.</summary>
    public async Task StartAsync(CancellationToken ct = default)
    {
        await Dedicated.StartAsync(ct);
        await ReadyAsync(ct);
    }

    /// <summary>The server's first process, for measuring; null when it cannot be seen from here.</summary>
    public Task<int?> ProcessIdAsync(CancellationToken ct) => node?.ProcessIdAsync(ct) ?? Task.FromResult<int?>(null);

    public async ValueTask DisposeAsync()
    {
        management.Dispose();
        if (node is not null)
            await node.DisposeAsync();
    }

    /// <summary>Deletes the virtual hosts whose <see cref="ResourceNames"/> begin with the owner.</summary>
    internal async Task RemoveVirtualHostsAsync(string owner, CancellationToken ct)
    {
        using var list = await AskAsync(() => management.GetAsync(new Uri("api/vhosts?columns=name", UriKind.Relative), ct));
        var hosts = await list.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>(ct);
        var names = hosts.EnumerateArray().Select(host => host.GetProperty("name").GetString()!);
        foreach (var name in names.Where(name => name.StartsWith($"test-{owner}", StringComparison.Ordinal)))
        {
            using var answer = await AskAsync(() => management.DeleteAsync(new Uri($"api/vhosts/{name}", UriKind.Relative), ct));
            answer.EnsureSuccessStatusCode();
        }
    }

    private IServerNode Node =>
        node
        ?? throw new InvalidOperationException(
            "This server was named by COORDINATION_TEST_RABBITMQ: only its network addresses are known."
        );

    private IServerNode Dedicated =>
        shared
            ? throw new InvalidOperationException(
                "All tests of this process share this server. Use TestServers.StartDedicatedRabbitAsync to stop one."
            )
            : Node;

    internal static async Task<RabbitServer> StartAsync(
        ServerMode mode,
        bool shared,
        CancellationToken ct,
        bool hostNetwork = false,
        NativeInstallation? installation = null
    )
    {
        const string user = "coordination";
        var password = Guid.NewGuid().ToString("N");
        int port = FreePort.Next(),
            managementPort = FreePort.Next();
        IServerNode started = mode switch
        {
            ServerMode.Containers when hostNetwork => new ContainerNode(
                OnHostNetwork(port, managementPort, user, password).InMemoryIf(shared, "/var/lib/rabbitmq/mnesia").Build()
            ),
            // The ports are fixed, not left to Docker: Docker gives a container other ports at each start.
            ServerMode.Containers => new ContainerNode(
                new RabbitMqBuilder("rabbitmq:4-management")
                    .WithLogger(NullLogger.Instance)
                    .WithUsername(user)
                    .WithPassword(password)
                    .WithEnvironment(ErlangArguments, IdleSchedulersRest)
                    .WithPortBinding(port, 5672)
                    .WithPortBinding(managementPort, 15672)
                    .Build()
            ),
            _ => new NativeRabbit(port, managementPort, user, password, installation ?? NativeInstallation.Current),
        };
        var server = new RabbitServer(
            started,
            shared,
            new Uri($"amqp://{user}:{password}@127.0.0.1:{port}/"),
            new Uri($"http://127.0.0.1:{managementPort}/")
        );
        try
        {
            await started.StartAsync(ct);
            await server.ReadyAsync(ct);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    internal const string ErlangArguments = "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS";

    /// <summary>Erlang's schedulers spin while they have nothing to do: on a machine full of tests they take the processors of what is tested.</summary>
    internal const string IdleSchedulersRest = "+sbwt none +sbwtdcpu none +sbwtdio none";

    // On the host's network each of a node's ports must be its own: clients, management, metrics, Erlang's name server and the
    // cluster's. Testcontainers' own builder would wait for published ports.
    private static ContainerBuilder OnHostNetwork(int port, int managementPort, string user, string password)
    {
        var configuration = $"""
            listeners.tcp.default = 127.0.0.1:{port}
            management.tcp.port = {managementPort}
            prometheus.tcp.port = {FreePort.Next()}
            management_agent.disable_metrics_collector = true

            """;
        return new ContainerBuilder("rabbitmq:4-management")
            .WithLogger(NullLogger.Instance)
            .WithEnvironment("RABBITMQ_DEFAULT_USER", user)
            .WithEnvironment("RABBITMQ_DEFAULT_PASS", password)
            .WithEnvironment("RABBITMQ_NODENAME", $"coordination-{port}@localhost")
            .WithEnvironment("RABBITMQ_DIST_PORT", $"{FreePort.Next()}")
            .WithEnvironment("ERL_EPMD_PORT", $"{FreePort.Next()}")
            .WithEnvironment(ErlangArguments, IdleSchedulersRest)
            .WithResourceMapping(Encoding.UTF8.GetBytes(configuration), FilePath.Of("/etc/rabbitmq/conf.d/90-ports.conf"))
            .WithCreateParameterModifier(DockerEngine.UseHostNetwork);
    }

    internal static async Task<RabbitServer> AttachAsync(string address, CancellationToken ct)
    {
        var amqp = new Uri(address);
        var managementAddress = Environment.GetEnvironmentVariable("COORDINATION_TEST_RABBITMQ_MANAGEMENT") is { Length: > 0 } given
            ? given
            : $"http://{amqp.Host}:15672/";
        var container = Environment.GetEnvironmentVariable("COORDINATION_TEST_RABBITMQ_CONTAINER") is { Length: > 0 } id
            ? new RunningContainer(id)
            : null;
        var server = new RabbitServer(container, shared: true, amqp, new Uri(managementAddress));
        await server.ReadyAsync(ct);
        return server;
    }

    private async Task ReadyAsync(CancellationToken ct)
    {
        var factory = new ConnectionFactory { Uri = Amqp, RequestedConnectionTimeout = TimeSpan.FromSeconds(5) };
        string? ended = null;
        await Eventually.Until(
            async () =>
            {
                ended = node?.Ended();
                if (ended is not null)
                    return true;
                // First what costs the starting broker little: a refused log-in is a page of log.
                using var answer = await management.GetAsync(new Uri("api/vhosts", UriKind.Relative), ct);
                if (!answer.IsSuccessStatusCode)
                    return false;
                await using var connection = await factory.CreateConnectionAsync(ct);
                return connection.IsOpen;
            },
            StartLimit,
            $"RabbitMQ at 127.0.0.1:{Amqp.Port} to accept a connection",
            ct
        );
        if (ended is not null)
            throw new ServerUnavailableException($"RabbitMQ ended while it started. Its last lines:\n{ended}");
    }

    private async Task PutAsync(string path, object body, CancellationToken ct)
    {
        using var answer = await AskAsync(() => management.PutAsJsonAsync(new Uri(path, UriKind.Relative), body, ct));
        if (!answer.IsSuccessStatusCode)
            throw new InvalidOperationException(
                $"PUT {path} was answered {(int)answer.StatusCode}: {await answer.Content.ReadAsStringAsync(ct)}"
            );
    }

    /// <summary>
    /// The broker closes a connection that was idle for a minute, at times just when a request is on its way. All that is asked here may be asked again.
    /// </summary>
    private static async Task<HttpResponseMessage> AskAsync(Func<Task<HttpResponseMessage>> request)
    {
        for (var times = 1; ; times++)
        {
            try
            {
                return await request();
            }
            catch (HttpRequestException lost) when (lost.StatusCode is null)
            {
                if (times == 3)
                    throw new ServerUnavailableException($"RabbitMQ's management interface does not answer: {lost.Message}", lost);
            }
        }
    }
}
