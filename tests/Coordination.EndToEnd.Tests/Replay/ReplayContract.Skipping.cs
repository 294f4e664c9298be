using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.EndToEnd.Tests.Replay;

// Code that a replay skips: finished calls, and the turns before a checkpoint.
public abstract partial class ReplayContract
{
    [Fact]
    public async Task One_approval_in_a_checkpoint_loop_covers_one_payment()
    {
        var run = await Fleet.SubmitAsync(
            (context, _) =>
                LoopAsync(
                    context,
                    cents => context.AskPerson<bool>("approve", $"Pay {cents}?") ? ActAsync(context, cents) : Task.CompletedTask
                )
        );

        await ChatAsync(run, "500");
        (await AnswerAsync(run, true)).ShouldBe("Pay 500?");
        await ChatAsync(run, "900000");
        (await AnswerAsync(run, false)).ShouldBe("Pay 900000?");
        await ChatAsync(run, "end");

        await Fleet.OutputAsync(run);
        Acts.ShouldBe(["500"]);
    }

    [Fact]
    public async Task Skipped_turns_and_tools_keep_their_record_changes_and_text_and_new_turns_get_new_ids()
    {
        var job = Fleet.JobOf(
            (context, _) =>
            {
                var add = AIFunctionFactory.Create(
                    (string value) =>
                    {
                        var record = context.Record<string>("account");
                        record.Set(record.Value + value);
                        context.Publish("adding ");
                        return value;
                    },
                    "add"
                );
                return LoopAsync(
                    context,
                    async message =>
                    {
                        await ActAsync(context, $"{context.NewId()}");
                        context.Publish($"{await ConverseAsync(context, message, add)}; ");
                        await NextAsync(context);
                    }
                );
            }
        );
        var plan = Plan.Named("records").Step("one", "listener", job).Build();
        var run = await Fleet.Runs.SubmitAsync(
            plan with
            {
                Steps = [plan.Steps[0] with { Records = ["account"] }],
            },
            cancellationToken: Token
        );

        await ChatAsync(run, "add 5", "", "add 7", "", "end");

        await Fleet.OutputAsync(run);
        Acts.Count.ShouldBe(2);
        (await Fleet.Get<RecordClient>().HistoryAsync("account", cancellationToken: Token))
            .ShouldHaveSingleItem()
            .As<string>()
            .ShouldBe("57");
        var feed = await Fleet.Runs.WatchAsync(run, after: null, Token).ToListAsync(Token);
        feed.ShouldNotContain(item => item.Kind == FeedEventKind.Replaced);
        string.Concat(feed.Where(item => item.Kind == FeedEventKind.Text).Select(item => item.Text)).ShouldBe("adding 5; adding 7; ");
    }

    [Fact]
    public async Task Parallel_branches_keep_their_own_ids()
    {
        var run = await Fleet.SubmitAsync(
            async (context, _) =>
            {
                async Task BranchAsync(string name)
                {
                    await NextAsync(context, name);
                    await ActAsync(context, $"{name} {context.NewId()}");
                }

                await Task.WhenAll(BranchAsync("remind"), BranchAsync("chat"));
                return await NextAsync(context);
            }
        );

        await ChatAsync(run, "");
        await ActsAsync(1);
        await Fleet.SendAsync(run, "", name: "remind");
        await ActsAsync(2);
        await ChatAsync(run, "end");

        await Fleet.OutputAsync(run);
        Acts.Select(act => act.Split(' ')[0]).ShouldBe(["chat", "remind"]);
    }

    [Fact]
    public async Task Each_read_of_the_budget_inside_an_effect_is_fresh()
    {
        var page = new EffectTool("page", EffectClass.Keyed) { Scope = ["number"], MostCostUsd = 1 };
        var job = Fleet.JobOf(
            (context, _) =>
                context.Effect(
                    "report",
                    EffectClass.Idempotent,
                    null,
                    async (_, _) =>
                    {
                        List<int> left = [];
                        for (var number = 0; number < 3; number++)
                        {
                            left.Add((int)(await context.BudgetLeftAsync()).Usd!.Value);
                            await context.Effect(page, new { number }, (_, _) => Task.CompletedTask);
                        }

                        return string.Join(' ', left);
                    }
                )
        );

        var run = await Fleet.Runs.SubmitAsync(Plan.Named("report").Step("one", "listener", job).Budget(usd: 5), cancellationToken: Token);

        (await Fleet.OutputAsync(run)).ShouldBe("5 4 3");
    }

    [Fact]
    public async Task An_id_between_Kept_and_its_loop_keeps_its_value()
    {
        var run = await Fleet.SubmitAsync(
            async (context, _) =>
            {
                var turn = context.Kept("turn", 0);
                var session = context.NewId();
                for (; turn < 3; await context.KeepAsync("turn", ++turn))
                    await ActAsync(context, $"{await NextAsync(context)} {session} {context.NewId()}");
                return "";
            }
        );

        await ChatAsync(run, "a", "b", "c");

        await Fleet.OutputAsync(run);
        Acts.DistinctBy(act => act.Split(' ')[1]).Count().ShouldBe(1);
        Acts.DistinctBy(act => act.Split(' ')[2]).Count().ShouldBe(3);
    }

    [Fact]
    public async Task An_id_that_may_be_old_or_new_after_a_checkpoint_holds_the_step()
    {
        var run = await Fleet.SubmitAsync(
            async (context, _) =>
            {
                for (var turn = context.Kept("turn", 0); turn < 2; turn++)
                {
                    await ActAsync(context, $"{turn} {context.NewId()}");
                    await context.KeepAsync("turn", turn + 1);
                    await NextAsync(context);
                }
                return "";
            }
        );

        await ChatAsync(run, "a");
        (await AnswerAsync(run, "continue")).ShouldContain("Call Kept directly before the code that it skips");

        await Fleet.OutputAsync(run);
        Acts.DistinctBy(act => act.Split(' ')[1]).Count().ShouldBe(2);
    }

    [Fact]
    public async Task A_submission_and_a_ballot_keep_their_ids()
    {
        var mail = Fleet.PlanOf((_, _) => Task.FromResult(""));
        var request = new BallotRequest
        {
            Policy = "any",
            Question = "Pay?",
            Options = [new() { Name = "yes" }, new() { Name = "no" }],
        };
        var run = await Fleet.SubmitAsync(
            async (context, token) =>
            {
                Log(
                    $"{await Fleet.Runs.SubmitAsync(mail, cancellationToken: token)} {await Fleet.Get<BallotClient>().OpenAsync(request, token)}"
                );
                return await NextAsync(context) + await NextAsync(context);
            }
        );

        await ChatAsync(run, "a", "b");

        await Fleet.OutputAsync(run);
        Acts.Count.ShouldBeGreaterThanOrEqualTo(3);
        await Fleet.OutputAsync(Guid.Parse(Acts.Distinct().ShouldHaveSingleItem().Split(' ')[0]));
    }

    [Fact]
    public async Task A_checkpoint_does_not_skip_a_call_that_has_not_ended()
    {
        var run = await Fleet.SubmitAsync(
            async (context, _) =>
            {
                var next = NextAsync(context);
                var text = context.Kept("text", "");
                for (; text.Length < 4; await context.KeepAsync("text", text))
                    (text, next) = (text + await next, NextAsync(context));
                return text;
            }
        );

        await ChatAsync(run, "0", "1", "2", "3");

        (await Fleet.OutputAsync(run)).ShouldBe("0123");
    }

    private static async Task<string> LoopAsync(AgentContext context, Func<string, Task> reply)
    {
        for (
            var turn = context.Kept("turn", 0);
            await context.ReceiveAsync<string>("chat", $"turn-{turn}", Long) is { Payload: not "end" } message;

        )
        {
            await reply(message.Payload);
            await context.KeepAsync("turn", ++turn);
        }
        return "";
    }
}
