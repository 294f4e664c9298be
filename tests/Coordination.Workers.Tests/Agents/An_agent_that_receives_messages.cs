using System.ComponentModel.DataAnnotations;
using System.Text.Json;

namespace Coordination.Workers.Tests.Agents;

public sealed class An_agent_that_receives_messages
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public sealed record Correction([property: MaxLength(50)] string Text);

    [Fact]
    public async Task Gets_them_by_the_clock_of_the_test_and_times_out_at_once()
    {
        var cancellationToken = Token;
        var context = new TestAgentContext();
        context.Send("note", "Use euros");
        context.Send("note", "Add the tax", after: TimeSpan.FromMinutes(5));
        context.Send("note", "Too late", id: "late", after: TimeSpan.FromDays(1));
        var heard = new List<string>();

        while (await context.ReceiveAsync<string>("note", TimeSpan.FromHours(1), cancellationToken) is { } message)
            heard.Add(message.Payload);

        heard.ShouldBe(["Use euros", "Add the tax"]);
        context.UnreadMessages.ShouldBe(["late"]);
        context.Slept.TotalMinutes.ShouldBe(65, tolerance: 1);
        context.RootRunId.ShouldBe(context.RunId);
    }

    [Fact]
    public async Task Skips_payloads_that_do_not_fit_unless_it_takes_any_json()
    {
        var (context, cancellationToken, notes) = (new TestAgentContext(), Token, new List<string>());
        foreach (var payload in (object?[])[null, 7, new Correction(new string('x', 51)), new { text = "shorter", from = "ana" }])
            context.Send("correction", payload);

        while (await context.TryReceiveAsync<Correction>("correction", cancellationToken) is { } correction)
            notes.Add(correction.Payload.Text);

        notes.ShouldBe(["shorter"]);
        context.Send("correction", 7);
        await Should.ThrowAsync<NotSupportedException>(async () =>
        {
            context.Send("bug", new { });
            await context.TryReceiveAsync<IDisposable>("bug", Token);
        });
        (await context.TryReceiveAsync<JsonElement>("correction", Token))!.Payload.GetInt32().ShouldBe(7);
        context.UnreadMessages.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Replays_them_although_its_other_calls_have_changed_and_then_checks_again()
    {
        var context = new TestAgentContext { Defaults = "0.5" };
        (await TurnAsync(context)).ShouldBeNull();
        context.Send("chat", "one");
        (await TurnAsync(context)).ShouldBe("one");
        context.Send("chat", "two");

        var next = await context.NextAttemptAsync();

        (await TurnAsync(next), await TurnAsync(next), await TurnAsync(next)).ShouldBe((null, "one", "two"));

        static async Task<string?> TurnAsync(AgentContext context)
        {
            await context.Read("clock", Guid.NewGuid(), _ => Task.FromResult(0));
            return (await context.TryReceiveAsync<string>("chat", Token))?.Payload;
        }
    }

    [Fact]
    public async Task Gives_each_parallel_branch_its_own_messages_again_whichever_is_faster()
    {
        var context = new TestAgentContext { Defaults = "0.5" };
        foreach (var payload in (string[])["1", "2", "3", "4", "5"])
            context.Send("chat", payload);
        (await BranchAsync(context, "a", 2), await BranchAsync(context, "b", 2)).ShouldBe(("12", "34"));

        var next = await context.NextAttemptAsync();

        (await BranchAsync(next, "b", 3), await BranchAsync(next, "a", 2)).ShouldBe(("345", "12"));

        static async Task<string> BranchAsync(AgentContext context, string name, int count)
        {
            await context.Read("branch", name, _ => Task.FromResult(0));
            var heard = "";
            while (heard.Length < count)
                heard += (await context.TryReceiveAsync<string>("chat", Token))!.Payload;
            return heard;
        }
    }

    [Fact]
    public async Task Keeps_a_message_for_the_retry_of_an_effect_and_does_not_get_it_again_outside()
    {
        var (context, calls) = (new TestAgentContext(), 0);
        context.Send("chat", "inside");
        context.Send("chat", "outside");
        (await RunAsync(context)).ShouldBe("inside outside");

        var next = await context.NextAttemptAsync();

        (await RunAsync(next), calls).ShouldBe(("inside outside", 2));
        next.Session.Forgotten.ShouldBeEmpty();

        async Task<string> RunAsync(AgentContext context)
        {
            var inside = await context.Read(
                "listen",
                null,
                async token =>
                {
                    var message = await context.TryReceiveAsync<string>("chat", token);
                    return ++calls == 1 ? throw new TransientFailure("Once more.") : message!.Payload;
                }
            );
            return $"{inside} {(await context.TryReceiveAsync<string>("chat", Token))?.Payload}";
        }
    }

    [Fact]
    public async Task Continues_from_a_checkpoint_by_keys()
    {
        var context = new TestAgentContext();
        context.Send("chat", "one");
        (await ChatAsync(context, Token)).ShouldBe(["one"]);
        context.Send("chat", "two");

        // The wait of turn 1 has timed out, and its replay does so again.
        (await ChatAsync(await context.NextAttemptAsync(), Token)).ShouldBeEmpty();

        static async Task<List<string>> ChatAsync(AgentContext context, CancellationToken cancellationToken)
        {
            var heard = new List<string>();
            for (var turn = context.Kept("turn", 0); ; await context.KeepAsync("turn", ++turn))
            {
                if (await context.ReceiveAsync<string>("chat", $"turn-{turn}", TimeSpan.FromHours(1), cancellationToken) is not { } message)
                    break;
                heard.Add(message.Payload);
            }
            return heard;
        }
    }

    [Fact]
    public async Task Takes_no_message_when_it_replays_a_wait_that_it_cancelled()
    {
        var context = new TestAgentContext();
        await Should.ThrowAsync<OperationCanceledException>(() =>
            context.ReceiveAsync<string>("chat", Hour, new CancellationToken(canceled: true))
        );
        context.Send("chat", "kept", id: "kept");
        var next = await context.NextAttemptAsync();
        using var race = new CancellationTokenSource();

        var loser = next.ReceiveAsync<string>("chat", Hour, race.Token);
        await race.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => loser);
        (await next.TryReceiveAsync<string>("chat", Token))!.Id.ShouldBe("kept");
    }

    [Fact]
    public async Task Reports_a_message_that_its_replay_no_longer_asks_for()
    {
        var context = new TestAgentContext();
        context.Send("chat", "one", id: "m1");
        await context.TryReceiveAsync<string>("chat", Token);

        (await context.NextAttemptAsync()).Session.Forgotten.ShouldBe(["message chat (m1)"]);
    }
}
