using System.Text.Json;
using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>
/// A program in another language as users run it: under <c>coordination dev</c> on a file, or under <c>coordination gateway</c> beside
/// <c>coordination host</c>. Disposal kills the processes.
/// </summary>
internal sealed class SdkInstallation : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private readonly List<ChildProcess> processes = [];
    private readonly ServiceProvider client;
    private readonly string database;
    private readonly Uri? broker;

    /// <param name="database">A connection string, or the path of a file.</param>
    /// <param name="broker">Null for a file.</param>
    public SdkInstallation(string database, Uri? broker)
    {
        (this.database, this.broker) = (database, broker);
        var services = new ServiceCollection();
        if (broker is null)
        {
            services.AddLogging().AddSqliteStore(store => (store.Path, store.Grace) = (database, TimeSpan.Zero));
            services.AddSingleton(
                new Sender
                {
                    Type = "shop",
                    Instance = "shop-1",
                    Build = "1",
                }
            );
            services.AddSingleton<EnvelopeFactory>().AddRunClient();
        }
        else
        {
            services.AddCoordinationClient(database);
        }
        client = services.BuildServiceProvider();
    }

    public string Url { get; } = $"http://127.0.0.1:{FreePort.Next()}";

    public RunClient Runs => client.GetRequiredService<RunClient>();

    public IReadOnlyList<string> Lines => [.. processes.SelectMany(process => process.Lines)];

    public static AgentContract<JsonElement, JsonElement> Contract(string agentType) => new(agentType);

    /// <summary>Migrates the database, starts the processes, and returns when the program's agents are served.</summary>
    public async Task StartAsync(string[] program, params (string Name, string Value)[] variables)
    {
        var command = ChildProcess.Coordination;
        variables = [.. variables, ("Coordination__Database", database)];
        if (broker is null)
        {
            await StartAsync(
                new ChildProcess([command, "dev", "--port", $"{new Uri(Url).Port}", "--", .. program], variables),
                "Start a run:"
            );
        }
        else
        {
            variables = [.. variables, ("Coordination__Broker", $"{broker}")];
            await ChildProcess.RunAsync([command, "migrate"], variables);
            processes.Add(new([command, "host", "--urls", Url], variables));
            await StartAsync(new ChildProcess([command, "gateway", "--", .. program], variables), "Gateway started");
        }
    }

    /// <summary>Takes over a process, and returns when it has printed <paramref name="ready"/>.</summary>
    public Task StartAsync(ChildProcess process, string ready)
    {
        processes.Add(process);
        return UntilAsync(() => Task.FromResult(process.Output.Contains(ready, StringComparison.Ordinal)), "the program to be served");
    }

    /// <summary>Returns the only open question of a run and its child runs, once there is one.</summary>
    public async Task<OpenQuestion> QuestionAsync(Guid run)
    {
        IReadOnlyList<OpenQuestion> open = [];
        await UntilAsync(async () => (open = await Runs.GetTreeQuestionsAsync(run)).Count > 0, $"run {run} to ask");
        return open.Single();
    }

    public async Task<RunInfo> EndAsync(Guid run)
    {
        await UntilAsync(async () => await Runs.GetAsync(run) is { IsTerminal: true }, $"run {run} to end");
        return (await Runs.GetAsync(run))!;
    }

    /// <exception cref="TimeoutException">The message has the output of the processes.</exception>
    public async Task UntilAsync(Func<Task<bool>> condition, string what)
    {
        try
        {
            await Eventually.Until(condition, Timeout, what);
        }
        catch (TimeoutException late)
        {
            throw new TimeoutException(string.Join('\n', [late.Message, .. processes.Select(process => process.Output)]), late);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in processes)
            await process.DisposeAsync();
        await client.DisposeAsync();
    }
}
