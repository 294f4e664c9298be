namespace Coordination.Api.Tests;

public sealed class A_question(Shop shop)
{
    private readonly string subject = $"{Guid.NewGuid():N}";

    [Theory]
    [InlineData("ask", "confirm-1", ""), InlineData("delegate", "confirm", ""), InlineData("ask", "staff", "approver")]
    public async Task That_the_caller_may_answer_ends_the_wait_and_takes_one_answer(string work, string id, string roles)
    {
        var caller = shop.As(subject, roles);
        var run = (await caller.PostAsync("agents/clerk/runs?wait=15", new { input = new { @do = work, id } })).ShouldHave(202);
        var path = $"runs/{run["id"]}";
        var answer = new
        {
            runId = run["questions/0/runId"],
            stepId = run["questions/0/stepId"],
            questionId = id,
            key = run["questions/0/key"],
            answer = (object)true,
        };

        (run["questions/0/text"], run["questions/0/schema/type"]).ShouldBe(("May I pay?", "boolean"));
        (await caller.EventsAsync($"{path}/events", IsQuestion))[^1].GetProperty("questionId").GetString().ShouldBe(id);
        (await caller.PostAsync($"{path}/answers", answer with { answer = "yes" })).ShouldBeRefused(422, "INVALID_ANSWER");
        (await caller.PostAsync($"{path}/answers", answer with { key = "earlier" })).ShouldBeRefused(409, "QUESTION_CLOSED");
        (await caller.PostAsync($"{path}/answers", answer)).ShouldHave(202);
        (await caller.PostAsync($"{path}/answers", answer with { answer = false })).ShouldBeRefused(409, "QUESTION_CLOSED");
        (await caller.GetAsync($"{path}?wait=15"))["output"].ShouldBe("True");
    }

    [Theory]
    [
        InlineData("closed", "ask", "confirm", ""),
        InlineData("clerk", "delegate", "staff", "operator"),
        InlineData("clerk", "doubt", "", "admin")
    ]
    public async Task For_staff_or_of_the_library_is_hidden_and_takes_no_answer(string agent, string work, string id, string roles)
    {
        var caller = shop.As(subject, roles);
        var runId = Guid.Parse((await caller.PostAsync($"agents/{agent}/runs", new { input = new { @do = work, id } }))["id"]!);
        var open = (await shop.Runs.WaitForQuestionAsync(runId, ApiApplication.Deadline))!;

        var run = await caller.GetAsync($"runs/{runId}");
        var events = await caller.EventsAsync($"runs/{runId}/events", IsQuestion);

        (run["needsPerson"], run["questions"]).ShouldBe(("True", "[]"));
        events.ShouldAllBe(one => !one.GetRawText().Contains("\"text\"") && !one.GetRawText().Contains(open.QuestionId));
        var answer = new
        {
            runId = open.RunId,
            stepId = open.StepId,
            questionId = open.QuestionId,
            answer = true,
        };
        (await caller.PostAsync($"runs/{runId}/answers", answer)).ShouldBeRefused(403, "FORBIDDEN");
        (await shop.QueryAsync($"SELECT outcome FROM coord_v1_audit WHERE actor = '{subject}' AND kind = 'run.answer'")).ShouldBe([
            "forbidden",
        ]);
    }

    internal static bool IsQuestion(JsonElement happened) => happened.GetProperty("kind").GetString() == "question";
}
