using System.Security.Cryptography;
using System.Text;

namespace Coordination.Mcp.Server.Tests;

public sealed class A_question_of_a_run(EmbeddedServer server)
{
    [Fact]
    public async Task Is_a_form_that_only_an_approver_sees_and_answers()
    {
        var (approver, other) = (server.As("asked", "operator approver"), server.As("asked"));
        var id = await approver.StartAsync("ask", new { id = "pay" });
        var (key, request) = (await approver.UntilAsync(id, "input_required"))["inputRequests"]!.AsObject().Single();

        request!["params"]!
            ["requestedSchema"]
            .ShouldBeJson("""{ "type": "object", "properties": { "answer": { "type": "boolean" } }, "required": ["answer"] }""");
        $"{(await other.GetAsync(id))["status"]}".ShouldBe("working");
        $"{await other.AnswerAsync(id, key, new { answer = true })}".ShouldContain("requires the role approver");
        $"{await approver.AnswerAsync(id, key, new { answer = "yes" })}".ShouldContain("stays open");
        await approver.AnswerAsync(id, key, new { answer = true }, action: "decline");
        await approver.AnswerAsync(id, key, new { answer = false });
        (await approver.GetAsync(id))["inputRequests"].ShouldBeNull();
        await approver.AnswerAsync(id, key, new { answer = true });

        (await approver.UntilAsync(id, "completed"))["result"]!.Text().ShouldBe("false");
        (await server.AuditAsync("asked"))
            .Where(line => line.Contains("answer", StringComparison.Ordinal))
            .ShouldBe(["mcp run.answer forbidden", "mcp run.answer refused", "mcp run.answer done"]);
    }

    [Theory, InlineData("effect:"), InlineData("runs:more"), InlineData("diverged:0123"), InlineData("nondeterminism:0123")]
    public async Task Is_neither_shown_nor_answered_if_it_is_a_safeguard(string question)
    {
        var subject = $"guarded-{question}";
        var client = server.As(subject, "admin");
        var id = await client.StartAsync("guarded", new { id = question });

        var task = await client.UntilAsync(id, "Waiting for a person");
        var status = await client.CallAsync("run_status", new { runId = id });
        // The key that the question would have.
        var asked = await server.QueryAsync(
            $"SELECT s.question_id || ':' || max(h.id) FROM coord_v1_history h JOIN coord_v1_runs USING (run_id) JOIN coord_v1_steps s USING (run_id) WHERE requester = 'mcp:{subject}' AND event = 'question-asked'"
        );
        var key = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"run:{id}:call:{asked[0]}")), 0, 12);
        await client.AnswerAsync(id, key, new { answer = true, verdict = "happened" });

        asked[0].ShouldStartWith(question);
        $"{task}{status}".ShouldNotContain("secret");
        (await server.AuditAsync(subject)).ShouldBe(["mcp run.submit done"]);
    }

    [Fact]
    public async Task Is_left_to_the_monitor_if_its_answer_is_nested()
    {
        var client = server.As("nested", "admin");
        var id = await client.StartAsync("plan", new { });
        await client.UntilAsync(id, "Waiting for a person");

        await server.Runs.AnswerAsync(Guid.Parse(id), "call", "tree", new { name = "oak" }, "ada", TestContext.Current.CancellationToken);

        (await client.UntilAsync(id, "completed"))["result"]!.Text().ShouldContain("oak");
    }
}
