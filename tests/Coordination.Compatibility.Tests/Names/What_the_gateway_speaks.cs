using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Compatibility.Tests.Stored;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>
/// SDKs that speak a released version of the gateway protocol. The gateway's members are taken from its real messages. A program's members stand if the gateway
/// still acts on them, or still refuses a value of the wrong type.
/// </summary>
[Trait("kind", "compatibility"), Trait("tier", "check")]
public sealed partial class What_the_gateway_speaks : IDisposable
{
    private const string Token = "compatibility";
    private const string Listening = "Listening on ";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-protocol-");
    private readonly Transcript transcript = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task Every_message_and_member_of_version_1_stands()
    {
        await Task.WhenAll(OnTheTestHostAsync(1), UnderDevAsync(1));
        await RefusalsAsync(1);

        Released.ShouldStand("gateway-protocol-1.txt", transcript.Items);
    }

    [Fact]
    public async Task Every_message_and_member_of_version_2_stands()
    {
        await Task.WhenAll(OnTheTestHostAsync(2), UnderDevAsync(2), AdditionsOfVersion2Async());
        await RefusalsAsync(2);

        if (Released.Accepting)
            ProtocolSchema.Unused(transcript).ShouldBeEmpty("A release needs a use of each message and member.");
        Released.ShouldStand("gateway-protocol-2.txt", transcript.Items);
    }

    private static object Submission(string task) => new { contract = "tour.v1", input = new { task } };

    private static JsonElement Input(string task) => JsonSerializer.SerializeToElement(new { task });

    private static async Task ShouldReceiveAsync(GatewayProgram program, string type)
    {
        var message = await program.ReceiveAsync();
        message.GetProperty("type").GetString().ShouldBe(type, $"{message}");
    }

    /// <summary>Runs <c>gateway --test</c> in this process, until the program's connection has ended.</summary>
    private static async Task WithTestGatewayAsync(Transcript notes, ScopeCode agents, Func<GatewayProgram, Task> use, string options = "")
    {
        await using var output = new LiveOutput();
        var environment = new Dictionary<string, string?> { ["COORDINATION_GATEWAY_TOKEN"] = Token };
        var gateway = Typed.RunAsync(
            $"coordination gateway --test --listen 127.0.0.1:0 {options}",
            environment,
            live: output,
            cancellationToken: Cancel
        );
        await Eventually.Until(() => $"{output}".EndsWith('\n'), Timeout, "the gateway to listen", Cancel);
        await using (var program = new GatewayProgram($"{output}"[Listening.Length..].Trim(), notes, agents))
            await use(program);
        await gateway.WaitAsync(Timeout, Cancel);
    }

    private Task OnTheTestHostAsync(int version)
    {
        var agents = new Version1Agents(transcript);
        return WithTestGatewayAsync(
            transcript,
            agents.RunAsync,
            async program =>
            {
                program.Send("hello", Version1Agents.Hello(Token, version));
                await ShouldReceiveAsync(program, "welcome");
                var call = new { text = "Hello.", toolCalls = new[] { new { name = "look", arguments = new { } } } };
                var models = new { shop = new object[] { call, new { text = "Second." }, new { text = "Third." } } };
                await program.TestAsync(
                    "start",
                    new
                    {
                        replay = true,
                        timeoutMs = 50_000,
                        models,
                    }
                );
                await CallAndFailAsync(program);
                await WaitAndCancelAsync(program);
                await program.TestAsync("stop");
                await ShouldReceiveAsync(program, "bye");
                agents.Undone.Distinct().ShouldBe(["reserve 12A"]);
            }
        );
    }

    private static async Task CallAndFailAsync(GatewayProgram program)
    {
        var runId = await program.TestAsync("submit", Submission("call"));
        $"{await program.TestAsync("runToEnd", new { runId })}".ShouldBe("found paid shipped sent String Hello. look");
        (await program.TestAsync("emitted", new { @event = "Shop:Paid" }))[0].GetProperty("cents").GetInt32().ShouldBe(5);
        (await program.TestAsync("modelRequests", new { backend = "shop" })).GetArrayLength().ShouldBe(3);

        runId = await program.TestAsync("submit", Submission("fail"));
        $"{await program.TestAsync("runToEnd", new { runId })}".ShouldBe("failed");
        runId = await program.TestAsync(
            "submit",
            new
            {
                contract = "tour.v1",
                input = new { task = "refuse" },
                conversation = "ada",
            }
        );
        $"{(await program.TryAsync("runToEnd", new { runId })).GetProperty("error").GetProperty("message")}".ShouldContain("No.");
    }

    private static async Task WaitAndCancelAsync(GatewayProgram program)
    {
        var runId = await program.TestAsync(
            "submit",
            new
            {
                contract = "tour.v1",
                input = new { task = "wait" },
                withinMs = 86_400_000,
            }
        );
        var question = (await program.TestAsync("questions", new { runId }))[0];
        string.Join(' ', ((string[])["id", "text", "subject", "assignee"]).Select(question.GetProperty))
            .ShouldBe("city Where? 17 dispatch");
        (
            await program.TryAsync(
                "answer",
                new
                {
                    runId,
                    question = "city",
                    answer = 5,
                }
            )
        ).TryGetProperty("error", out _).ShouldBeTrue();
        await program.TestAsync(
            "answer",
            new
            {
                runId,
                question = "city",
                answer = "Oslo",
            }
        );
        await program.TestAsync("advance", new { ms = 120_000 });
        await program.TestAsync(
            "send",
            new
            {
                runId,
                name = "note",
                payload = "fragile",
            }
        );
        $"{await program.TestAsync("runToEnd", new { runId })}".ShouldBe("Oslo default fragile own child late");

        runId = await program.TestAsync("submit", Submission("book"));
        await program.TestAsync("cancel", new { runId });
        $"{(await program.TryAsync("runToEnd", new { runId })).GetProperty("error").GetProperty("status")}".ShouldBe("cancelled");
    }

    /// <summary>Covers what the test mode lacks: plans, an aborted call, an interrupted turn, the heartbeat and a graceful shutdown.</summary>
    private async Task UnderDevAsync(int version)
    {
        var agents = new Version1Agents(transcript);
        await using var dev = new SdkInstallation(Path.Combine(folder.FullName, "dev.db"), broker: null);
        // This test takes the place of the program, which only passes on its two variables.
        var starting = dev.StartAsync(["sh", "-c", $"echo {Listening}$COORDINATION_GATEWAY $COORDINATION_GATEWAY_TOKEN; exec cat"]);
        string? Announcement() => dev.Lines.FirstOrDefault(line => line.StartsWith(Listening, StringComparison.Ordinal));
        await dev.UntilAsync(() => Task.FromResult(Announcement() is not null), "the program to start");
        var variables = Announcement()![Listening.Length..].Split(' ');
        await using var program = new GatewayProgram(variables[0], transcript, agents.RunAsync);
        program.Send("hello", Version1Agents.Hello(variables[1], version));
        await ShouldReceiveAsync(program, "welcome");
        await starting;

        var plan = Plan.Named("saga")
            .Step("count", "tour", Input("count"), compensateWith: "tour")
            .Records("count/a")
            .Locks("count/lock")
            .Step("block", "tour", Input("block"), after: ["count"]);
        var run = await dev.Runs.SubmitAsync(plan, cancellationToken: Cancel);
        var chat = dev.Runs.Conversation(SdkInstallation.Contract("tour"), "ada");
        await dev.QuestionAsync(await chat.SendAsync(Input("book"), "first", cancellationToken: Cancel));
        await agents.Blocked.Task.WaitAsync(Timeout, Cancel);
        await dev.Runs.CancelAsync(run, "ada", cancellationToken: Cancel);
        await chat.SendAsync(Input("talk"), "second", new SubmitOptions { WhenBusy = WhenBusy.Interrupt }, Cancel);
        var last = await dev.EndAsync(await chat.SendAsync(Input("talk"), "third", cancellationToken: Cancel));

        $"{last.Outputs.Values.FirstOrDefault()}".ShouldBe("3 2 2 cut reply-2", last.Detail);
        (await dev.EndAsync(run)).Compensated.ShouldBe(["count"]);
        agents.Undone.ShouldBe(["17", "reserve 12A"], ignoreOrder: true);
        if (version > 1)
            await program.Pinged.Task.WaitAsync(Timeout, Cancel);
        program.Send("drain", new { });
        await ShouldReceiveAsync(program, "bye");
    }

    /// <summary>Gives each option of <c>hello</c> a value of the wrong type, which the gateway refuses only if it reads the option.</summary>
    private async Task RefusalsAsync(int version)
    {
        string[] ofAgents = ["concurrency", "definition", "continuesFrom", "waitInPlaceMs", "owner", "contact", "purpose"];
        string[] ofBackends = ["maxConcurrency", "callsPerMinute", "tokensPerMinute"];
        foreach (var (list, option) in ofAgents.Select(one => ("agents", one)).Concat(ofBackends.Select(one => ("backends", one))))
        {
            var hello = Version1Agents.Hello(Token, version);
            hello[list]![0]![option] = new JsonObject();
            await WithTestGatewayAsync(
                new Transcript(),
                _ => throw new InvalidOperationException("No step may start."),
                async program =>
                {
                    program.Send("hello", hello);
                    var answer = await program.ReceiveAsync();
                    if (answer.GetProperty("type").ValueEquals("refused"))
                    {
                        transcript.Add("gateway refused", answer);
                        transcript.Add($"program option hello.{list}[].{option}", "is read");
                    }
                }
            );
        }
    }
}
