using System.Security.Claims;
using System.Text.Encodings.Web;
using Coordination.Hosting;
using Coordination.Workers;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Coordination.Api.Tests;

/// <summary>An application with host, agents and the HTTP API in one process, on SQLite and a loopback port.</summary>
public abstract class ApiApplication : IAsyncLifetime
{
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);

    private readonly string folder = Directory.CreateTempSubdirectory("coordination-").FullName;

    internal WebApplication App { get; private set; } = null!;

    /// <summary>For example <c>http://127.0.0.1:20000</c>.</summary>
    internal string Origin { get; } = $"http://127.0.0.1:{FreePort.Next()}";

    /// <summary>The API's address, with a slash at its end.</summary>
    internal string Url => $"{Origin}/api/v1/";

    internal string Database => Path.Combine(folder, "runs.db");
    internal RunClient Runs => App.Services.GetRequiredService<RunClient>();

    protected virtual string Environment => Environments.Production;

    /// <summary>An entry may have this deadline, but the host rejects its runs.</summary>
    protected static TimeSpan RejectedDeadline => TimeSpan.FromDays(30);

    protected virtual string Defaults => TestDefaults.Newest;

    /// <summary>Returns a token that <see cref="AddTokens"/> accepts. Roles and tenants are separated by commas.</summary>
    internal static string Token(string subject, string roles = "", string tenants = "acme") => $"{subject}~{roles}~{tenants}";

    internal ApiClient As(string subject, string roles = "", string tenants = "acme") => new(Url, Token(subject, roles, tenants));

    public virtual async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = Environment });
        builder.Logging.SetMinimumLevel(LogLevel.Error);
        builder.WebHost.UseUrls(Origin);
        builder.Configuration["Coordination:Defaults"] = Defaults;
        builder.AddCoordination(coordination =>
        {
            coordination.Runs.MaxDeadline = RejectedDeadline - TimeSpan.FromDays(1);
            ChooseStore(coordination);
        });
        Configure(builder);
        App = builder.Build();
        Map(App);
        using var late = new CancellationTokenSource(Deadline);
        await StartAsync(late.Token);
    }

    protected virtual void ChooseStore(CoordinationOptions coordination) => coordination.File = Database;

    protected virtual async Task StartAsync(CancellationToken cancellationToken)
    {
        await App.StartAsync(cancellationToken);
        var catalog = App.Services.GetRequiredService<ToolCatalog>();
        var types = catalog.Tools.SelectMany(tool => tool.Plan.Steps).Select(step => step.AgentType).ToHashSet();
        await Eventually.Until(async () => types.IsSubsetOf(await Runs.GetAgentTypesAsync()), Deadline, "the agents", cancellationToken);
    }

    /// <summary>Adds the authentication, the agents and the API.</summary>
    protected abstract void Configure(WebApplicationBuilder builder);

    protected virtual void Map(WebApplication app) { }

    protected static void AddTokens(WebApplicationBuilder builder) =>
        builder.Services.AddAuthentication("test").AddScheme<AuthenticationSchemeOptions, Tokens>("test", null);

    protected static IEnumerable<string> TenantsOf(ClaimsPrincipal user) => user.FindAll("tenant").Select(claim => claim.Value);

    /// <summary>Returns the first column of each row.</summary>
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

    public virtual async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (App is not null)
        {
            if (App.Lifetime.ApplicationStarted.IsCancellationRequested)
                await App.StopAsync();
            await App.DisposeAsync();
        }
        Directory.Delete(folder, recursive: true);
    }

    private sealed class Tokens(IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logs, UrlEncoder encoder)
        : AuthenticationHandler<AuthenticationSchemeOptions>(options, logs, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync()
        {
            var token = Request.Cookies["token"] ?? Request.Headers.Authorization.ToString().Replace("Bearer ", "");
            if (token.Split('~') is not [var subject, var roles, var tenants])
                return Task.FromResult(AuthenticateResult.NoResult());
            Claim[] claims = [new("sub", subject), .. Claims("role", roles), .. Claims("tenant", tenants)];
            var user = new ClaimsPrincipal(new ClaimsIdentity(claims, Scheme.Name));
            return Task.FromResult(AuthenticateResult.Success(new AuthenticationTicket(user, Scheme.Name)));
        }

        private static IEnumerable<Claim> Claims(string type, string values) =>
            values.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(value => new Claim(type, value));
    }
}
