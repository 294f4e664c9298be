using System.Collections.Concurrent;
using System.Diagnostics;
using Coordination.Mcp.Server.Worker;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Mcp.Server.Tests;

/// <summary>A host process and a worker process on PostgreSQL and RabbitMQ.</summary>
internal sealed class Installation(string broker, string database) : IDisposable
{
    private readonly List<ChildProcess> running = [];

    public string Url { get; } = $"http://127.0.0.1:{FreePort.Next()}/mcp";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static async Task<Installation> CreateAsync() =>
        new(
            $"{await (await TestServers.Rabbit(Token)).NewVirtualHostAsync(Token)}",
            await (await TestServers.Postgres(Token)).NewInstallationAsync(Token)
        );

    public (string, string)[] WithTokensOf(Issuer issuer, string tools) =>
        [
            ("Coordination__Mcp__ToolsFile", tools),
            ("Coordination__Mcp__Address", Url),
            ("Coordination__Monitor__Oidc__Authority", issuer.Url),
            ("Coordination__Monitor__Oidc__ClientId", "monitor"),
            ("Coordination__Monitor__Oidc__TenantClaim", "tenants"),
            ("Coordination__Monitor__Oidc__Roles__support", "admin"),
        ];

    public async Task StartHostAsync(params (string, string)[] settings)
    {
        running.Add(
            ChildProcess.Dotnet(
                "coordination.dll",
                ["host", "--migrate", "--urls", Url[..^4], "--broker", broker, "--database", database],
                settings
            )
        );
        await running[^1].PrintedAsync("Host started");
    }

    public async Task StartWorkerAsync()
    {
        running.Add(ChildProcess.Dotnet("Coordination.Mcp.Server.Worker.dll", [broker, database]));
        await running[^1].PrintedAsync("up");
        await using var client = new ServiceCollection().AddLogging().AddCoordinationClient(database).BuildServiceProvider();
        var runs = client.GetRequiredService<RunClient>();
        await Eventually.Until(
            async () => (await runs.GetAgentTypesAsync(Token)).Count == ToolAgents.Count,
            RawClient.Deadline,
            "the agents",
            Token
        );
    }

    public void KillAll()
    {
        running.ForEach(process => process.Dispose());
        running.Clear();
    }

    public void Dispose() => KillAll();
}

/// <summary>A process whose output is collected. Disposing kills it.</summary>
internal sealed class ChildProcess : IDisposable
{
    private readonly Process process;
    private readonly ConcurrentQueue<string> lines = new();

    public ChildProcess(string program, string[] arguments, string folder, params (string Name, string Value)[] environment)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = folder,
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in environment)
            start.Environment[name] = value;
        process = Process.Start(start)!;
        process.OutputDataReceived += (_, line) => lines.Enqueue(line.Data ?? "");
        process.ErrorDataReceived += (_, line) => lines.Enqueue(line.Data ?? "");
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    private string Output => string.Join('\n', lines);

    public static ChildProcess Dotnet(string program, string[] arguments, params (string, string)[] environment) =>
        new("dotnet", [program, .. arguments], AppContext.BaseDirectory, environment);

    public async Task PrintedAsync(string text)
    {
        await Eventually.Until(
            () => process.HasExited || Output.Contains(text, StringComparison.Ordinal),
            RawClient.Deadline,
            text,
            TestContext.Current.CancellationToken
        );
        process.HasExited.ShouldBeFalse(Output);
    }

    public async Task<(int Code, string Output)> EndAsync()
    {
        await process
            .WaitForExitAsync(TestContext.Current.CancellationToken)
            .WaitAsync(TimeSpan.FromMinutes(4), TestContext.Current.CancellationToken);
        return (process.ExitCode, Output);
    }

    public void Dispose()
    {
        process.Kill(entireProcessTree: true);
        process.WaitForExit();
        process.Dispose();
    }
}
