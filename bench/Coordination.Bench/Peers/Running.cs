using System.Diagnostics;
using System.Globalization;
using Coordination.Testing;
using Npgsql;

namespace Coordination.Bench.Peers;

/// <summary>A contender's processes, with a database and a virtual host of their own.</summary>
internal sealed partial class Running : IAsyncDisposable
{
    private const int ConcurrencyApart = 256;
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(60);
    private readonly List<Process> processes = [];
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-peer-");

    public required Uri Address { get; init; }

    public required Rows Rows { get; init; }

    /// <exception cref="InvalidOperationException">It ended before it was ready.</exception>
    public static async Task<Running> StartAsync(
        Contender contender,
        RabbitServer rabbit,
        PostgresServer postgres,
        string others,
        string? database,
        CancellationToken ct
    )
    {
        if (contender.IsDeployed)
            return await DeployAsync(contender, rabbit, postgres, ct);
        if (contender.IsApart)
            return await StartAsync(
                await Installation.SharedAsync(rabbit, postgres, ct),
                postgres,
                ct,
                contender.HasDefaults ? null : ConcurrencyApart,
                contender.Work,
                hasBatchLoop: contender.HasBatchLoop
            );
        var rows = await RowsAsync(postgres, ct);
        var state = new NpgsqlConnectionStringBuilder(database ?? await postgres.NewDatabaseAsync(ct: ct))
        {
            Pooling = true,
            MaxPoolSize = 100,
        };
        var (port, front) = (FreePort.Next(), FreePort.Next());
        var isRestate = contender.Server is not null;
        var running = new Running
        {
            Address = new Uri($"http://127.0.0.1:{(isRestate ? front : port)}{contender.Path}"),
            Rows = new Rows(rows.ConnectionString),
        };
        try
        {
            await running.Rows.CreateAsync(ct);
            var isOurs = contender.Program == Contender.Ours;
            var environment = new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["PEER_PORT"] = $"{port}",
                ["PEER_PART"] = $"{Part.All}",
                ["PEER_ROWS"] = isOurs ? rows.ConnectionString : Url(rows),
                ["PEER_DATABASE"] = isOurs ? state.ConnectionString : Url(state),
                ["PEER_WORK"] = $"{contender.Work}",
                // Within a process, a result shares its step's commit only while a slot is free: twice as many slots as callers.
                ["PEER_CONCURRENCY"] = "512",
                ["PEER_BROKER"] = (await rabbit.NewVirtualHostAsync(ct)).AbsoluteUri,
                ["NODE_ENV"] = "production",
                ["RESTATE_LOGGING"] = "ERROR",
            };
            if (isRestate)
                await running.StartServerAsync(
                    Path.Combine(others, "node_modules", ".bin", contender.Server!),
                    front,
                    port,
                    others,
                    environment,
                    ct
                );
            else
                await running.StartProgramAsync(
                    isOurs ? Environment.ProcessPath! : "node",
                    isOurs ? OurProgram.Argument : contender.Program,
                    others,
                    environment,
                    ct
                );
            return running;
        }
        catch
        {
            await running.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts our host and then our workers, a process each. A null concurrency leaves all settings at their defaults.</summary>
    public static async Task<Running> StartAsync(
        Installation installation,
        PostgresServer postgres,
        CancellationToken ct,
        int? concurrency = ConcurrencyApart,
        AgentWork work = AgentWork.Row,
        int workers = 1,
        bool hasBatchLoop = true
    )
    {
        var rows = (await RowsAsync(postgres, ct)).ConnectionString;
        var port = FreePort.Next();
        var running = new Running { Address = new Uri($"http://127.0.0.1:{port}/run"), Rows = new Rows(rows) };
        try
        {
            await running.Rows.CreateAsync(ct);
            await StartPartAsync(installation.OnlyTeams ? Part.HostOfTeams : Part.Host, port, installation.Host);
            for (var worker = 0; worker < workers; worker++)
                await StartPartAsync(Part.Agent, FreePort.Next(), installation.Agent);
            return running;
        }
        catch
        {
            await running.DisposeAsync();
            throw;
        }

        Task StartPartAsync(Part part, int own, Login login) =>
            running.StartProgramAsync(
                Environment.ProcessPath!,
                OurProgram.Argument,
                running.folder.FullName,
                new Dictionary<string, string>(StringComparer.Ordinal)
                {
                    ["PEER_PORT"] = $"{own}",
                    ["PEER_PART"] = $"{part}",
                    ["PEER_ROWS"] = rows,
                    ["PEER_DATABASE"] = login.Database,
                    ["PEER_WORK"] = $"{work}",
                    ["PEER_CONCURRENCY"] = $"{concurrency}",
                    ["PEER_BROKER"] = login.Broker,
                    ["PEER_BATCHES"] = $"{hasBatchLoop}",
                },
                ct
            );
    }

    private static async Task<NpgsqlConnectionStringBuilder> RowsAsync(PostgresServer postgres, CancellationToken ct) =>
        new(await postgres.NewDatabaseAsync(ct: ct))
        {
            Pooling = true,
            MaxPoolSize = 50,
            NoResetOnClose = true,
        };

    private async Task StartServerAsync(
        string server,
        int front,
        int port,
        string others,
        Dictionary<string, string> environment,
        CancellationToken ct
    )
    {
        var (admin, node) = (FreePort.Next(), FreePort.Next());
        var settings = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["RESTATE_BASE_DIR"] = folder.FullName,
            ["RESTATE_BIND_ADDRESS"] = $"127.0.0.1:{node}",
            ["RESTATE_ADVERTISED_ADDRESS"] = $"http://127.0.0.1:{node}",
            ["RESTATE_ADMIN__BIND_ADDRESS"] = $"127.0.0.1:{admin}",
            ["RESTATE_INGRESS__BIND_ADDRESS"] = $"127.0.0.1:{front}",
            ["RESTATE_LOG_FILTER"] = "error",
            ["RESTATE_DISABLE_TELEMETRY"] = "true",
        };
        processes.Add(Launch(server, [], others, settings));
        await StartProgramAsync("node", "restate.mjs", others, environment, ct);
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{admin}/") };
        await Eventually.Until(
            async () =>
            {
                using var answer = await http.PostAsJsonAsync("deployments", new { uri = $"http://127.0.0.1:{port}" }, ct);
                return answer.IsSuccessStatusCode;
            },
            StartLimit,
            "Restate to know the services",
            ct
        );
    }

    private async Task StartProgramAsync(
        string program,
        string argument,
        string folder,
        Dictionary<string, string> environment,
        CancellationToken ct
    )
    {
        var process = Launch(program, [argument], folder, environment);
        processes.Add(process);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(StartLimit);
        while (await process.StandardOutput.ReadLineAsync(limit.Token) is { } line)
        {
            if (line == "ready")
            {
                // Whatever it says later must not fill the pipe.
                _ = process.StandardOutput.ReadToEndAsync(CancellationToken.None);
                return;
            }
        }
        throw new InvalidOperationException($"{program} {argument} ended before it was ready.");
    }

    private static Process Launch(string program, string[] arguments, string folder, Dictionary<string, string> environment)
    {
        var info = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = folder,
            UseShellExecute = false,
            RedirectStandardOutput = true,
        };
        // A process of .NET that is killed would leave the sockets of its diagnostics behind.
        info.Environment.TryAdd("DOTNET_EnableDiagnostics", "0");
        // Otherwise the JIT compiler would go on optimizing long after the warm-up.
        info.Environment["DOTNET_TieredPGO"] = "0";
        info.Environment["DOTNET_TC_CallCountingDelayMs"] = "0";
        if (program == Installation.Command)
        {
            // The command has its own settings for garbage collection.
            info.Environment.Remove("DOTNET_gcServer");
            info.Environment.Remove("DOTNET_GCDynamicAdaptationMode");
        }
        foreach (var (name, value) in environment)
            info.Environment[name] = value;
        return Process.Start(info)!;
    }

    /// <summary>Resident memory of each process, in bytes, in the order of their start.</summary>
    public long[] Memory() => [.. processes.Select(Resident)];

    private static long Resident(Process process) =>
        File.ReadLines($"/proc/{process.Id}/status")
            .Where(line => line.StartsWith("VmRSS:", StringComparison.Ordinal))
            .Select(line => long.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture) * 1_024)
            .Single();

    /// <summary>Processor time of all its processes so far.</summary>
    public double CpuSeconds() => processes.Sum(process => ProcessTree.CpuSeconds(process.Id) ?? 0);

    public static string Url(NpgsqlConnectionStringBuilder address) =>
        $"postgresql://{address.Username}:{address.Password}@{address.Host}:{address.Port}/{address.Database}";

    public async ValueTask DisposeAsync()
    {
        foreach (var process in processes)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
            process.Dispose();
        }
        await Rows.DisposeAsync();
        folder.Delete(recursive: true);
    }
}
