using System.Text.Json;

namespace Coordination.Testing.Tests.Systems;

/// <summary>A user's folder on the other system, with the commands that run in it, and a client for <c>dev</c>.</summary>
internal sealed class Desk : IAsyncDisposable
{
    private readonly string files;
    private readonly int port = FreePort.Next();
    private readonly HttpClient http = new(new HttpClientHandler { UseProxy = false });
    private readonly List<ConsoleProgram> programs = [];

    public Desk(OtherSystem system)
    {
        files = system.Files;
        Folder = Directory.CreateDirectory(Path.Combine(files, $"Jörg's desk {Guid.NewGuid():N}")).FullName;
        CopyFrom(Path.Combine(OtherSystem.Sources, "programs"));
        Write("package.json", """{ "type": "module", "scripts": { "start": "node errands.ts" } }""");
    }

    public string Folder { get; }

    /// <summary>Whether commands read from and write to their console, where the test does not see their standard output.</summary>
    public bool IsInteractive { get; set; }

    /// <summary>A lease or a grace period never ends during a test.</summary>
    public Dictionary<string, string> Variables { get; } =
        new(StringComparer.Ordinal)
        {
            ["Coordination__Worker__LeaseTtl"] = "00:10:00",
            ["Coordination__Worker__ShutdownGrace"] = "00:10:00",
            ["npm_config_update_notifier"] = "false",
        };

    /// <summary>Windows deletes no folder that a dying process still uses.</summary>
    public static Task DeleteAsync(string folder) =>
        Eventually.Until(
            () =>
            {
                Directory.Delete(folder, recursive: true);
                return true;
            },
            ConsoleProgram.Timeout,
            $"{folder} to be deleted"
        );

    public string PathOf(string name) => Path.Combine(Folder, name);

    public void Write(string name, string text) => File.WriteAllText(PlaceFor(name), text);

    public string Read(string name) => File.ReadAllText(PathOf(name));

    /// <summary>Copies the database with a step that Linux has suspended in this language.</summary>
    public void TakeOver(string language) => CopyFrom(Path.Combine(files, "suspended", language));

    public ConsoleProgram Start(params string[] command) => StartJob(command);

    /// <summary>Runs a command that must succeed.</summary>
    public Task<ConsoleProgram> RunAsync(params string[] command) => FinishAsync(StartJob(command));

    /// <summary>Runs a line in the system's shell, which is <c>cmd</c> on Windows.</summary>
    public Task<ConsoleProgram> TypeAsync(string line) => FinishAsync(StartJob(line));

    public async Task<ConsoleProgram> DevAsync(params string[] arguments)
    {
        var dev = Start(["coordination", "dev", "--port", $"{port}", .. arguments]);
        await (IsInteractive ? Eventually.Until(ServesAsync, ConsoleProgram.Timeout, "dev to start") : dev.WaitForAsync("Start a run"));
        return dev;
    }

    public Task<string> SubmitAsync(string action, Peer? peer = null) => SubmitAsync("errand", new { action, port = peer?.Port ?? 0 });

    public async Task<string> SubmitAsync(string agent, object input)
    {
        using var response = await http.PostAsJsonAsync($"http://127.0.0.1:{port}/api/v1/agents/{agent}/runs", new { input });
        var body = await response.Content.ReadAsStringAsync();
        response.IsSuccessStatusCode.ShouldBeTrue(body);
        return JsonElement.Parse(body).GetProperty("id").GetString()!;
    }

    public Task<JsonElement> AskedAsync(string run) => WaitAsync(run, state => state.GetProperty("needsPerson").GetBoolean(), "to ask");

    public async Task<JsonElement> OutputAsync(string run) =>
        (await WaitAsync(run, state => state.GetProperty("status").ValueEquals("completed"), "to complete")).GetProperty("output");

    public async ValueTask DisposeAsync()
    {
        foreach (var program in programs)
            await program.DisposeAsync();
        http.Dispose();
        await DeleteAsync(Folder);
    }

    private static async Task<ConsoleProgram> FinishAsync(ConsoleProgram program)
    {
        await program.ShouldSucceedAsync();
        return program;
    }

    private async Task<bool> ServesAsync()
    {
        using var response = await http.GetAsync(new Uri($"http://127.0.0.1:{port}/api/v1/agents"));
        return response.IsSuccessStatusCode;
    }

    private ConsoleProgram StartJob(object command)
    {
        var paths = new Dictionary<string, string[]>(StringComparer.Ordinal)
        {
            ["PATH"] = [Path.Combine(files, "coordination"), Path.Combine(files, "demo"), Path.Combine(files, "shop")],
            ["PYTHONPATH"] = [Path.Combine(files, "python")],
        };
        programs.Add(
            new ConsoleProgram(
                Folder,
                new
                {
                    command,
                    interactive = IsInteractive,
                    variables = Variables,
                    paths,
                }
            )
        );
        return programs[^1];
    }

    private async Task<JsonElement> WaitAsync(string run, Func<JsonElement, bool> isReached, string what)
    {
        JsonElement state = default;
        await Eventually.Until(
            async () =>
                isReached(state = await http.GetFromJsonAsync<JsonElement>($"http://127.0.0.1:{port}/api/v1/runs/{run}?wait=5"))
                || state.GetProperty("status").ValueEquals("failed"),
            TimeSpan.FromSeconds(60),
            $"the run {what}"
        );
        isReached(state).ShouldBeTrue($"{state}");
        return state;
    }

    private void CopyFrom(string source)
    {
        foreach (var file in Directory.EnumerateFiles(source, "*", SearchOption.AllDirectories))
            File.Copy(file, PlaceFor(Path.GetRelativePath(source, file)), overwrite: true);
    }

    private string PlaceFor(string name)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(name))!);
        return PathOf(name);
    }
}
