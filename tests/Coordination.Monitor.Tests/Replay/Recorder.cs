using System.Collections.Concurrent;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Replay;

public sealed record Order(string Code, string Text = "");

public sealed record Said(string Text);

/// <summary>An agent whose code the test supplies.</summary>
internal sealed class Inline(Func<Order, AgentContext, Task<string>> code) : IAgent<Order, Said>
{
    public async Task<Said> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken) =>
        new(await code(input, context));
}

/// <summary>A host that runs the tests' agents and exports their runs through the monitor. The agent type <c>terse</c> keeps no prompts.</summary>
public class Recorder : IAsyncLifetime
{
    private readonly ConcurrentDictionary<string, Func<Order, AgentContext, Task<string>>> codes = new();
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("exports-");

    internal MonitorHost Host { get; private set; } = null!;

    public async ValueTask InitializeAsync() =>
        Host = await StartAsync(setting =>
            setting.Services = services =>
                services.AddSingleton(codes).AddAgent<Lookup>("agent", agent => agent.KeepPrompts = true).AddAgent<Lookup>("terse")
        );

    public async ValueTask DisposeAsync()
    {
        await Host.DisposeAsync();
        folder.Delete(recursive: true);
        GC.SuppressFinalize(this);
    }

    public Order Define(Func<Order, AgentContext, Task<string>> code, string text = "")
    {
        var order = new Order($"{Guid.NewGuid():N}", text);
        codes[order.Code] = code;
        return order;
    }

    /// <summary>Runs the code as the step <c>step</c>, and returns the export's path.</summary>
    public async Task<string> RecordAsync(Func<Order, AgentContext, Task<string>> code, string agent = "agent") =>
        await ExportAsync(await Host.RunAsync(Plan.Named("test").Step("step", agent, Define(code))));

    public async Task<string> ExportAsync(Guid run)
    {
        var (status, text) = await Host.TextAsync($"runs/{run}/recording", "payload-reader");
        status.ShouldBe(200, text);
        return Save(System.Text.Encoding.UTF8.GetBytes(text));
    }

    public string Save(byte[] content)
    {
        var path = Path.Combine(folder.FullName, $"{Guid.NewGuid():N}.json");
        File.WriteAllBytes(path, content);
        return path;
    }

    public static async Task<string> ReplayAsync(string file, Func<Order, AgentContext, Task<string>> code, string step = "step") =>
        (await TestAgentContext.FromExport(file, step).ReplayAsync(new Inline(code), TestContext.Current.CancellationToken)).Text;

    public static string RecordedText(string file, string step = "step") =>
        TestAgentContext.FromExport(file, step).RecordedOutput<Said>().Text;

    /// <summary>Makes a call that fails the test if a replay reaches it.</summary>
    public static Task<T> NotInReplay<T>(AgentContext context, T result) =>
        context is TestAgentContext ? throw new InvalidOperationException("The replay made a call.") : Task.FromResult(result);

    private protected virtual Task<MonitorHost> StartAsync(Action<HostSetting> set) => MonitorHost.EmbeddedAsync(set);

    private sealed class Lookup(ConcurrentDictionary<string, Func<Order, AgentContext, Task<string>>> codes) : IAgent<Order, Said>
    {
        public async Task<Said> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken) =>
            new(await codes[input.Code](input, context));
    }
}

public sealed class RecorderOnServers : Recorder
{
    private protected override Task<MonitorHost> StartAsync(Action<HostSetting> set) =>
        MonitorHost.OnServersAsync(CancellationToken.None, set);
}
