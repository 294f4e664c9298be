using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts;
using Coordination.Gateway;
using Coordination.TestHost;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests.Programs;

[Trait("tier", "wide")]
public sealed class When_a_program_speaks_the_protocol : IAsyncDisposable
{
    private const string Pay = """{"op":"effect","tool":{"name":"pay"},"args":{"cents":5},"body":[{"op":"return","value":"paid"}]}""";
    private static readonly AgentContract<JsonElement, JsonElement> Script = new("script");

    private readonly ScriptedProgram program = new();
    private ProgramConnection? connection;
    private CoordinationTestHost host = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_step_pays_once_across_a_sleep_and_a_question()
    {
        var run = await SubmitAsync(
            Pay,
            """{"op":"sleep","ms":60000}""",
            """{"op":"ask","name":"more","text":"How many?","schema":{"type":"integer","maximum":9}}""",
            """{"op":"read","tool":{"name":"look"},"body":[{"op":"return","value":null}]}"""
        );
        await host.AdvanceAsync(TimeSpan.FromMinutes(2), Token);
        await host.AnswerAsync(run, "more", 10, Token);
        await host.AnswerAsync(run, "more", 7, Token);

        (await OutputAsync(run)).ShouldBe("""["paid",null,7,null]""");
        Messages("call").Count(call => call["key"] is not null).ShouldBe(1);
        Messages("call").ShouldAllBe(call => (long)call["notAfter"]! > 0);
        Messages("deliver").ShouldAllBe(delivery => delivery["error"] == null);
    }

    [Fact]
    public async Task A_backoff_is_not_delivered_and_the_final_failure_is()
    {
        var run = await SubmitAsync(
            """{"op":"read","tool":{"name":"look"},"body":[{"op":"return","error":{"kind":"status","status":503}}]}""",
            """{"op":"missing","what":"the lookup"}"""
        );

        (await OutputAsync(run)).ShouldBe("""["effect"]""");
        Messages("call").Count().ShouldBe(3);
        Messages("deliver").ShouldAllBe(delivery => !(bool)delivery["error"]!["retryable"]!);
    }

    [Fact]
    public async Task A_time_limit_ends_the_wait_inside_it()
    {
        var run = await SubmitAsync(
            """{"op":"timeout","name":"maxWait","ms":60000}""",
            """{"op":"ask","name":"more","text":"More?","schema":{"type":"boolean"}}"""
        );
        await host.AdvanceAsync(TimeSpan.FromMinutes(2), Token);

        (await OutputAsync(run)).ShouldBe("[null]");
    }

    [Fact]
    public async Task Children_and_messages_carry_plain_JSON()
    {
        var run = await SubmitAsync(
            """{"op":"progress","percent":5}""",
            """{"op":"publish","text":"Hello"}""",
            """{"op":"emit","event":"Shop.Events:Paid","message":{"cents":5}}""",
            """{"op":"child","name":"first","contract":"script.v1","input":{"script":[{"op":"return","value":null}]}}""",
            """{"op":"receive","name":"note","timeoutMs":60000}""",
            """{"op":"sleep"}"""
        );
        await host.Runs.SendAsync(run, "note", new { text = "hi" }, cancellationToken: Token);

        var values = JsonNode.Parse(await OutputAsync(run))!;
        values[0].ShouldBeNull();
        ((string?)values[1]!["payload"]!["text"]).ShouldBe("hi");
        ((string?)values[2]).ShouldBe("invalid");
    }

    [Fact]
    public async Task A_probe_resolves_a_call_whose_connection_broke()
    {
        var run = await SubmitAsync(
            """
            {"op":"effect","tool":{"name":"pay","class":"probed","settleTimeMs":0},"probe":true,"body":[{"op":"return","error":{"kind":"broken"}}],
             "probeBody":[{"op":"return","value":{"outcome":"happened","result":"found"}}]}
            """
        );

        (await OutputAsync(run)).ShouldBe("""["found"]""");
        Messages("call").Select(call => (string?)call["function"]).ShouldBe(["call", "probe"]);
    }

    [Fact]
    public async Task An_irreversible_function_that_has_asked_is_in_doubt_because_it_may_have_acted_before()
    {
        var run = await SubmitAsync(
            """{"op":"effect","tool":{"name":"pay"},"body":[{"op":"ask","name":"sure","text":"Sure?","schema":{"type":"boolean"}},{"op":"return","value":1}]}"""
        );
        await host.AnswerAsync(run, "sure", true, Token);
        await host.AdvanceAsync(TimeSpan.FromMinutes(11), Token);

        Messages("call").Count().ShouldBe(1);
        (await host.Runs.GetQuestionsAsync(run, Token)).ShouldHaveSingleItem().QuestionId.ShouldStartWith("effect:");
    }

    [Fact]
    public async Task The_clean_up_of_a_failed_step_gets_its_effects()
    {
        var run = await SubmitAsync(Pay, """{"op":"return","error":{"kind":"unknown","type":"KeyError"}}""");

        await host.RunToEndAsync(run, Token);
        await host.AdvanceAsync(TimeSpan.FromMinutes(1), Token);

        var effect = Messages("start").First(start => (string?)start["method"] == "cleanUp")["effects"]![0]!;
        ((string?)effect["tool"], (int?)effect["arguments"]!["cents"], (string?)effect["result"]).ShouldBe(("pay", 5, "paid"));
    }

    [Fact]
    public async Task A_step_changes_its_record_and_a_failed_run_compensates_it()
    {
        await StartAsync();
        var first = ScriptOf(
            """{"op":"record","name":"cart"}""",
            """{"op":"set","name":"cart","value":{"items":1}}""",
            """{"op":"record","name":"cart"}"""
        );
        var second = ScriptOf("""{"op":"return","error":{"kind":"permanent","message":"Sold out."}}""");
        var plan = Plan.Named("order")
            .Step("a", "script", first)
            .Records("cart")
            .UndoneBy("script")
            .Step("b", "script", second, after: ["a"])
            .Build();

        await host.RunToEndAsync(await host.Runs.SubmitAsync(plan, cancellationToken: Token), Token);
        await host.AdvanceAsync(TimeSpan.FromMinutes(1), Token);

        var output = Messages("start").First(start => (string?)start["method"] == "compensate")["output"]!;
        output.ToJsonString().ShouldBe("""[null,{"items":1}]""");
    }

    [Theory]
    [InlineData("""{"op":"teleport"}""", "does not know the request 'teleport'")]
    [InlineData("""{"op":"emit","event":"Paid","message":{}}""", "Namespace:Type")]
    [InlineData("""{"op":"return","error":{"kind":"permanent","message":"No such order."}}""", "No such order.")]
    [InlineData("""{"op":"return","error":{"kind":"unknown","type":"KeyError","message":"secret"}}""", "Unhandled KeyError on worker")]
    public async Task A_failed_step_names_its_cause(string request, string cause)
    {
        var id = await SubmitAsync(request);

        var run = await host.RunToEndAsync(id, Token);

        run.Detail.ShouldNotBeNull().ShouldContain(cause);
    }

    [Theory]
    [InlineData("\"protocol\":1", "\"protocol\":3", "version 3")]
    [InlineData("script.v1", "Script", "not a contract name")]
    public async Task A_hello_that_cannot_be_served_is_refused_on_both_sides(string valid, string invalid, string cause)
    {
        var refusal = await Should.ThrowAsync<GatewayException>(async () =>
        {
            await using var refused = await program.ConnectAsync(ScriptedProgram.Hello.Replace(valid, invalid, StringComparison.Ordinal));
            new ServiceCollection().AddRemoteAgents(refused);
        });
        await program.Serving;

        refusal.Message.ShouldContain(cause);
        ((string)Messages("refused").Single()["message"]!).ShouldContain(cause);
    }

    [Theory]
    [InlineData("""  "defaults":"9.9","knownDefaults":["0.5","0.6","9.9"],""", "0.5", "it must be 0.5, 0.6 or 0.7")]
    [InlineData("""  "knownDefaults":["0.5","0.6"],""", "0.7", "set Coordination:Defaults to 0.6 for this gateway")]
    [InlineData("", "0.6", "the program's SDK does not know")]
    public async Task Defaults_that_one_side_does_not_know_are_refused_on_both_sides(string members, string setting, string cause)
    {
        var refused = await program.ConnectAsync(ScriptedProgram.Hello.Insert(1, members));

        var refusal = Should.Throw<GatewayException>(() => new ServiceCollection().UseDefaultsOf(refused, ReleaseDefaults.Find(setting)));
        await refused.DisposeAsync();
        await program.Serving;

        refusal.Message.ShouldContain(cause);
        ((string)Messages("refused").Single()["message"]!).ShouldContain(cause);
    }

    [Theory]
    [InlineData("", "0.6", false)]
    [InlineData("""  "knownDefaults":["0.5","0.6"],""", "0.6", true)]
    [InlineData("""  "knownDefaults":["0.5","0.6"],""", "0.7", false)]
    [InlineData("""  "knownDefaults":["0.5","0.6","0.7"],""", "0.7", true)]
    public async Task A_step_with_new_defaults_is_taken_only_if_the_SDK_knows_them(string members, string defaults, bool isTaken)
    {
        connection = await program.ConnectAsync(ScriptedProgram.Hello.Insert(1, members));

        var definitions = RemoteAdapter.AgentsOf(connection).Single().Definitions.ToList();

        definitions.ShouldContain("script.v1");
        definitions.Contains($"script.v1~defaults-{defaults}").ShouldBe(isTaken);
    }

    [Fact]
    public async Task A_connection_without_the_token_is_refused_and_the_gateway_goes_on_waiting()
    {
        using var stranger = new ScriptedProgram();
        var options = new GatewayOptions { Token = "secret", Listening = address => _ = ConnectBothAsync(address) };

        connection = await ProgramConnection.OpenAsync(options, Token);

        ((string?)stranger.Received.Single()["type"]).ShouldBe("refused");

        async Task ConnectBothAsync(System.Net.IPEndPoint address)
        {
            await stranger.ServeAsync(address, ScriptedProgram.Hello.Replace("secret", "guess", StringComparison.Ordinal));
            await program.ServeAsync(address, ScriptedProgram.Hello);
        }
    }

    [Fact]
    public async Task A_silent_connection_does_not_delay_it()
    {
        using var silent = new System.Net.Sockets.TcpClient();
        var options = new GatewayOptions { Token = "secret", Listening = address => _ = ConnectBothAsync(address) };

        connection = await ProgramConnection.OpenAsync(options, Token);

        using var reader = new StreamReader(silent.GetStream());
        (await reader.ReadToEndAsync(Token)).ShouldContain("already serves another program");

        async Task ConnectBothAsync(System.Net.IPEndPoint address)
        {
            await silent.ConnectAsync(address, Token);
            await program.ServeAsync(address, ScriptedProgram.Hello);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (host is not null)
            await host.DisposeAsync();
        if (connection is not null)
            await connection.DisposeAsync();
        program.Dispose();
    }

    private IEnumerable<JsonNode> Messages(string type) => program.Received.Where(message => (string?)message["type"] == type);

    private static JsonElement ScriptOf(params string[] requests) => JsonElement.Parse($$"""{"script":[{{string.Join(',', requests)}}]}""");

    private async Task StartAsync()
    {
        connection = await program.ConnectAsync(
            ScriptedProgram.Hello.Insert(1, $"\"knownDefaults\":{JsonSerializer.Serialize(TestDefaults.All)},")
        );
        host = await CoordinationTestHost.StartAsync(builder => builder.Services.AddRemoteAgents(connection), cancellationToken: Token);
    }

    private async Task<Guid> SubmitAsync(params string[] requests)
    {
        await StartAsync();
        return (await host.Runs.SubmitAsync(Script, ScriptOf(requests), cancellationToken: Token)).RunId;
    }

    private async Task<string> OutputAsync(Guid runId)
    {
        var run = await host.RunToEndAsync(runId, Token);
        run.Outputs.ShouldNotBeEmpty(run.Detail);
        return JsonSerializer.Serialize(run.Outputs.Values.Single());
    }
}
