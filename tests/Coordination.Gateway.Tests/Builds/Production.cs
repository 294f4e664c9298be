using System.Collections.Concurrent;
using System.Text.Json;
using Coordination.Gateway.Tests.Supervision;
using Coordination.Operations;
using Coordination.TestHost;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway.Tests.Builds;

/// <summary>What a deployment check says about one step.</summary>
internal sealed record Verdict(Guid RunId, string Outcome, string Detail);

/// <summary>An installation on a file, with its outside systems and its provider. A test deploys builds to it, and examines them as a team would.</summary>
internal sealed class Production : IAsyncDisposable
{
    public const string CSharp = "csharp";

    private readonly string language;
    private readonly TestDatabase database;
    private readonly Outside outside;
    private readonly ScriptedProvider provider;
    private ProgramConnection? program;
    private CoordinationTestHost? host;
    private int files;

    public Production(string language)
    {
        this.language = language;
        database = new TestDatabase(Folder.PathOf("runs.db"));
        Folder.Variables["COORDINATION_BIN"] = Workspace.Tool;
        outside = new Outside(request => Task.FromResult<string?>(Called(request[0], request[1], request[2])));
        provider = ScriptedProvider.Start(request =>
            request.Model != "fallback" && request.UserTexts[0].Split(' ') is [var job, var name, _]
                ? Reply.Text(Called(job, "think", name))
                : Reply.Error(ProviderError.Overloaded)
        );
    }

    public Workspace Folder { get; } = new();

    /// <summary>The run of each job.</summary>
    public Dictionary<string, Guid> Runs { get; } = [];

    /// <summary>The calls that the outside systems and the provider have answered.</summary>
    public ConcurrentQueue<(string Job, string Op, string Name)> Calls { get; } = new();

    public CoordinationTestHost Host => host!;

    private Microsoft.Extensions.AI.IChatClient Model => provider.Client(Testing.Providers.WireFormat.OpenAIChat);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Replaces the running build, and waits until the engine is idle.</summary>
    public async Task DeployAsync(Build build)
    {
        await StopAsync();
        program = language == CSharp ? null : await ProgramConnection.OpenAsync(new() { Command = CommandOf("worker", build) }, Token);
        var backends = new Dictionary<string, string>
        {
            ["COORDINATION_MODEL_MAIN_URL"] = $"{provider.Endpoint}",
            ["COORDINATION_MODEL_MAIN_KEY"] = "key",
            ["COORDINATION_MODEL_CHAIN_KEY"] = "key",
            ["COORDINATION_MODEL_CHAIN_URL"] = $"{provider.Endpoint}",
            ["COORDINATION_MODEL_CHAIN_FALLBACK"] = "main/second",
        };
        host = await CoordinationTestHost.StartOnAsync(
            database,
            coordination =>
            {
                var services = coordination.Services.AddOperationsSchema();
                if (program is null)
                    EditedAgent.AddTo(services, build, Model);
                else
                    services.AddSingleton(new ModelBackends(backends)).AddStrictChecks().AddRemoteAgents(program);
            },
            new()
            {
                Defaults = build.Defaults,
                ReplayEveryStep = false,
                Timeout = TimeSpan.FromMinutes(5),
            },
            Token
        );
    }

    /// <summary>Deploys a build, and starts a run of each of its jobs. It returns when all of them wait or have ended.</summary>
    public async Task BeginAsync(Build build)
    {
        await DeployAsync(build);
        foreach (var job in build.Code.Keys)
            Runs[job] = (await Host.Runs.SubmitAsync(EditedAgent.Contract, new(job, outside.Port), cancellationToken: Token)).RunId;
        await Host.AdvanceAsync(TimeSpan.Zero, Token);
    }

    /// <summary>Returns the name of the file.</summary>
    public async Task<string> ExportAsync(string job, string? to = null)
    {
        await Folder.RunAsync(Workspace.Tool, "runs", "export", $"{Runs[job]}", "--database", "runs.db", "--to", to ??= $"{job}.json");
        return to;
    }

    /// <summary>Returns the verdict on each waiting step, and whether the check has passed.</summary>
    public async Task<(Verdict[] Steps, bool IsSafe)> CheckAsync(Build build)
    {
        if (language != CSharp)
        {
            var check = StartCheck(build, "--database", "runs.db", "--json");
            var exitCode = await check.ExitCodeAsync();
            exitCode.ShouldBeOneOf([0, 1], check.Output);
            var steps = JsonElement.Parse(check.Output).GetProperty("steps");
            return (steps.Deserialize<Verdict[]>(JsonSerializerOptions.Web)!, exitCode == 0);
        }

        await Folder.RunAsync(Workspace.Tool, "runs", "export", "--unfinished", "--database", "runs.db", "--to", "in-flight");
        var report = await DeploymentCheck.RunAsync(
            Folder.PathOf("in-flight"),
            services => EditedAgent.AddTo(services.AddCoordinationDefaults(build.Defaults), build, Model),
            Token
        );
        return (
            [.. report.Steps.Select(step => new Verdict(step.RunId, $"{step.Outcome}", step.Detail))],
            Record.Exception(() => report.ThrowIfUnsafe()) is null
        );
    }

    public Child StartCheck(Build build, params string[] options) =>
        Folder.Start([Workspace.Tool, "deployment", "check", .. options, "--", .. CommandOf("worker", build)]);

    /// <summary>Replays exports in a test's own process, and describes how each replay has ended.</summary>
    public async Task<string[]> ReplayAsync(Build build, params string[] exports)
    {
        if (language == CSharp)
            return await Task.WhenAll(exports.Select(file => ReplayInCSharpAsync(build, Folder.PathOf(file))));
        var lines = (await Folder.RunAsync([.. CommandOf("replays", build), .. exports])).Split('\n');
        return
        [
            .. lines
                .Where(line => line.StartsWith("End: ", StringComparison.Ordinal))
                .Select(line => JsonSerializer.Deserialize<string>(line[5..])!),
        ];
    }

    /// <summary>Returns the command that runs a program of the folder <c>builds</c> with this build. Python's worker is the agent's own file, as in the tutorial.</summary>
    public string[] CommandOf(string name, Build build)
    {
        var file = $"build-{++files}.json";
        Folder.Write(file, JsonSerializer.Serialize(build, JsonSerializerOptions.Web));
        return
        [
            .. language == "python" ? Sdk.Python($"builds/{(name == "worker" ? "edited" : name)}.py") : Sdk.TypeScript($"builds/{name}.ts"),
            Folder.PathOf(file),
        ];
    }

    /// <summary>Ends waits without the replays that held steps would get meanwhile.</summary>
    public void SkipAtOnce(TimeSpan time) => database.Clock.SkipTo(database.Clock.GetUtcNow() + time);

    public async Task StopAsync()
    {
        await using var ending = program;
        await (host?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await provider.DisposeAsync();
        outside.Dispose();
        Folder.Dispose();
    }

    private static async Task<string> ReplayInCSharpAsync(Build build, string file)
    {
        try
        {
            var context = TestAgentContext.FromExport(file, "support");
            var output = await context.ReplayAsync(new EditedAgent(build, TestAgentContext.OfflineModel, runs: null!), Token);
            return output == context.RecordedOutput<string>() ? "same output" : $"output {output}";
        }
        catch (Exception error)
        {
            return error switch
            {
                ReplayDivergedException difference => $"diverged at {difference.Call} {difference.Path ?? "-"}: {difference.Message}",
                InputRequiredException or SuspendSignal => "suspended",
                KeyNotFoundException => $"own error {error.Message}",
                _ => $"refused: {error.Message}",
            };
        }
    }

    private string Called(string job, string op, string name)
    {
        Calls.Enqueue((job, op, name));
        return $"{op}-{Guid.NewGuid():N}";
    }
}
