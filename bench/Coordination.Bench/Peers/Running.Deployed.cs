using Coordination.Testing;

namespace Coordination.Bench.Peers;

// What a Python or TypeScript team deploys.
internal sealed partial class Running
{
    /// <summary>The caller's token for our HTTP API; null for any other contender.</summary>
    public string? Token { get; private set; }

    /// <summary>Starts <c>coordination host</c> and <c>coordination gateway</c> with the defaults 0.7 and no other tuning.</summary>
    public static async Task<Running> DeployAsync(
        Contender contender,
        RabbitServer rabbit,
        PostgresServer postgres,
        CancellationToken ct,
        int? modelPort = null
    )
    {
        var (installation, rows) = (await Installation.SharedAsync(rabbit, postgres, ct), await RowsAsync(postgres, ct));
        var (others, api) = (Path.Combine(AppContext.BaseDirectory, "others"), $"http://127.0.0.1:{FreePort.Next()}");
        var model = $"http://127.0.0.1:{modelPort ?? FreePort.Next()}/v1";
        var running = new Running { Address = new Uri(api + contender.Path), Rows = new Rows(rows.ConnectionString) };
        var tokens = Path.Combine(running.folder.FullName, "tokens.json");
        try
        {
            await running.Rows.CreateAsync(ct);
            running.Token = (await Installation.TypeAsync(["tokens", "add", "peer", "--role", "operator", "--file", tokens], ct)).Trim();
            var interpreter = contender.Program.EndsWith(".py", StringComparison.Ordinal) ? "python3" : "node";
            await StartCommandAsync("host", api, installation.Host);
            await StartCommandAsync(
                "gateway",
                $"http://127.0.0.1:{FreePort.Next()}",
                installation.Agent,
                "--",
                interpreter,
                contender.Program
            );
            return running;
        }
        catch
        {
            await running.DisposeAsync();
            throw;
        }

        async Task StartCommandAsync(string command, string url, Login login, params string[] program)
        {
            var environment = new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["Coordination__Defaults"] = "0.7",
                ["Coordination__Broker"] = login.Broker,
                ["Coordination__Database"] = login.Database,
                ["Coordination__Api__ToolsFile"] = "tools.json",
                ["Coordination__Api__TokensFile"] = tokens,
                ["COORDINATION_MODEL_SCRIPTED_URL"] = model,
                ["PEER_MODEL"] = model,
                ["PEER_ROWS"] = Url(rows),
                ["NODE_ENV"] = "production",
            };
            var process = Launch(Installation.Command, [command, "--urls", url, .. program], others, environment);
            running.processes.Add(process);
            _ = process.StandardOutput.BaseStream.CopyToAsync(Stream.Null, CancellationToken.None);
            using var http = new HttpClient();
            await Eventually.Until(
                async () => await http.GetStringAsync(new Uri($"{url}/health/ready"), ct) is not null,
                StartLimit,
                $"coordination {command} to be ready",
                ct
            );
        }
    }
}
