using System.Net;
using System.Text.Json;
using Coordination.Compatibility.Tests.Names;
using Coordination.TestHost;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway.Tests.Tools;

/// <summary>A test host whose one agent speaks the protocol without an SDK. Its backend <c>main</c> is a scripted provider.</summary>
internal sealed class BareHost(ScriptedProvider provider, GatewayProgram program, ProgramConnection connection, CoordinationTestHost test)
    : IAsyncDisposable
{
    public CoordinationTestHost Test => test;

    public ScriptedProvider Provider => provider;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <param name="agent">Returns the step's output.</param>
    /// <param name="replies">The model's answers, by the number in the prompt.</param>
    /// <param name="defaults">The step's defaults.</param>
    /// <param name="suspends">Whether the step is suspended and replayed before each call.</param>
    /// <param name="otherBackend">The name of a second backend with the same URL.</param>
    public static async Task<BareHost> StartAsync(
        Func<BareAgent, Task<string>> agent,
        Reply[]? replies = null,
        string defaults = TestDefaults.Newest,
        bool suspends = false,
        string otherBackend = "MAIN"
    )
    {
        var provider = ScriptedProvider.Start(request =>
            replies?.ElementAtOrDefault(int.Parse(request.UserTexts[0], provider: null)) ?? Reply.Text("Done.")
        );
        var (token, listening) = ($"{Guid.NewGuid()}", new TaskCompletionSource<IPEndPoint>());
        var opening = ProgramConnection.OpenAsync(new GatewayOptions { Token = token, Listening = listening.SetResult }, Token);
        var program = new GatewayProgram(
            $"{await listening.Task}",
            new Transcript(),
            async scope => new { value = await agent(new BareAgent(scope, provider.Endpoint)) }
        );
        program.Send(
            "hello",
            new
            {
                protocol = 2,
                token,
                defaults,
                knownDefaults = TestDefaults.All,
                agents = new[] { new { contract = "bare.v1" } },
            }
        );
        var connection = await opening;
        var variables = new Dictionary<string, string>
        {
            ["COORDINATION_MODEL_MAIN_URL"] = $"{provider.Endpoint}",
            ["COORDINATION_MODEL_MAIN_KEY"] = "main-key",
            [$"COORDINATION_MODEL_{otherBackend}_URL"] = $"{provider.Endpoint}",
        };
        var test = await CoordinationTestHost.StartAsync(
            coordination => coordination.Services.AddSingleton(new ModelBackends(variables)).AddRemoteAgents(connection),
            new TestHostOptions { Defaults = defaults, SuspendAtEveryCall = suspends },
            Token
        );
        return new(provider, program, connection, test);
    }

    /// <summary>Runs the agent to its end, and gives these answers in turn.</summary>
    public async Task<BareRun> RunAsync(params object[] answers)
    {
        var run = await test.Runs.SubmitAsync(Plan.Named("bare").Step("step", "bare", new { }), cancellationToken: Token);
        List<OpenQuestion> asked = [];
        foreach (var answer in answers)
        {
            await test.AdvanceAsync(TimeSpan.FromSeconds(1), Token);
            asked.Add((await test.Runs.GetQuestionsAsync(run, Token)).ShouldHaveSingleItem());
            await test.AnswerAsync(run, asked[^1].QuestionId, answer, Token);
        }

        return new(await test.RunToEndAsync(run, Token), asked, await JournalAsync(run));
    }

    public Task<IReadOnlyList<JournalRecord>> JournalAsync(Guid run) =>
        test.Services.GetRequiredService<JournalReader>().OfRunAsync(run, -1, 1_000, Token);

    public async ValueTask DisposeAsync()
    {
        try
        {
            await test.DisposeAsync();
        }
        finally
        {
            await connection.DisposeAsync();
            // The gateway has closed the connection, so that the program's reader ends.
            await program.DisposeAsync();
            await provider.DisposeAsync();
        }
    }
}

internal sealed record BareRun(RunInfo Info, List<OpenQuestion> Questions, IReadOnlyList<JournalRecord> Journal)
{
    public string? Output => Info.Outputs.Values.ShouldHaveSingleItem($"{Info.Reason}: {Info.Detail}").GetString();

    public string Failure => Info.Outputs.Count == 0 ? Info.Detail! : throw new InvalidOperationException($"It has returned {Output}");

    public string[] Warnings => [.. Journal.Where(record => record.Tool == JournalKind.WarningTool).Select(record => record.Detail!)];
}

/// <summary>Makes a step's requests.</summary>
internal sealed class BareAgent(ProgramScope scope, Uri provider)
{
    private int prompts;

    public ProgramScope Scope => scope;

    public Uri Provider => provider;

    /// <summary>Offers wrapped tools, of which only <c>ping</c> has no parameters, and returns the message <c>deliver</c>.</summary>
    public Task<JsonElement> ModelAsync(string[]? offered = null, string[]? unscoped = null, string? address = null, bool areWrapped = true)
    {
        var tools = offered?.Select(name => new
        {
            type = "function",
            function = new
            {
                name,
                parameters = new { type = "object", properties = name == "ping" ? new object() : new { to = new { } } },
            },
        });
        var body = new Dictionary<string, object>
        {
            ["model"] = "m",
            ["messages"] = new[] { new { role = "user", content = $"{prompts++}" } },
        };
        if (tools is not null)
            body["tools"] = tools;
        scope.Add(
            "model",
            new
            {
                backend = address is null ? "main" : null,
                address,
                format = "chat",
                body = JsonSerializer.Serialize(body),
                wrappedTools = areWrapped ? offered : null,
                unscopedTools = unscoped,
            }
        );
        return scope.NextAsync();
    }

    /// <summary>Calls a stateful tool whose function returns these members.</summary>
    public Task<JsonElement> ToolAsync(object tool, string to, Func<object> function, object? approval = null) =>
        scope.AskAsync(
            "tool",
            new
            {
                tool,
                args = new { to },
                stateful = true,
                approval,
            },
            _ => Task.FromResult(function())
        );

    /// <summary>Invents the call's id, as a framework may.</summary>
    public async Task<bool> ApproveAsync(string name, string to) =>
        (
            await scope.AskAsync(
                "approve",
                new
                {
                    name,
                    args = new { to },
                    callId = Guid.NewGuid(),
                }
            )
        ).GetBoolean();

    /// <summary>Suspends the step, so that its output is that of a replay.</summary>
    public Task ResumeAsync() => scope.AskAsync("sleep", new { ms = 600_000 });
}
