using System.Collections.Concurrent;
using Coordination.Gateway.Tests.Supervision;
using Coordination.Sagas.Consensus;
using Coordination.TestHost;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.Gateway.Tests.Parity;

/// <summary>The script agents of one language on the test host, which replays every step.</summary>
public abstract class Language(string[]? command) : IAsyncLifetime, ILoggerProvider, ILogger
{
    internal static readonly string[] Voters = ["first", "second", "third"];

    private ProgramConnection? program;

    internal CoordinationTestHost Host { get; private set; } = null!;

    internal ScriptedModels Models { get; } = new();

    /// <summary>The warnings that the engine has logged.</summary>
    internal ConcurrentQueue<string> Warnings { get; } = new();

    public async ValueTask InitializeAsync()
    {
        var (lockFile, token) = (await MailServer.LockFile, TestContext.Current.CancellationToken);
        if (command is not null)
            program = await ProgramConnection.OpenAsync(McpRequests.WithLockFile(new() { Command = command }, lockFile), token);
        Host = await CoordinationTestHost.StartAsync(
            coordination =>
            {
                coordination.Services.AddSingleton<ILoggerProvider>(this).AddStrictChecks();
                Models.AddTo(coordination.Services);
                coordination.AddConsensus(consensus =>
                {
                    Array.ForEach(Voters, name => consensus.Voters.Add(new VoterProfile { Name = name, Family = name }));
                    consensus.Policies.Add(new BallotPolicy { Name = "trio", Voters = [.. Voters] });
                });
                if (program is null)
                    ScriptAgent.AddTo(coordination.Services, lockFile);
                else
                    coordination.Services.AddRemoteAgents(program);
            },
            new TestHostOptions { Defaults = TestDefaults.Newest },
            token
        );
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await using var models = Models;
        await using var ending = program;
        await Host.DisposeAsync();
    }

    internal Task KillAsync() => KillAttemptsAsync(Host);

    /// <summary>Ends the running attempts as their worker's death would.</summary>
    internal static async Task KillAttemptsAsync(CoordinationTestHost host)
    {
        foreach (var attempt in host.Services.GetRequiredService<RunningAttempts>().All.ToList())
        {
            attempt.Crash();
            await host.Services.GetRequiredService<ClaimStore>().ExpireAsync(attempt.Claim, CancellationToken.None);
        }
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    void ILogger.Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (logLevel >= LogLevel.Warning)
            Warnings.Enqueue($"{formatter(state, exception)} {exception}");
    }

    void IDisposable.Dispose() => GC.SuppressFinalize(this);

    public sealed class CSharp() : Language(null);

    public sealed class Python() : Language(Sdk.Python("parity/script.py"));

    public sealed class TypeScript() : Language(Sdk.TypeScript("parity/script.ts"));
}

/// <summary>The MCP server <c>mail</c>, which the real command pins once for all tests.</summary>
internal static class MailServer
{
    private static readonly Lazy<Task<string>> Pinned = new(PinAsync);

    public static Task<string> LockFile => Pinned.Value;

    private static async Task<string> PinAsync()
    {
        var folder = Directory.CreateDirectory(Path.Combine(AppContext.BaseDirectory, "pinned")).FullName;
        var file = Path.Combine(folder, "mcp.lock.json");
        File.Delete(file);
        using var pin = new Child([
            "env",
            "-C",
            folder,
            Workspace.Tool,
            "mcp",
            "pin",
            "mail",
            "--owner",
            "tests",
            "--",
            .. Sdk.Python("parity/mail_server.py"),
        ]);
        (await pin.ExitCodeAsync()).ShouldBe(0, pin.Output);
        return file;
    }
}
