using Coordination.Testing;

namespace Coordination.Bench.Workloads;

/// <summary>The calls that the provider has answered, and the text in their prompts.</summary>
internal sealed record Served(long Calls, long PromptBytes);

/// <summary>The scripted provider, in a process whose CPU time is not counted.</summary>
internal sealed class Provider : IAsyncDisposable
{
    private readonly Processes processes = new();
    private readonly HttpClient http = new();
    private readonly int port = FreePort.Next();

    public string Url => $"http://127.0.0.1:{port}/v1";

    public Task StartAsync(CancellationToken ct)
    {
        processes.Variables["BENCH_PORT"] = $"{port}";
        return processes.StartReadyAsync(["node", "provider.ts"], ct);
    }

    public async Task<Served> ReadAsync(CancellationToken ct) => (await http.GetFromJsonAsync<Served>($"{Url}/counts", ct))!;

    public ValueTask DisposeAsync()
    {
        http.Dispose();
        return processes.DisposeAsync();
    }
}
