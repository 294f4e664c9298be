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
        var variables = ServerKinds.VariablesOf(kind, root);
        if (kind == ServerKinds.None)
            return variables;
        var (rabbit, postgres) = await OfKind(kind);
        variables["COORDINATION_TEST_RABBITMQ"] = rabbit.Amqp.ToString();
        variables["COORDINATION_TEST_RABBITMQ_MANAGEMENT"] = rabbit.Management.ToString();
        variables["COORDINATION_TEST_RABBITMQ_CONTAINER"] = rabbit.Container ?? "";
        variables["COORDINATION_TEST_POSTGRES"] = postgres.ConnectionString;
        return variables;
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
                kind is ServerKinds.Native or ServerKinds.Newest
                    ? Task.CompletedTask
                    : postgres.RemoveDatabasesAsync(owner, CancellationToken.None)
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
        var versions = await Task.WhenAll(VersionsAsync(one), VersionsAsync(other));
        return versions[0] == versions[1];
    }

    /// <summary>Asks the servers of a kind for their versions.</summary>
    public async Task<string> VersionsAsync(string kind) => await (await OfKind(kind)).VersionsAsync();

    /// <summary>
    /// Containers are left to the resource reaper, which removes them as soon as this program has ended.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var (kind, started) in kinds)
        {
            if (!started.IsCompletedSuccessfully || (kind == ServerKinds.Containers && TestcontainersSettings.ResourceReaperEnabled))
                continue;
            var running = await started;
            if (kind == ServerKinds.Running)
                await running.Postgres.UninstallAsync(CancellationToken.None);
            await running.Rabbit.DisposeAsync();
            await running.Postgres.DisposeAsync();
        }
    }

    private Task<Running> OfKind(string kind)
    {
        lock (gate)
        {
            if (!kinds.TryGetValue(kind, out var started))
                kinds[kind] = started = Running.StartAsync(kind, root, configuration, hostNetwork);
            return started;
        }
    }

    private sealed record Running(RabbitServer Rabbit, PostgresServer Postgres)
    {
        private const int LongestCause = 160;

        public static async Task<Running> StartAsync(string kind, string root, string configuration, bool hostNetwork)
        {
            var ct = CancellationToken.None;
            var mode = kind == ServerKinds.Containers ? ServerMode.Containers : ServerMode.Native;
            var installation = ServerKinds.InstallationOf(kind, root);
            // Testcontainers would fall back to another engine than the one that DOCKER_HOST names.
            if (mode == ServerMode.Containers && !await DockerEngine.AnswersAsync(ct))
                throw new ServerUnavailableException("the Docker engine does not answer: start it, or run ./test.sh --native.");
            var rabbit = StartAsync(
                "RabbitMQ",
                () =>
                    kind == ServerKinds.Running
                        ? TestServers.Rabbit(ct)
                        : RabbitServer.StartAsync(mode, shared: true, ct, hostNetwork, installation)
            );
            var postgres = StartAsync(
                "PostgreSQL",
                () =>
                    kind == ServerKinds.Running
                        ? TestServers.Postgres(ct)
                        : PostgresServer.StartAsync(mode, shared: true, durable: false, ct, hostNetwork, installation)
            );
            // Making the tables takes longer than most of what is tested on them.
            await (await postgres).InstallAsync(database => MigrateAsync(root, configuration, database), ct);
            var running = new Running(await rabbit, await postgres);
            Console.WriteLine($"  {kind}: {await running.VersionsAsync()}");
            return running;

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
                    throw new ServerUnavailableException(Explain(server, kind, failure, log), failure);
                }
            }
        }

        public async Task<string> VersionsAsync() => $"RabbitMQ {await Rabbit.VersionAsync()}, PostgreSQL {await Postgres.VersionAsync()}";

        private static string Explain(string server, string kind, Exception failure, string log)
        {
            var cause = failure.Message.Split(["\n", ". "], StringSplitOptions.None)[0].Trim().TrimEnd('.', ':');
            if (cause.Length > LongestCause)
                cause = cause[..LongestCause] + "…";
            var details = $"({cause}; details in {log})";
            return kind switch
            {
                ServerKinds.Containers =>
                    $"{server} did not start in a container {details}: check that Docker can pull and run images, or run ./test.sh --native.",
                ServerKinds.Running =>
                    $"{server} cannot be used {details}: check the variables COORDINATION_TEST_RABBITMQ, COORDINATION_TEST_RABBITMQ_MANAGEMENT and COORDINATION_TEST_POSTGRES.",
                ServerKinds.Newest =>
                    $"{server} did not start from artifacts/newest-servers {details}: delete that folder to install it again. Under root, the user nobody must be able to read it.",
                _ =>
                    $"{server} did not start as a local process {details}: repair its installation, or start a Docker engine and run ./test.sh --containers.",
            };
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
