using Coordination.Bench.Peers;
using Coordination.Testing;
using Npgsql;

namespace Coordination.Bench.Workloads;

// How each language and engine is deployed.
internal sealed partial class Contestant
{
    public async Task StartAsync(WorkloadOptions options, Provider provider, Servers servers, CancellationToken ct)
    {
        processes.Variables["BENCH_MODEL"] = provider.Url;
        processes.Variables["BENCH_SDKS"] = options.Sdks;
        processes.Variables["PYTHONPATH"] = Path.Combine(options.Sdks, "python", "src");
        processes.Variables["PYTHONDONTWRITEBYTECODE"] = "1";
        if (engine == Engine.Coordination && language != WorkloadOptions.CSharp)
        {
            processes.Variables["COORDINATION_MODEL_SCRIPTED_URL"] = provider.Url;
            await ServeAsync(options, servers, ct);
            return;
        }
        if (engine == Engine.Dbos)
        {
            postgresDatabase = await (await UsePostgresAsync(servers, ct)).NewDatabaseAsync(ct: ct);
            processes.Variables["BENCH_DATABASE"] = Running.Url(new NpgsqlConnectionStringBuilder(postgresDatabase));
        }
        else if (engine == Engine.Coordination && options.OnServers)
        {
            postgresDatabase = await (await UsePostgresAsync(servers, ct)).NewDatabaseAsync(ct: ct);
            var virtualHost = await (await UseRabbitAsync(servers, ct)).NewVirtualHostAsync(ct);
            LogIn(
                new Login(virtualHost.AbsoluteUri, new NpgsqlConnectionStringBuilder(postgresDatabase) { Pooling = true }.ConnectionString)
            );
        }
        else if (engine == Engine.Coordination)
        {
            processes.Variables["Coordination__File"] = sqliteFile = processes.PathOf("runs.db");
        }
        caller = new PipeCaller(await processes.StartReadyAsync(ProgramCommand(), ct));
    }

    private string[] ProgramCommand()
    {
        var name = engine switch
        {
            Engine.None => "plain",
            Engine.Dbos => "on-dbos",
            _ => "durable",
        };
        return language switch
        {
            WorkloadOptions.CSharp => [Environment.ProcessPath!, CSharpProgram.Argument, name],
            WorkloadOptions.Python => ["python3", $"{name}.py"],
            _ => ["node", "--import", "./sdk.ts", $"{name}.ts"],
        };
    }

    /// <summary>Starts <c>coordination serve</c>, or a host and a gateway.</summary>
    private async Task ServeAsync(WorkloadOptions options, Servers servers, CancellationToken ct)
    {
        var (api, tokens) = ($"http://127.0.0.1:{FreePort.Next()}", processes.PathOf("tokens.json"));
        var token = await Installation.TypeAsync(["tokens", "add", "bench", "--role", "operator", "--file", tokens], ct, options.Command);
        caller = new ApiCaller(api, token.Trim());
        processes.Variables["Coordination__Defaults"] = CSharpProgram.Defaults;
        processes.Variables["Coordination__Api__ToolsFile"] = "tools.json";
        processes.Variables["Coordination__Api__TokensFile"] = tokens;
        if (!options.OnServers)
        {
            sqliteFile = processes.PathOf("runs.db");
            await StartCommandAsync("serve", api, ["--database", sqliteFile, "--", .. ProgramCommand()]);
            return;
        }
        var (rabbit, postgres) = (await UseRabbitAsync(servers, ct), await UsePostgresAsync(servers, ct));
        var installation = await Installation.SharedAsync(rabbit, postgres, ct, options.Command);
        postgresDatabase = installation.Host.Database;
        LogIn(installation.Host);
        await StartCommandAsync("host", api, []);
        LogIn(installation.Agent);
        await StartCommandAsync("gateway", $"http://127.0.0.1:{FreePort.Next()}", ["--", .. ProgramCommand()]);

        async Task StartCommandAsync(string command, string url, string[] arguments)
        {
            _ = Processes.ShowWarningsAsync(processes.Start([options.Command, command, "--urls", url, .. arguments]).StandardOutput);
            using var http = new HttpClient();
            await Eventually.Until(
                async () => await http.GetStringAsync(new Uri($"{url}/health/ready"), ct) is not null,
                Processes.StartLimit,
                $"coordination {command} to be ready",
                ct
            );
        }
    }

    private void LogIn(Login login)
    {
        processes.Variables["Coordination__Broker"] = login.Broker;
        processes.Variables["Coordination__Database"] = login.Database;
    }

    private async Task<PostgresServer> UsePostgresAsync(Servers servers, CancellationToken ct)
    {
        var postgres = await servers.PostgresAsync(ct);
        serverIds.Add(await postgres.ProcessIdAsync(ct));
        return postgres;
    }

    private async Task<RabbitServer> UseRabbitAsync(Servers servers, CancellationToken ct)
    {
        var rabbit = await servers.RabbitAsync(ct);
        serverIds.Add(await rabbit.ProcessIdAsync(ct));
        return rabbit;
    }
}
