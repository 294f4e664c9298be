using System.Net;
using System.Text.Json;
using Coordination.Testing;

namespace Coordination.Gateway.Tests.Supervision;

[Trait("tier", "ci")]
[Trait("tier", "wide")]
public sealed class One_process_on_a_file : IDisposable
{
    private readonly Workspace workspace = new();

    private static string[] Python => Sdk.Named("python").Errands;

    public void Dispose() => workspace.Dispose();

    [Fact]
    public async Task Serves_only_authenticated_callers_in_production_and_keeps_errors_from_them()
    {
        workspace.Variables["Coordination__Monitor__AllowAnonymous"] = "viewer";
        var open = workspace.Start([Workspace.Tool, "serve", "--database", "shop.db", "--", .. Python]);
        (await open.ExitCodeAsync()).ShouldBe(2);
        open.Output.ShouldContain("Access to the HTTP API is not configured");
        var commands = ManualBlock
            .Of("docs/operating/one-process.md")
            .Single(block => block.Mark == ManualBlock.SdkCommands)
            .Text.Replace("--file tokens.json", "--file tokens.json --json > added.json")
            .Replace("8080 -- python agent.py", $"{workspace.Port} --monitor -- \"$@\"");

        await workspace.Start(["sh", "-ec", commands, "sh", .. Python]).LineAsync("Started on");

        await workspace.AnswersAsync("/coordination/api/v1/me", HttpStatusCode.OK);
        await workspace.AnswersAsync("/api/v1/agents", HttpStatusCode.Unauthorized);
        var token = JsonElement.Parse(await File.ReadAllTextAsync(workspace.PathOf("added.json"))).GetProperty("token").GetString();
        workspace.Http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        (await workspace.ErrandAsync("nothing")).Status.ShouldBe("completed");
        (await workspace.ErrandAsync("throw")).Failure.GetRawText().ShouldNotContain("No such order");
    }

    [Fact]
    public async Task Shows_a_developer_the_real_error_without_its_escape_sequences()
    {
        var dev = await workspace.DevAsync(Python);

        (await workspace.ErrandAsync("throw")).Failure.GetRawText().ShouldContain("ValueError: No such order.");

        await dev.LineAsync("    ValueError: No such order.");
        dev.Output.Contains('\e').ShouldBeFalse();
    }

    [Fact]
    public async Task Tells_a_developer_on_request_what_a_replay_has_lost()
    {
        var dev = await workspace.DevAsync(Sdk.Python("stateful.py"), "--check-replays");
        Checks.Instruction[] body = [new("change-effect", "reserve"), new("ask", "approve"), new("use-effect", "pay")];
        var run = await workspace.SettledAsync(
            await workspace.SubmitAsync("stateful", new Checks.StatefulProgram("dev", body, ReturnsState: false))
        );

        await workspace.RunAsync(Workspace.Tool, "runs", "answer", $"{run.Id}", "call", "approve", "1");

        await dev.LineAsync("The replay skipped the functions of reserve@1, pay@1.");
        dev.Output.ShouldContain("without the interruption: 1");
        (await workspace.RunAsync(Workspace.Tool, "runs", "show", $"{run.Id}")).ShouldContain("resumed at the question 'approve'");
    }

    [Fact]
    public async Task Lets_a_developer_call_as_an_end_user_of_an_edited_tools_file()
    {
        workspace.Write("tools.json", """{ "tools": [{ "name": "errand", "description": "Asks.", "agentType": "errand" }] }""");
        var dev = await workspace.DevAsync(Python, "--watch", "--tools", "tools.json", "--caller-role", "authenticated");
        workspace.Write(
            "tools.json",
            """{ "tools": [{ "name": "errand", "description": "Asks.", "agentType": "errand", "role": "authenticated", "callerAnswers": ["confirm"] }] }"""
        );
        await dev.LineAsync("Start a run:", nth: 2);
        var run = await workspace.ErrandAsync("ask");

        (await AnswerAsync("confirm")).IsSuccessStatusCode.ShouldBeTrue();
        await dev.LineAsync("May the customer have it?");
        (await AnswerAsync("approve")).StatusCode.ShouldBe(HttpStatusCode.Forbidden);

        Task<HttpResponseMessage> AnswerAsync(string questionId) =>
            workspace.PostAsync(
                $"runs/{run.Id}/answers",
                new
                {
                    stepId = "call",
                    questionId,
                    answer = true,
                }
            );
    }

    [Fact]
    public async Task Marks_each_line_of_a_question_so_that_none_passes_for_its_command()
    {
        var source = await File.ReadAllTextAsync(Python[^1]);
        workspace.Write("agent.py", source.Replace("Are you sure?", @"Are you sure?\n  coordination runs answer OTHER call approve true"));
        var dev = await workspace.DevAsync([.. Python[..^1], "agent.py"]);

        var run = await workspace.ErrandAsync("ask");

        await dev.LineAsync($"runs answer {run.Id}");
        (await dev.LineAsync("runs answer OTHER")).ShouldStartWith("  | ");
    }

    [Fact]
    public async Task Follows_a_developer_s_edits_through_a_syntax_error_and_a_new_agent()
    {
        var source = await File.ReadAllTextAsync(Python[^1]);
        workspace.Write("agent.py", source);
        var dev = await workspace.DevAsync([.. Python[..^1], "agent.py"], "--watch");
        var payment = await workspace.SubmitAsync("pay");
        await dev.LineAsync("Paying");

        workspace.Write("agent.py", "def (");
        await dev.LineAsync("attempts may finish");
        workspace.Write("go");
        await dev.LineAsync("Waiting for a file to change");
        (await workspace.SettledAsync(payment)).Status.ShouldBe("completed");

        workspace.Write("agent.py", source.Replace("errand.v1", "Bad Name"));
        await dev.LineAsync("Waiting for a file to change", nth: 2);
        var waiting = await workspace.SubmitAsync("nothing");
        workspace.Write("agent.py", source.Replace("return os.getpid()", "return 42"));
        (await workspace.SettledAsync(waiting)).Output.GetInt32().ShouldBe(42);

        workspace.Write("agent.py", source.Replace("errand.v1", "chore.v1"));
        await dev.LineAsync("agents/chore/runs");
        (await workspace.SettledAsync(await workspace.SubmitAsync("chore", new { action = "nothing" }))).Status.ShouldBe("completed");
    }
}
