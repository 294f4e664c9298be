using Coordination.Contracts.V1;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests.Continuations;

public sealed class When_a_failed_run_on_a_file_is_continued(Office.Embedded office)
    : When_a_failed_run_is_continued(office),
        IClassFixture<Office.Embedded>;

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class When_a_failed_run_of_a_team_is_continued(Office.OfTeam office)
    : When_a_failed_run_is_continued(office),
        IClassFixture<Office.OfTeam>
{
    [Fact]
    public async Task A_host_of_an_earlier_release_cannot_drop_the_original_run_from_its_state()
    {
        var next = await FailedContinuationAsync();

        var refusal = await Should.ThrowAsync<System.Data.Common.DbException>(
            Units.ExecuteAsync(
                $"UPDATE coordination.run SET steps = replace(steps, 'continuation', 'dropped') WHERE run_id = {next}",
                Cancel
            )
        );

        refusal.Message.ShouldContain("needs a host of release 0.7");
    }
}

[Trait("req", "TRC-13")]
public abstract partial class When_a_failed_run_is_continued(Office office) : IDisposable
{
    private readonly World world = new();

    protected static CancellationToken Cancel => TestContext.Current.CancellationToken;

    protected IUnitOfWorkFactory Units => office.Host.GetRequiredService<IUnitOfWorkFactory>();

    public void Dispose()
    {
        world.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task An_agent_that_has_paid_and_hit_a_bug_finishes_without_repeating_anything()
    {
        world.Break("bug");
        var run = await SubmitAsync(async context =>
        {
            await context.Read("rate", null, _ => world.CallAsync("rate"));
            await world.AskAsync(context, "refund?");
            await context.AskPersonAsync<bool>("approve", new("Pay?"));
            await world.ActAsync(context, "pay");
            world.Bug();
            await world.AskAsync(context, "reply?");
        });
        await AnswerAsync(run, "approve", true);
        (await EndAsync(run, "failed")).StandingActs.ShouldBe(["one: pay@1 (done)"]);
        world.Repair();

        var preview = await office.DoAsync($"runs continue {run} --dry-run");
        var next = (await office.DoAsync($"runs continue {run} --note fixed --json")).Json.GetProperty("runId").GetGuid();

        await EndAsync(next, "completed");
        world.Ledger.ShouldBe("rate, refund?, pay, reply?");
        preview
            .Out.Trim()
            .ShouldMatch(@"^Reused: 1 model answer, 1 effect, 1 answered question, 1 read\. The oldest read is .+ old\. Executed: one\.$");
        (await EndAsync(run, "failed")).StandingActs.ShouldBeEmpty();
        (await office.DoAsync($"runs show {run}")).Out.ShouldContain($"continued as run {next} (completed), from its journal");
        (await office.DoAsync($"runs show {next} --transcript")).Out.ShouldContain("pay");
        (await office.DoAsync($"audit list --run {run}")).Out.ShouldContain("run.continue");
        await office.DoAsync($"journal verify {run}");
        await office.DoAsync($"journal verify {next}");
    }

    [Fact]
    public async Task A_continuation_that_fails_is_continued_again_and_its_call_keeps_its_key()
    {
        world.Break("card");
        var run = await FailedAsync(context => world.ActAsync(context, "card", EffectClass.Keyed));

        var second = await ContinueAsync(run, "failed");
        world.Repair();
        await ContinueAsync(second, "completed");

        world.Ledger.ShouldBe("card refused, card refused, card");
        world.Keys.Distinct().ShouldHaveSingleItem();
        (await office.Runs.ContinueAsync(run, cancellationToken: Cancel)).ShouldBe(second);
    }

    [Fact]
    public async Task A_declined_card_is_not_charged_after_its_wallet()
    {
        world.Break("card", "bug");
        var run = await FailedAsync(async context =>
        {
            try
            {
                await world.ActAsync(context, "card");
            }
            catch (EffectFailure)
            {
                await world.ActAsync(context, "wallet");
            }
            world.Bug();
        });
        world.Repair();

        (await office.DoAsync($"runs continue {run} --dry-run")).Out.ShouldContain("unless an act has followed them: card@1.");
        await ContinueAsync(run, "completed");

        world.Ledger.ShouldBe("card refused, wallet");
    }

    [Fact]
    public async Task A_failed_model_call_is_made_again_but_not_a_failed_read_that_the_model_has_seen()
    {
        world.Break("search", "second");
        var run = await FailedAsync(async context =>
        {
            var found = await context
                .Read("search", null, _ => world.CallAsync("search"))
                .ContinueWith(read => read.IsCompletedSuccessfully, TaskScheduler.Default);
            await world.AskAsync(context, $"found: {found}");
            await world.AskAsync(context, "second");
        });
        world.Repair();

        await ContinueAsync(run, "completed");

        world.Ledger.ShouldBe("search refused, found: False, second refused, second");
    }

    [Fact]
    public async Task Fixed_code_may_give_a_refused_effect_other_arguments()
    {
        world.Break("typo", "pay -5");
        var run = await FailedAsync(context =>
        {
            var cents = world.Broken.ContainsKey("typo") ? -5 : 5;
            return context.Effect("pay", EffectClass.Irreversible, new { cents }, (_, _) => world.CallAsync($"pay {cents}"));
        });
        world.Repair();

        await ContinueAsync(run, "completed");

        world.Ledger.ShouldBe("pay -5 refused, pay 5");
    }

    [Fact]
    public async Task Code_that_no_longer_reaches_a_recorded_act_is_held()
    {
        world.Break("bug");
        var run = await FailedAsync(async context =>
        {
            await world.ActAsync(context, world.Broken.IsEmpty ? "wire" : "pay");
            world.Bug();
        });
        world.Repair();

        var next = await office.Runs.ContinueAsync(run, cancellationToken: Cancel);

        (await QuestionAsync(next)).ShouldContain("pay@1");
        world.Ledger.ShouldBe("pay");
    }

    [Fact]
    public async Task Completed_child_runs_are_reused_and_a_failed_one_is_continued()
    {
        world.Break("bug", "second bug");
        var (flight, bank) = (office.JobOf(context => world.ActAsync(context, "flight")), office.JobOf(PayAsync));
        var run = await FailedAsync(async context =>
        {
            await context.CallAsync("flight", Office.Clerk, flight);
            await context.CallAsync("bank", Office.Clerk, bank);
            await context.AskPersonAsync<bool>("mail", new("Mail?"));
            await world.ActAsync(context, "mail");
        });

        world.Broken.Remove("bug", out _);
        var second = await ContinueAsync(run, "failed");
        (await EndAsync(second, "failed")).StandingActs.Count.ShouldBe(2);
        world.Repair();
        var third = await office.Runs.ContinueAsync(second, cancellationToken: Cancel);
        await AnswerAsync(third, "mail", true);

        await EndAsync(third, "completed");
        world.Ledger.ShouldBe("flight, pay, mail");

        async Task PayAsync(AgentContext context)
        {
            await context.Effect(
                "pay",
                EffectClass.Irreversible,
                new { context.RunId, context.RootRunId },
                (_, _) => world.CallAsync("pay")
            );
            world.Bug();
            world.Bug("second bug");
        }
    }

    [Fact]
    public async Task A_child_run_that_its_parents_failure_has_cancelled_goes_on()
    {
        world.Break("bug");
        var paid = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var slow = office.JobOf(async context =>
        {
            await world.ActAsync(context, "pay");
            paid.TrySetResult();
            if (!world.Broken.IsEmpty)
                await context.SleepAsync(TimeSpan.FromHours(1));
        });
        var plan = Plan.Named("order")
            .Step("wait", "clerk", office.JobOf(context => context.CallAsync("slow", Office.Clerk, slow)))
            .Step("crash", "clerk", office.JobOf(context => paid.Task.ContinueWith(_ => world.Bug(), TaskScheduler.Default)));
        var run = await office.Runs.SubmitAsync(plan, cancellationToken: Cancel);
        await EndAsync(run, "failed");
        world.Repair();

        await ContinueAsync(run, "completed");

        world.Ledger.ShouldBe("pay");
    }

    [Fact]
    public async Task It_takes_over_completed_steps_and_compensates_them_if_it_is_cancelled()
    {
        world.Break("bug");
        var book = office.JobOf(context => world.ActAsync(context, "book"));
        var extra = office.JobOf(async context =>
        {
            world.Bug();
            await context.AskPersonAsync<bool>("go", new("Go on?"));
        });
        var plan = Plan.Named("order")
            .Step("book", "booker", book, compensateWith: "booker")
            .Step("extra", "clerk", extra, after: ["book"], optional: true);
        var run = await office.Runs.SubmitAsync(plan, cancellationToken: Cancel);
        await EndAsync(run, "partial");
        world.Repair();

        var next = await office.Runs.ContinueAsync(run, cancellationToken: Cancel);
        await QuestionAsync(next);
        await office.Runs.CancelAsync(next, "ana", cancellationToken: Cancel);

        (await EndAsync(next, "cancelled")).Compensated.ShouldBe(["book"]);
        office.Undone.Where(undo => undo.Name == book.Name).ShouldBe([(run, book.Name)]);
        world.Ledger.ShouldBe("book");
    }

    [Fact]
    public async Task Its_clean_up_undoes_effects_although_that_of_the_source_has_found_none()
    {
        world.Break("bug", "second bug");
        var job = office.JobOf(async context =>
        {
            await world.ActAsync(context, "mail");
            world.Bug();
            await world.ActAsync(context, "room");
            world.Bug("second bug");
        });
        var run = await office.Runs.SubmitAsync(Plan.Named("order").Step("one", "undoer", job), cancellationToken: Cancel);
        await EndAsync(run, "failed");
        world.Broken.Remove("bug", out _);

        var next = await ContinueAsync(run, "failed");

        office.Undone.Where(undo => undo.RunId == run).ShouldBe([(run, "room")]);
        (await RefusalAsync(next)).ShouldContain("the work of step 'one' has been undone");
    }

    [Fact]
    public async Task A_message_to_the_source_reaches_the_continuation_and_one_that_was_read_is_replayed()
    {
        world.Break("bug");
        var run = await SubmitAsync(async context =>
        {
            var first = await context.ReceiveAsync<string>("note", TimeSpan.FromHours(1));
            world.Bug();
            var second = await context.ReceiveAsync<string>("note", TimeSpan.FromHours(1));
            await world.ActAsync(context, $"{first!.Payload}-{second!.Payload}");
        });
        await office.Runs.SendAsync(run, "note", "a", "first", Cancel);
        await EndAsync(run, "failed");
        world.Repair();
        var next = await AcceptedAsync(run);

        var repeat = await office.Runs.SendAsync(run, "note", "a", "first", Cancel);
        await office.Runs.SendAsync(run, "note", "b", "second", Cancel);

        await EndAsync(next, "completed");
        (repeat.IsRepeat, world.Ledger).ShouldBe((true, "a-b"));
    }

    [Fact]
    public async Task A_decision_allows_its_effect_without_a_second_ballot()
    {
        world.Break("bug");
        Office.Job job = null!;
        job = office.JobOf(context =>
        {
            world.Bug();
            return context.Effect(new EffectTool("pay"), job, (_, _) => (Task)world.CallAsync("pay"), context.Decision);
        });
        var run = await DecidedAsync(job, choice: "refund");
        world.Repair();

        var next = await ContinueAsync(run, "completed");

        world.Ledger.ShouldBe("pay");
        (await office.DoAsync($"ballots list --run {next} --json")).Json.GetArrayLength().ShouldBe(0);
    }

    [Fact]
    public async Task Its_spending_counts_on_under_the_budget_of_the_source()
    {
        world.Break("bug");
        long? left = null;
        var job = office.JobOf(async context =>
        {
            await world.AskAsync(context, "first");
            world.Bug();
            await world.AskAsync(context, "second");
            left = (await context.BudgetLeftAsync()).Tokens;
        });
        var run = await office.Runs.SubmitAsync(
            Plan.Named("order").Step("one", "clerk", job).Budget(tokens: 100_000),
            cancellationToken: Cancel
        );
        await EndAsync(run, "failed");
        world.Repair();

        var next = await ContinueAsync(run, "completed");

        left.ShouldBe(100_000 - 200);
        (await EndAsync(next, "completed")).Cost.Own.Tokens.ShouldBe(100);
    }

    [Fact]
    public async Task It_takes_its_locks_again_and_writes_its_record_once()
    {
        world.Break("bug");
        var (run, account) = await LockedAsync(
            async (context, name) =>
            {
                var record = context.Record<int>(name);
                record.Set(record.Value + 1);
                await world.ActAsync(context, "pay");
                world.Bug();
            }
        );
        await EndAsync(run, "failed");
        world.Repair();

        await ContinueAsync(run, "completed");

        var record = await Records.GetAsync(account, cancellationToken: Cancel);
        (record!.Version, $"{record.Value}", world.Ledger).ShouldBe((1, "1", "pay"));
    }

    [Fact]
    public async Task The_last_turn_of_a_conversation_is_reopened()
    {
        world.Break("bug");
        var chat = office.Runs.Conversation(Office.Clerk, $"{Guid.NewGuid()}");
        List<string> seen = [];
        await EndAsync(await SendAsync("hello", pays: false), "completed");
        var run = await SendAsync("refund", pays: true);
        await EndAsync(run, "failed");
        world.Repair();

        var next = await ContinueAsync(run, "completed");
        await EndAsync(await SendAsync("thanks", pays: false), "completed");

        world.Ledger.ShouldBe("hello, refund, pay, thanks");
        seen.ShouldBe(["hello", "Yes.", "refund", "Yes.", "thanks"]);
        (await chat.GetTurnsAsync(cancellationToken: Cancel)).Single(turn => turn.Number == 2).RunId.ShouldBe(next);

        async Task<Guid> SendAsync(string text, bool pays)
        {
            var job = office.JobOf(async context =>
            {
                var history = context.Conversation.History;
                history.Add(new(ChatRole.User, text));
                seen = [.. history.Select(message => message.Text)];
                history.AddMessages(await context.Ask(world, history));
                if (!pays)
                    return;
                await world.ActAsync(context, "pay");
                world.Bug();
            });
            return (await chat.SendAsync(job, text, cancellationToken: Cancel)).RunId;
        }
    }

    [Fact]
    public async Task One_command_continues_all_matches_of_a_query()
    {
        world.Break("bug");
        var batch = $"{Guid.NewGuid():N}";
        var plan = Plan.Named("order").Step("one", "clerk", office.JobOf(PayAndCrashAsync));
        var runs = await Task.WhenAll(
            Enumerable.Range(0, 3).Select(_ => office.Runs.SubmitAsync(plan, new() { Labels = [new("batch", batch)] }, Cancel))
        );
        await Task.WhenAll(runs.Select(run => EndAsync(run, "failed")));
        world.Repair();

        var done = await office.DoAsync($"runs continue --query label:batch={batch} --note fixed --yes --json");

        done.Json.GetProperty("done").GetInt32().ShouldBe(3);
        await Task.WhenAll(runs.Select(run => EndAsync(Client.RunsAgain.ContinuationOf(run), "completed")));
        world.Ledger.ShouldBe("pay, pay, pay");
    }

    [Fact]
    public async Task Its_export_replays_offline_under_the_id_of_the_source()
    {
        world.Break("bug");
        var child = office.JobOf(PayAndCrashAsync);
        var run = await FailedAsync(RefundAsync);
        world.Repair();
        var next = await ContinueAsync(run, "completed");
        var file = Path.Combine(Directory.CreateTempSubdirectory("coordination-export-").FullName, "run.json");

        await office.DoAsync($"runs export {next} --to {file}");
        var context = TestAgentContext.FromExport(file, "one");
        Directory.Delete(Path.GetDirectoryName(file)!, recursive: true);

        await context.ReplayAsync(new Replayed(RefundAsync), Cancel);
        (context.RunId, world.Ledger).ShouldBe((run, "mail, pay"));

        async Task RefundAsync(AgentContext context)
        {
            await world.ActAsync(context, "mail");
            await context.CallAsync("bank", Office.Clerk, child);
        }
    }

    protected async Task<Guid> FailedContinuationAsync()
    {
        world.Break("bug");
        return await ContinueAsync(await FailedAsync(PayAndCrashAsync), "failed");
    }

    private RecordClient Records => office.Services.GetRequiredService<RecordClient>();

    private async Task PayAndCrashAsync(AgentContext context)
    {
        await world.ActAsync(context, "pay");
        world.Bug();
    }

    private Task<Guid> SubmitAsync(Func<AgentContext, Task> code, SubmitOptions? options = null) =>
        office.Runs.SubmitAsync(Plan.Named("order").Step("one", "clerk", office.JobOf(code)), options, Cancel);

    private async Task<Guid> FailedAsync(Func<AgentContext, Task> code, SubmitOptions? options = null) =>
        (await EndAsync(await SubmitAsync(code, options), "failed")).RunId;

    private async Task<Guid> DecidedAsync(Office.Job job, string choice)
    {
        var decision = new DecisionPlan
        {
            Policy = "refund",
            Question = choice,
            Allow = "refund",
            Others = ["deny"],
        };
        var run = await office.Runs.SubmitAsync(
            Plan.Named("order").Step("one", "clerk", job, decision: decision),
            cancellationToken: Cancel
        );
        return (await EndAsync(run, "failed")).RunId;
    }

    private async Task<(Guid Run, string Account)> LockedAsync(Func<AgentContext, string, Task> code, string? account = null)
    {
        account ??= $"account/{Guid.NewGuid():N}";
        var plan = Plan.Named("order").Step("one", "clerk", office.JobOf(context => code(context, account))).Records(account);
        return (await office.Runs.SubmitAsync(plan, cancellationToken: Cancel), account);
    }

    private async Task<RunInfo> EndAsync(Guid run, string status)
    {
        var end = await office.Runs.WaitAsync(run, Office.MaxWait, Cancel);
        end.Status.ShouldBe(status, $"{end.Reason}: {end.Detail} {end.Problems}");
        return end;
    }

    private async Task<Guid> ContinueAsync(Guid run, string status) =>
        (await EndAsync(await office.Runs.ContinueAsync(run, cancellationToken: Cancel), status)).RunId;

    private async Task<Guid> AcceptedAsync(Guid run)
    {
        var next = await office.Runs.ContinueAsync(run, cancellationToken: Cancel);
        await Eventually.Until(
            async () => await office.Runs.GetAsync(next, Cancel) is { Status: "running" },
            Office.MaxWait,
            "the new run",
            Cancel
        );
        return next;
    }

    /// <summary>Waits until the run asks a person, and returns what the command shows.</summary>
    private async Task<string> QuestionAsync(Guid run)
    {
        var shown = "";
        await Eventually.Until(
            async () => (shown = (await office.TypeAsync($"runs show {run}")).Out).Contains("input-wait", StringComparison.Ordinal),
            Office.MaxWait,
            "the question",
            Cancel
        );
        return shown;
    }

    private async Task AnswerAsync(Guid run, string question, bool answer)
    {
        await QuestionAsync(run);
        await office.DoAsync($"runs answer {run} one {question} {(answer ? "true" : "false")}");
    }

    /// <summary>Returns the reason, which the command's dry run and the host must agree on.</summary>
    private async Task<string> RefusalAsync(Guid run)
    {
        var preview = await office.TypeAsync($"runs continue {run} --dry-run");
        var rejected = await EndAsync(await office.Runs.ContinueAsync(run, cancellationToken: Cancel), "rejected");
        var reason = rejected.Problems!.Value[0].GetProperty("message").GetString()!;
        preview.ExitCode.ShouldBe(ExitCode.Failed, preview.All);
        preview.Error.ShouldContain(reason);
        return reason;
    }

    private sealed class Replayed(Func<AgentContext, Task> code) : IAgent<Office.Job, bool>
    {
        public async Task<bool> ExecuteAsync(Office.Job input, AgentContext context, CancellationToken cancellationToken)
        {
            await code(context);
            return true;
        }
    }
}
