using Coordination.Operations;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>Continues the cases of <see cref="StoredTypedWork"/>, and checks them against the calls and keys that the release logged.</summary>
internal sealed class TypedWork(Continuation today, StoredDatabase database, CancellationToken ct)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private static readonly string[] Calls = ["plan", "reserve", "confirm"];
    private readonly StoredTypedWork stored = database.Work.TypedWork;

    public Task FinishAsync() =>
        Task.WhenAll(FinishConversationAsync(), FinishHeldStepsAsync(), FinishSplitRunAsync(), CheckErasedRunAsync());

    private async Task FinishConversationAsync()
    {
        var chat = today.Runs.Conversation(TypedAgents.Chat, ChatAgent.Key);
        Guid[] runs = [.. Enumerable.Range(1, 3).Select(turn => stored.Runs[$"{ChatAgent.CaseOf(turn)}"])];
        (await chat.GetTurnsAsync(cancellationToken: ct))
            .Select(turn => (turn.RunId, turn.Status))
            .ShouldBe([(runs[0], TurnStatus.Completed), (runs[1], TurnStatus.Running), (runs[2], TurnStatus.Queued)]);
        foreach (var (message, run) in StoredTypedWork.Messages.Zip(runs))
            (await chat.SendAsync(new(message), message, cancellationToken: ct)).RunId.ShouldBe(run, $"'{message}' was sent before");
        var last = await chat.SendAsync(new("goodbye"), "goodbye", cancellationToken: ct);
        var question = await StoredQuestionAsync($"{ChatAgent.CaseOf(2)}");
        (question.Assignee, question.Subject?.GetProperty("text").GetString()).ShouldBe(("dispatch", StoredTypedWork.Messages[1]));
        LogOf(ChatAgent.CaseOf(3)).ShouldBeEmpty("the third turn must still be queued");

        await AnswerAsync(question, "Berlin");
        await today.Runs.WaitAsync(last, MaxWait, ct);

        var turns = await chat.GetTurnsAsync(cancellationToken: ct);
        turns.Select(turn => turn.RunId).ShouldBe([.. runs, last.RunId]);
        turns.Select(turn => turn.Input.Text).ShouldBe([.. StoredTypedWork.Messages, "goodbye"]);
        var (history, reservations) = ("", new List<string>());
        foreach (var turn in turns)
        {
            var values = await CheckCallsAsync(ChatAgent.CaseOf(turn.Number), turn.RunId);
            history += $"user:{turn.Input.Text} assistant:{values["plan"]} {(turn.Number == 2 ? "user:Berlin " : "")}";
            reservations.Add(values["reserve"]);
            (turn.Status, turn.Reply?.Text).ShouldBe((TurnStatus.Completed, history + string.Join(',', reservations)));
        }
        await CheckFeedAsync(chat);
    }

    /// <summary>The stored reader gets everything after the first turn, once.</summary>
    private async Task CheckFeedAsync(AgentConversation<ChatLine, ChatLine> chat)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(ct);
        deadline.CancelAfter(MaxWait);
        var events = await chat.WatchAsync(stored.Cursor, deadline.Token)
            .Select(item => $"{item.Turn} {item.Name}")
            .TakeWhile(item => item != "4 end")
            .ToListAsync(deadline.Token);
        events.ShouldBe(["2 input", "2 reply", "2 end", "3 input", "3 reply", "3 end", "4 input", "4 reply"]);
    }

    /// <summary>One step continues by itself, because its prompt is back. The other stays held until an operator answers.</summary>
    private async Task FinishHeldStepsAsync()
    {
        var answered = CourierAgent.Answered;
        await Eventually.Until(
            () => LogOf(answered).Count > CallLog.Of(answered, database.Work.Calls).Count,
            MaxWait,
            "the held step to be replayed",
            ct
        );
        await CheckEndAsync(CourierAgent.RolledBack);
        LogOf(answered).ShouldNotContain(entry => entry.Call == "confirm", "the step must still be held");
        await AnswerAsync(await StoredQuestionAsync($"{answered}"), "keep-answers");
        await CheckEndAsync(answered);

        async Task CheckEndAsync(WaitCase held)
        {
            var run = await today.Runs.WaitAsync(new RunHandle<WaitOutput>(stored.Runs[$"{held}"]), MaxWait, ct);
            var values = await CheckCallsAsync(held, run.Run.RunId);
            run.Value.ShouldBe(new WaitOutput($"{values["plan"]} {values["reserve"]}", "now"));
        }
    }

    private async Task FinishSplitRunAsync()
    {
        await AnswerAsync(await StoredQuestionAsync(StoredTypedWork.Split), "Berlin");

        var run = await today.Runs.WaitAsync(stored.Runs[StoredTypedWork.Split], MaxWait, ct);
        run.Status.ShouldBe(RunInfo.Completed, run.Detail);
        string[] keys = [.. StoredTypedWork.Stages.Select(stage => LogOf(PackerAgent.CaseOf(stage)).ShouldHaveSingleItem(stage).Value)];
        run.Output<Parcel>("ship").Text.ShouldBe($"{StoredTypedWork.Contents} {keys[0]} {keys[1]} {keys[2]} Berlin {keys[3]}");
        (await today.AskAsync($"runs/{run.RunId}"))
            .GetProperty("steps")
            .EnumerateArray()
            .Select(step => step.GetProperty("status").GetString())
            .ShouldBe(StoredTypedWork.Stages.Select(_ => "done"));
    }

    /// <summary>The run's key starts nothing, with its own input or another, and its content does not return.</summary>
    private async Task CheckErasedRunAsync()
    {
        var (id, input) = (stored.Runs[StoredTypedWork.Erased], StoredTypedWork.ErasedInput);

        (await StoredTypedWork.SubmitErasedAsync(today.Runs, input, ct)).RunId.ShouldBe(id);
        var conflict = await Should.ThrowAsync<InvalidOperationException>(() =>
            StoredTypedWork.SubmitErasedAsync(today.Runs, input with { Text = "another" }, ct)
        );
        conflict.Message.ShouldContain($"{id}");
        var rerun = await Should.ThrowAsync<InvalidOperationException>(() =>
            today.Runs.RunAgainAsync(id, TypedAgents.Packer.AgentType, cancellationToken: ct)
        );
        rerun.Message.ShouldContain("erased");

        var run = (await today.Runs.GetAsync(id, ct)).ShouldNotBeNull();
        (run.Status, run.ErasedAt.HasValue, run.Outputs.Count).ShouldBe((RunInfo.Completed, true, 0));
        var key = LogOf(PackerAgent.CaseOf(input.Stage)).ShouldHaveSingleItem().Value;
        (await today.Effects.ListAsync(id, cancellationToken: ct))
            .Select(effect => (effect.Key, effect.Status))
            .ShouldBe([(key, "succeeded")]);
        (await today.Get<ErasureClient>().ExportAsync(ct)).ShouldContain($"{id}");
        await using var connection = await database.OpenAsync();
        (await MarkerScan.FindAsync(connection, input.Text)).ShouldBeEmpty();
    }

    /// <summary>Checks that the release and today's code together made and paid for each call once, and returns the calls' values.</summary>
    private async Task<Dictionary<string, string>> CheckCallsAsync(WaitCase waitCase, Guid run)
    {
        var calls = LogOf(waitCase).Where(entry => entry.Call != CourierAgent.Execution).ToList();
        calls.Select(entry => entry.Call).ShouldBe(Calls, ignoreOrder: false, $"{waitCase}");
        var values = calls.ToDictionary(entry => entry.Call, entry => entry.Value);
        var effects = await today.Effects.ListAsync(run, cancellationToken: ct);
        effects.Single(effect => effect.Tool == "reserve@1").Key.ShouldBe(values["reserve"], $"{waitCase}");
        await Eventually.Until(
            async () => (await today.Runs.GetAsync(run, ct))!.Cost.Total == new Spend(200, 110, 1, 0, 0),
            MaxWait,
            $"{waitCase} to cost one model call",
            ct
        );
        return values;
    }

    /// <summary>Returns the open question of a case, which must be the one that the release asked.</summary>
    private async Task<OpenQuestion> StoredQuestionAsync(string name)
    {
        IReadOnlyList<OpenQuestion> open = [];
        // A held step may be in the middle of a replay.
        await Eventually.Until(
            async () => (open = await today.Runs.GetQuestionsAsync(stored.Runs[name], ct)).Count > 0,
            MaxWait,
            $"the question of {name}",
            ct
        );
        var question = open.ShouldHaveSingleItem(name);
        question.QuestionId.ShouldBe(stored.Questions[name], name);
        return question;
    }

    private Task AnswerAsync(OpenQuestion question, string answer) =>
        today.Runs.AnswerAsync(question.RunId, question.StepId, question.QuestionId, answer, "ann", ct);

    private IReadOnlyList<(string Call, string Value)> LogOf(WaitCase waitCase) => CallLog.Of(waitCase, today.Bank.Calls.Lines);
}
