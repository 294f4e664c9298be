using System.Globalization;
using System.Net;
using System.Text.Json;
using Coordination.Testing;

namespace Coordination.Gateway.Tests.Supervision;

/// <summary>A user's folder, the commands that run in it, and a client for the one that listens on <see cref="Url"/>.</summary>
internal sealed class Workspace : IDisposable
{
    public static readonly string Tool =
        Environment.GetEnvironmentVariable("COORDINATION_BIN") ?? Path.Combine(AppContext.BaseDirectory, "coordination");

    /// <summary>Leaves an orphan in a session of its own, and pays when the file <c>go</c> exists.</summary>
    private const string Payment = """
        (setsid sleep 600 &)
        echo Paying
        until [ -e go ]; do sleep 0.05; done
        echo paid >> payments
        """;

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-workspace-");
    private readonly List<Child> children = [];

    public Workspace() => Write("pay.sh", Payment);

    public int Port { get; } = FreePort.Next();
    public string Url => $"http://127.0.0.1:{Port}";
    public HttpClient Http { get; } = new(new HttpClientHandler { UseProxy = false });

    public Dictionary<string, string> Variables { get; } =
        new()
        {
            ["PATH"] = string.Join(
                ':',
                new[] { Tool, NodeEnvironment.Current, PythonEnvironment.Interpreter }
                    .Select(Path.GetDirectoryName)
                    .Append(Environment.GetEnvironmentVariable("PATH"))
            ),
            ["npm_config_update_notifier"] = "false",
            ["Coordination__Worker__ShutdownGrace"] = "00:03:00",
        };

    /// <summary>What starts <c>dev</c>.</summary>
    public string[] Launcher { get; set; } = [];

    /// <summary>The live processes that have this folder as their current one.</summary>
    public List<int> Processes =>
        [
            .. from process in new DirectoryInfo("/proc").EnumerateDirectories()
            where process.Name.All(char.IsAsciiDigit) && new DirectoryInfo($"{process}/cwd").LinkTarget == folder.FullName
            select int.Parse(process.Name, CultureInfo.InvariantCulture),
        ];

    /// <summary>Returns the id of the program that has begun an errand.</summary>
    public static async Task<int> ProgramAsync(Child gateway, string action) =>
        int.Parse((await gateway.LineAsync($"Doing {action} in")).Split(' ')[^1], CultureInfo.InvariantCulture);

    public string PathOf(string name) => Path.Combine(folder.FullName, name);

    public void Write(string name, string text = "") => File.WriteAllText(PathOf(name), text);

    /// <summary>Starts a command as the leader of a process group.</summary>
    public Child Start(params string[] command)
    {
        children.Add(
            new Child(
                ["env", "--default-signal=INT", "-C", folder.FullName, "setsid", .. command],
                Variables.Select(one => (one.Key, one.Value))
            )
        );
        return children[^1];
    }

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    public async Task<string> RunAsync(params string[] command)
    {
        var child = Start(command);
        (await child.ExitCodeAsync()).ShouldBe(0, child.Output);
        return child.Output;
    }

    public async Task<Child> DevAsync(string[] program, params string[] options)
    {
        var dev = Start([.. Launcher, Tool, "dev", "--port", $"{Port}", .. options, "--", .. program]);
        await dev.LineAsync("Start a run:");
        return dev;
    }

    public Task<HttpResponseMessage> PostAsync(string path, object body) => Http.PostAsJsonAsync($"{Url}/api/v1/{path}", body);

    public Task<string> SubmitAsync(string action) => SubmitAsync("errand", new { action });

    public async Task<string> SubmitAsync(string agent, object input)
    {
        using var response = await PostAsync($"agents/{agent}/runs", new { input });
        var body = await response.Content.ReadAsStringAsync();
        response.IsSuccessStatusCode.ShouldBeTrue(body);
        return JsonElement.Parse(body).GetProperty("id").GetString()!;
    }

    /// <summary>Returns a run when it has ended or needs a person.</summary>
    public async Task<ApiRun> SettledAsync(string id)
    {
        ApiRun? run = null;
        await Eventually.Until(
            async () =>
                (run = await Http.GetFromJsonAsync<ApiRun>($"{Url}/api/v1/runs/{id}?wait=10"))
                    is { NeedsPerson: true }
                        or { Status: "completed" or "failed" },
            Child.Timeout,
            "the run to end or to ask"
        );
        return run!;
    }

    public async Task<ApiRun> ErrandAsync(string action) => await SettledAsync(await SubmitAsync(action));

    /// <summary>Waits until a path answers with this status, and returns the body.</summary>
    public async Task<string> AnswersAsync(string path, HttpStatusCode status)
    {
        var body = "";
        await Eventually.Until(
            async () =>
            {
                using var response = await Http.GetAsync(new Uri(Url + path));
                body = await response.Content.ReadAsStringAsync();
                return response.StatusCode == status;
            },
            Child.Timeout,
            $"{path} to answer {status}"
        );
        return body;
    }

    public void Dispose()
    {
        foreach (var child in children)
        {
            TestContext.Current.TestOutputHelper?.WriteLine(child.Output);
            child.Dispose();
        }
        Processes.ForEach(id => Unix.Kill(id));
        Http.Dispose();
        folder.Delete(recursive: true);
    }

    public sealed record ApiRun(string Id, string Status, bool NeedsPerson, JsonElement Failure, JsonElement Output);
}
