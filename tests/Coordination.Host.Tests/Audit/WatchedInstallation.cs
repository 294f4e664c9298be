using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Host.Tests.Databases;
using Coordination.Monitor;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;
using ParkedMessage = Coordination.Persistence.ParkedMessage;

namespace Coordination.Host.Tests.Audit;

/// <summary>A running installation whose commands, monitor and HTTP API use connections that a <see cref="WriteLog"/> watches.</summary>
public sealed class WatchedInstallation : Application
{
    private const string Tools = """
        { "tools": [
          { "name": "ask", "description": "Asks.", "agentType": "asker", "callerAnswers": ["ok"], "messages": ["note"] },
          { "name": "vote", "description": "Votes.", "agentType": "proposer", "callerBallots": ["refund"] },
          { "name": "chat", "description": "Talks.", "agentType": "echo", "conversation": true, "chat": { "text": "/text", "reply": "/text" } }
        ] }
        """;

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("audit-");
    private readonly string url = $"http://127.0.0.1:{FreePort.Next()}";
    private NpgsqlDataSource? owner;
    private WebApplication? web;
    private string broker = "";

    public string Management { get; private set; } = "";

    internal WriteLog Writes => new(owner!);

    public IEnumerable<(string Method, string Path)> Routes =>
        from endpoint in ((IEndpointRouteBuilder)web!).DataSources.SelectMany(source => source.Endpoints).OfType<RouteEndpoint>()
        from method in endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? []
        select (method, endpoint.RoutePattern.RawText!);

    public override async ValueTask InitializeAsync()
    {
        var (direct, rabbit) = (await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel), await TestServers.Rabbit(Cancel));
        broker = (await rabbit.NewVirtualHostAsync(Cancel)).ToString();
        Management = rabbit.Management.ToString().Replace("://", $"://{rabbit.Amqp.UserInfo}@", StringComparison.Ordinal);
        Database = $"{direct};Application Name={WriteLog.ApplicationName}";
        (await Typed.RunAsync("migrate", "--database", direct)).ExitCode.ShouldBe(0);
        owner = NpgsqlDataSource.Create(direct);
        await Writes.InstallAsync();
        await StartAsync(
            coordination => coordination.UseRabbitMq(broker).UsePostgres(direct),
            services => services.AddAgent<Proposer>("proposer").AddAgent<Echo>("echo").AddAgent<Refunder>("refunder")
        );
        await Eventually.Until(async () => (await Runs.GetAgentTypesAsync(Cancel)).Count == 9, MaxWait, "the agent types", Cancel);
        await StartWebAsync();
    }

    /// <summary>Writes a file, and returns its path.</summary>
    public string File(string name, string text)
    {
        System.IO.File.WriteAllText(Path.Combine(folder.FullName, name), text);
        return Path.Combine(folder.FullName, name);
    }

    public async Task<string?> ScalarAsync(string sql)
    {
        await using var command = owner!.CreateCommand(sql);
        return (await command.ExecuteScalarAsync(Cancel))?.ToString();
    }

    public async Task<string> AwaitRowAsync(string sql)
    {
        string? value = null;
        await Eventually.Until(async () => (value = await ScalarAsync(sql)) is not null, MaxWait, sql, Cancel);
        return value!;
    }

    public async Task<long> ParkAsync()
    {
        var (run, letters) = (Guid.CreateVersion7(), Services.GetRequiredService<IDeadLetters>());
        var progress = new StepProgress
        {
            RunId = run,
            StepId = "one",
            Attempt = 1,
        };
        var envelope = Services.GetRequiredService<EnvelopeFactory>().Root(run, Envelope.DefaultTenant) with { RunId = run };
        var message = ContractOutgoing.To(Wire.RunsEndpoint, progress, envelope) with { GroupId = run };
        await letters.ParkAsync(
            new ParkedMessage
            {
                Endpoint = Wire.RunsEndpoint,
                Reason = ReasonCode.NonRetryable,
                Detail = "It failed.",
                Message = message,
            },
            Cancel
        );
        return (await letters.ListAsync(null, run, 1, Cancel))[0].Id;
    }

    internal Task<Typed> RunAsync(string line, CancellationToken cancellationToken) =>
        Typed.RunAsync([], WordsOf(line), cancellationToken: cancellationToken);

    /// <summary>Runs a command in a process of its own, which a failpoint kills.</summary>
    public async Task KillAsync(string line, string failpoint)
    {
        var start = new ProcessStartInfo("dotnet", [Path.Combine(AppContext.BaseDirectory, "coordination.dll"), .. WordsOf(line)])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment =
            {
                ["COORD_FAILPOINTS_ENABLED"] = "1",
                ["COORD_FAILPOINT"] = $"{failpoint}:1:kill",
                ["DOTNET_ENVIRONMENT"] = "Test",
            },
        };
        using var process = Process.Start(start)!;
        var error = await process.StandardError.ReadToEndAsync(Cancel);
        await process.WaitForExitAsync(Cancel);
        process.ExitCode.ShouldBe(137, error);
    }

    /// <summary>Returns the status and the body. A request without a body does not read the response, which may be an endless stream.</summary>
    public async Task<(int Status, string Body)> SendAsync(string method, string path, object? body)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var request = new HttpRequestMessage(new HttpMethod(method), url + path)
        {
            Headers =
            {
                { "X-Coordination", "1" },
                { "Idempotency-Key", $"{Guid.NewGuid()}" },
                { "A2A-Version", "1.0" },
            },
            Content = body is null ? null : new StringContent(JsonSerializer.Serialize(body), Encoding.UTF8, "application/json"),
        };
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancel);
        var isEndless = body is null && response.Content.Headers.ContentType?.MediaType == "text/event-stream";
        return ((int)response.StatusCode, isEndless ? "" : await response.Content.ReadAsStringAsync(Cancel));
    }

    protected override async Task CleanUpAsync()
    {
        await (web?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (owner?.DisposeAsync() ?? ValueTask.CompletedTask);
        folder.Delete(recursive: true);
    }

    /// <summary>A tilde stands for a space within a word.</summary>
    private string[] WordsOf(string line) =>
        [.. line.Split(' ').Select(word => word.Replace('~', ' ')), "--database", Database, "--broker", broker];

    /// <summary>The application has no background services, so that only requests write.</summary>
    private async Task StartWebAsync()
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = Environments.Development });
        builder.WebHost.UseUrls(url);
        builder.Logging.ClearProviders();
        var own = builder.Services.Count;
        builder.Services.AddPostgresStore(store => (store.ConnectionString, store.Grace) = (Database, TimeSpan.Zero));
        builder.Services.AddSingleton(Services.GetRequiredService<EnvelopeFactory>());
        builder.Services.AddCoordinationMonitor(monitor => monitor.AllowAnonymous(Enum.GetValues<MonitorRole>()));
        builder.Services.AddCoordinationApi(api => api.ToolsFile = File("tools.json", Tools));
        foreach (var background in builder.Services.Skip(own).Where(service => service.ServiceType == typeof(IHostedService)).ToList())
            builder.Services.Remove(background);
        web = builder.Build();
        web.MapCoordinationMonitor("/monitor");
        web.MapCoordinationApi();
        await web.StartAsync(Cancel);
    }

    public sealed record Line(string Text);

    private sealed class Echo : IAgent<Line, Line>
    {
        public Task<Line> ExecuteAsync(Line input, AgentContext context, CancellationToken cancellationToken) => Task.FromResult(input);
    }

    private sealed class Proposer : IAgent<Answer, Answer>
    {
        public async Task<Answer> ExecuteAsync(Answer input, AgentContext context, CancellationToken cancellationToken) =>
            new(
                (
                    await context.VoteAsync<Verdict>(
                        "refund",
                        "refund",
                        "Refund at once?",
                        new { input.Yes },
                        cancellationToken: cancellationToken
                    )
                )
                    is not null
            );
    }

    private enum Verdict
    {
        Refund,
        Review,
    }

    private sealed class Refunder : IAgent<Answer, Answer>
    {
        private static readonly EffectTool Refund = new("refund", EffectClass.Keyed) { Scope = ["yes"], OncePer = TimeSpan.FromDays(1) };

        public Task<Answer> ExecuteAsync(Answer input, AgentContext context, CancellationToken cancellationToken) =>
            context.Effect(Refund, input, (_, _) => Task.FromResult(input));
    }
}
