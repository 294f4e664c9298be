using System.Globalization;

namespace Coordination.Testing;

/// <summary>
/// A private llama.cpp server on loopback, with the random-weight model of <c>make_model.py</c>. The answers mean nothing, but their
/// grammar, tool calls, streams, usage and errors are real. Its tests carry the trait needs=model-server.
/// </summary>
public sealed class LlamaServer : IAsyncDisposable
{
    /// <summary>The name of the model.</summary>
    public const string Model = "tiny";

    /// <summary>The most tokens of a prompt and its answer. One ASCII character is one token.</summary>
    public const int ContextTokens = 8_192;

    private const string Variable = "COORDINATION_LLAMA_SERVER";
    private const string Program = "llama-server";

    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    private readonly string program = Find();
    private NativeProcess? process;

    private LlamaServer() { }

    /// <summary>The address for Anthropic's SDK. OpenAI's routes are below /v1.</summary>
    public Uri Endpoint { get; } = new($"http://127.0.0.1:{FreePort.Next()}");

    /// <summary>Returns when the server has loaded the model.</summary>
    /// <param name="options">Further arguments of llama-server, such as <c>--ignore-eos</c>.</param>
    /// <param name="ct">Ends the wait early.</param>
    /// <exception cref="ServerUnavailableException">The server is not installed, or has ended.</exception>
    public static async Task<LlamaServer> StartAsync(string[] options, CancellationToken ct)
    {
        var server = new LlamaServer();
        await server.RestartAsync(options, ct);
        return server;
    }

    /// <summary>Kills the server with SIGKILL, and starts one with these options at the same address. Its counters begin at zero.</summary>
    public async Task RestartAsync(string[] options, CancellationToken ct)
    {
        await DisposeAsync();
        var started = process = new NativeProcess("llama", Environment.UserName, stopSignal: "TERM");
        await started.MakeFolderAsync(ct);
        var weights = Path.Combine(started.Folder, "tiny.gguf");
        await started.RunAsync(ct, "python3", Path.Combine(ManualBlock.Root, "tests/Coordination.Testing/Models/make_model.py"), weights);

        string[] address = ["--host", Endpoint.Host, "--port", $"{Endpoint.Port}", "--offline", "--no-ui", "--metrics"];
        string[] size = ["--ctx-size", $"{2 * ContextTokens}", "--parallel", "2", "--threads", "1", "--cache-ram", "0"];
        // Equal requests get different answers, so that a test sees a call that should have been replayed.
        string[] sampling = ["--temp", "1", "--top-k", "0", "--top-p", "1", "--min-p", "0"];
        await started.StartAsync([program, "--model", weights, "--alias", Model, .. address, .. size, .. sampling, .. options], ct);
        await Eventually.Until(
            async () => started.Ended() is not null || await Http.GetStringAsync(new Uri(Endpoint, "health"), ct) is not "",
            TimeSpan.FromSeconds(60),
            $"{Program} to load the model",
            ct
        );
        if (started.Ended() is { } log)
            throw new ServerUnavailableException($"{program} has ended. Its last lines:\n{log}");
    }

    /// <summary>Reads the server's own counters.</summary>
    public async Task<LlamaCounters> CountersAsync(CancellationToken ct)
    {
        var lines = (await Http.GetStringAsync(new Uri(Endpoint, "metrics"), ct)).Split('\n');
        return new(Read("prompt_tokens_total"), Read("tokens_predicted_total"), Read("requests_processing"));

        long Read(string name) =>
            long.Parse(
                lines.Single(line => line.StartsWith($"llamacpp:{name} ", StringComparison.Ordinal)).Split(' ')[1],
                CultureInfo.InvariantCulture
            );
    }

    public ValueTask DisposeAsync() => process?.RemoveAsync() ?? ValueTask.CompletedTask;

    private static string Find()
    {
        var named = Environment.GetEnvironmentVariable(Variable);
        var places = string.IsNullOrEmpty(named)
            ? (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator).Select(folder => Path.Combine(folder, Program))
            : [named];
        return places.Select(Path.GetFullPath).FirstOrDefault(File.Exists)
            ?? throw new ServerUnavailableException(
                (string.IsNullOrEmpty(named) ? $"There is no {Program} on the PATH." : $"{Variable} names {named}, which is no file.")
                    + " Run ./test.sh --full models, which installs it, or install it with \"micromamba create --prefix DIR --override-channels"
                    + $" --channel conda-forge 'llama.cpp=9222=cpu*'\" and set {Variable} to DIR/bin/{Program}."
            );
    }
}

/// <summary>What a <see cref="LlamaServer"/> has counted since its start.</summary>
/// <param name="InputTokens">The tokens of prompts, without those from its cache.</param>
/// <param name="OutputTokens">The tokens of answers.</param>
/// <param name="OpenRequests">The requests that it is answering now.</param>
public sealed record LlamaCounters(long InputTokens, long OutputTokens, long OpenRequests);
