using System.Diagnostics;
using Coordination.Testing;
using DotNet.Testcontainers.Configurations;

namespace Coordination.TestRun;

/// <summary>One RabbitMQ and one PostgreSQL of each kind for all test programs of a run; each test takes a virtual host and a database of its own.</summary>
internal sealed class SharedServers(string root, string configuration, bool hostNetwork) : IAsyncDisposable
{
    private readonly Dictionary<string, Task<Running>> kinds = new(StringComparer.Ordinal);
    private readonly Lock gate = new();

    /// <summary>What tells a test program of them. They are started when they are first asked for.</summary>
    public async Task<IReadOnlyDictionary<string, string>> AddressesAsync(string kind)
    {
        if (kind == "none")
            return new Dictionary<string, string>(StringComparer.Ordinal);
        Task<Running> started;
        lock (gate)
        {
            if (!kinds.TryGetValue(kind, out started!))
                kinds[kind] = started = Running.StartAsync(
                    kind == "native" ? ServerMode.Native : ServerMode.Containers,
                    root,
                    configuration,
                    hostNetwork
                );
        }
        var running = await started;
        return new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["COORDINATION_TEST_RABBITMQ"] = running.Rabbit.Amqp.ToString(),
            ["COORDINATION_TEST_RABBITMQ_MANAGEMENT"] = running.Rabbit.Management.ToString(),
            ["COORDINATION_TEST_RABBITMQ_CONTAINER"] = running.Rabbit.Container ?? "",
            ["COORDINATION_TEST_POSTGRES"] = running.Postgres.ConnectionString,
        };
    }

    /// <summary>
    /// Removes the virtual hosts and databases of a program that has ended. Idle quorum queues use processor time, and a whole run declares thousands of them.
    /// </summary>
    public async Task CleanUpAsync(string kind, string owner)
    {
        Task<Running>? started;
        lock (gate)
        {
            if (!kinds.TryGetValue(kind, out started))
                return;
        }
        var (rabbit, postgres) = await started;
        try
        {
            // A native server's databases are on disk, where dropping them takes minutes and frees no memory.
            await Task.WhenAll(
                rabbit.RemoveVirtualHostsAsync(owner, CancellationToken.None),
                kind == "native" ? Task.CompletedTask : postgres.RemoveDatabasesAsync(owner, CancellationToken.None)
            );
        }
        catch (Exception failure)
        {
            Console.WriteLine($"  {kind}: some virtual hosts or databases stay until the run ends: {failure.Message}");
        }
    }

    /// <summary>Whether both kinds are RabbitMQ and PostgreSQL of the same versions.</summary>
    public async Task<bool> AreAlikeAsync(string one, string other)
    {
        var versions = new List<string>();
        await Task.WhenAll(AddressesAsync(one), AddressesAsync(other));
        foreach (var kind in new[] { one, other })
        {
            var running = await kinds[kind];
            versions.Add($"RabbitMQ {await running.Rabbit.VersionAsync()}, PostgreSQL {await running.Postgres.VersionAsync()}");
            Console.WriteLine($"  {kind}: {versions[^1]}");
        }
        return versions[0] == versions[1];
    }

    /// <summary>
    /// Containers are left to the resource reaper, which removes them as soon as this program has ended.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var (kind, started) in kinds)
        {
            if (!started.IsCompletedSuccessfully || (kind != "native" && TestcontainersSettings.ResourceReaperEnabled))
                continue;
            var running = await started;
            await running.Rabbit.DisposeAsync();
            await running.Postgres.DisposeAsync();
        }
    }

    private sealed record Running(RabbitServer Rabbit, PostgresServer Postgres)
    {
        private const int LongestCause = 160;

        public static async Task<Running> StartAsync(ServerMode mode, string root, string configuration, bool hostNetwork)
        {
            // Testcontainers would fall back to another engine than the one that DOCKER_HOST names.
            if (mode == ServerMode.Containers && !await DockerEngine.AnswersAsync(CancellationToken.None))
                throw new ServerUnavailableException("the Docker engine does not answer: start it, or run ./test.sh --native.");
            var rabbit = StartAsync("RabbitMQ", () => RabbitServer.StartAsync(mode, shared: true, CancellationToken.None, hostNetwork));
            var postgres = StartAsync(
                "PostgreSQL",
                () => PostgresServer.StartAsync(mode, shared: true, durable: false, CancellationToken.None, hostNetwork)
            );
            // Making the tables takes longer than most of what is tested on them.
            await (await postgres).InstallAsync(database => MigrateAsync(root, configuration, database), CancellationToken.None);
            return new Running(await rabbit, await postgres);

            async Task<T> StartAsync<T>(string server, Func<Task<T>> start)
            {
                try
                {
                    return await start();
                }
                catch (Exception failure)
                {
                    var log = Path.Combine("artifacts", "test-results", $"{server}-start.log");
                    Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(root, log))!);
                    await File.WriteAllTextAsync(Path.Combine(root, log), failure.ToString());
                    throw new ServerUnavailableException(Explain(server, mode, failure, log), failure);
                }
            }
        }

        private static string Explain(string server, ServerMode mode, Exception failure, string log)
        {
            var cause = failure.Message.Split(["\n", ". "], StringSplitOptions.None)[0].Trim().TrimEnd('.', ':');
            if (cause.Length > LongestCause)
                cause = cause[..LongestCause] + "…";
            return mode == ServerMode.Containers
                ? $"{server} did not start in a container ({cause}; details in {log}): check that Docker can pull and run images, or run ./test.sh --native."
                : $"{server} did not start as a local process ({cause}; details in {log}): repair its installation, or start a Docker engine and run ./test.sh --containers.";
        }

        private static async Task MigrateAsync(string root, string configuration, string database)
        {
            var program = Path.Combine(root, "artifacts", "bin", "Coordination.Host", configuration, "coordination.dll");
            using var process = Process.Start(
                new ProcessStartInfo("dotnet", [program, "migrate", "--database", database])
                {
                    UseShellExecute = false,
                    RedirectStandardOutput = true,
                    RedirectStandardError = true,
                }
            )!;
            var said = Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
            await process.WaitForExitAsync();
            if (process.ExitCode != 0)
                throw new InvalidOperationException($"The tables could not be made: {string.Concat(await said)}");
        }
    }
}
