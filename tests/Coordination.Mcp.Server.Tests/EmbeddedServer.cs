using Coordination.Mcp.Server.Tests;
using Coordination.Mcp.Server.Worker;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using ModelContextProtocol.Client;

[assembly: AssemblyFixture(typeof(EmbeddedServer))]

namespace Coordination.Mcp.Server.Tests;

/// <summary>An application with host, agents and MCP server in one process, on SQLite.</summary>
public sealed class EmbeddedServer : IAsyncLifetime
{
    private readonly string folder = Directory.CreateTempSubdirectory("coordination-").FullName;
    private WebApplication running = null!;

    internal static string Tools { get; } = Path.Combine(AppContext.BaseDirectory, "tools.json");
    internal Issuer Issuer { get; } = new();
    internal string Url { get; } = $"http://127.0.0.1:{FreePort.Next()}/mcp";
    internal Sagas.Erasure.Eraser Eraser => ActivatorUtilities.CreateInstance<Sagas.Erasure.Eraser>(running.Services);

    internal RunClient Runs => running.Services.GetRequiredService<RunClient>();
    internal string Database => Path.Combine(folder, "runs.db");

    public async ValueTask InitializeAsync()
    {
        await Issuer.StartAsync();
        var (tools, authority, address) = (Tools, Issuer.Url, new Uri(Url));
        var builder = Builder(Url, Database);
        builder.Services.AddToolAgents();
        builder.Services.AddCoordinationMcpServer(mcp =>
        {
            mcp.ToolsFile = tools;
            mcp.Authority = authority;
            mcp.Address = address;
            mcp.Scopes.Add("api://agents/run");
            mcp.TenantsOf = user => user.FindAll("tenants").Select(claim => claim.Value);
        });
        var app = builder.Build();
        app.MapCoordinationMcpServer("/mcp");
        running = app;
        await app.StartAsync();
        await Eventually.Until(async () => (await Runs.GetAgentTypesAsync()).Count == ToolAgents.Count, RawClient.Deadline, "the agents");
    }

    internal static WebApplicationBuilder Builder(string url, string database, string environment = "Production")
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = environment });
        builder.Logging.SetMinimumLevel(LogLevel.Error);
        builder.WebHost.UseUrls(new Uri(url).GetLeftPart(UriPartial.Authority));
        builder.Services.AddCoordination(coordination =>
            coordination.UseInMemory().UseSqlite(database).AddRuns(runs => runs.MaxDescendants = 1)
        );
        return builder;
    }

    internal RawClient As(string subject, string roles = "operator", string tenants = "acme") =>
        new(Url, Issuer.Token(Url, subject, roles, tenants));

    internal Task<McpClient> OfficialAsync(string subject, McpClientOptions? options = null)
    {
        var headers = new Dictionary<string, string>(StringComparer.Ordinal) { ["Authorization"] = $"Bearer {As(subject, "admin").Token}" };
        var transport = new HttpClientTransport(
            new()
            {
                Endpoint = new Uri(Url),
                AdditionalHeaders = headers,
                TransportMode = HttpTransportMode.StreamableHttp,
            }
        );
        return McpClient.CreateAsync(transport, options, cancellationToken: TestContext.Current.CancellationToken);
    }

    internal Task<List<string>> AuditAsync(string subject) =>
        QueryAsync($"SELECT via || ' ' || kind || ' ' || outcome FROM coord_v1_audit WHERE actor = '{subject}@example.org' ORDER BY id");

    internal Task<List<string>> RunsOfAsync(string subject) =>
        QueryAsync($"SELECT tenant || ' ' || name FROM coord_v1_runs WHERE requester = 'mcp:{subject}'");

    internal async Task<List<string>> QueryAsync(string sql)
    {
        await using var connection = new SqliteConnection($"Data Source={Database};Pooling=false");
        await connection.OpenAsync();
        await using var command = new SqliteCommand(sql, connection);
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new List<string>();
        while (await reader.ReadAsync())
            rows.Add(reader.GetString(0));
        return rows;
    }

    public async ValueTask DisposeAsync()
    {
        await running.StopAsync();
        await running.DisposeAsync();
        await Issuer.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }
}
