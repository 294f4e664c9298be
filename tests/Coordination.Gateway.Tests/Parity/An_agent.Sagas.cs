using Coordination.Contracts.V1;
using Coordination.Workers;

namespace Coordination.Gateway.Tests.Parity;

// Sagas in code.
public abstract partial class An_agent
{
    /// <summary>Two child runs, of which the first has one of its own, and two effects.</summary>
    private static readonly Step[] Saga =
    [
        Child("compensate", Child("compensate", Book("a")), Book("b")),
        Child("compensate", Book("c")),
        Book("d"),
        Book("e"),
    ];

    [Fact]
    public async Task Undoes_its_effects_and_its_children_in_reverse_order_after_a_failure()
    {
        var run = await EndAsync([.. Saga, new("charge", "f"), Fail]);

        (run.Status, run.NotCompensated.Count, run.StandingActs.Count).ShouldBe((RunInfo.Failed, 0, 0));
        target.Acts.ShouldBe([.. Acts("book", "abcde"), "charge f", "refund receipt-f", .. Acts("cancel", "edcba")]);
    }

    [Theory, InlineData(0, ""), InlineData(1, "ab"), InlineData(2, "abc"), InlineData(3, "abcd"), InlineData(4, "abcde")]
    public async Task Undoes_each_effect_once_if_it_is_cancelled_while_it_waits(int position, string booked)
    {
        var run = await SubmitAsync([.. Saga[..position], Ask, .. Saga[position..]]);
        await Host.AdvanceAsync(TimeSpan.Zero, Token);

        (await CancelAsync(run)).NotCompensated.ShouldBeEmpty();

        target.Acts.ShouldBe([.. Acts("book", booked), .. Acts("cancel", booked.Reverse())]);
    }

    [Fact]
    public async Task Undoes_each_effect_once_if_its_worker_is_killed_at_every_call()
    {
        target.BeforeAnswer = call => call % 2 == 1 ? language.KillAsync() : Task.CompletedTask;

        (await EndAsync([.. Saga, Fail])).NotCompensated.ShouldBeEmpty();

        target.Acts.ShouldBe([.. Acts("book", "abcde"), .. Acts("cancel", "edcba")]);
        target.Calls.ShouldBe(20);
    }

    [Fact]
    public async Task Undoes_its_effects_when_it_expires()
    {
        var run = await SubmitAsync(Book("a"), Book("b"), Ask);

        await Host.AdvanceAsync(TimeSpan.FromDays(8), Token);

        (await Host.RunToEndAsync(run.RunId, Token)).Status.ShouldBe(RunInfo.Expired);
        target.Acts.ShouldBe(["book a", "book b", "cancel b", "cancel a"]);
    }

    [Fact]
    public async Task Goes_on_after_a_failed_undo_and_repeats_only_that_one_for_an_operator()
    {
        target.Faults["cancel b"] = "refused";
        var run = await EndAsync(Book("a"), Book("b"), Book("c"), Fail);
        run.NotCompensated.ShouldHaveSingleItem();
        run.StandingActs.ShouldBe(["script: book@1 (done)"]);
        target.Faults.Clear();

        (await UndoAsync(run)).NotCompensated.ShouldBeEmpty();

        target.Acts.ShouldBe([.. Acts("book", "abc"), .. Acts("cancel", "cab")]);
        target.Calls.ShouldBe(7);
    }

    [Theory, InlineData("happened"), InlineData("did-not-happen")]
    public async Task Refunds_a_charge_in_doubt_only_if_it_has_happened(string verdict)
    {
        target.Faults["charge b"] = "lost";
        var submitted = await SubmitAsync(Book("a"), new("charge", "b"));
        await Host.AdvanceAsync(TimeSpan.Zero, Token);
        var question = (await Host.Runs.GetQuestionsAsync(submitted.RunId, Token)).ShouldHaveSingleItem();
        question.QuestionId.ShouldStartWith(InputRequired.EffectQuestion);
        var run = await CancelAsync(submitted);
        target.Acts.ShouldBe(["book a", "charge b", "cancel a"]);
        run.NotCompensated.ShouldHaveSingleItem();

        var answer = new { verdict, result = verdict == "happened" ? new Receipt("found") : null };
        await Host.Runs.AnswerAsync(run.RunId, question.StepId, question.QuestionId, answer, "ada", Token);

        (await UndoAsync(run)).NotCompensated.ShouldBeEmpty();
        target.Acts[3..].ShouldBe(verdict == "happened" ? ["refund found"] : []);
    }

    [Fact]
    public async Task Undoes_nothing_after_a_child_s_pivot_at_any_depth()
    {
        await EndAsync(Book("a"), Child("compensate", Book("b")), Child("pivot", Book("c")), Fail);
        await EndAsync(Book("d"), Child("compensate", Book("e"), Child("pivot", Book("f"))), Fail);

        target.Acts.ShouldBe(Acts("book", "abcdef"));
    }

    [Fact]
    public async Task Goes_on_after_a_child_has_undone_its_own_saga()
    {
        (await OutputAsync(Book("a"), Child("pivot", Book("b"), Fail), Book("c"))).ShouldBe(["failed NON_RETRYABLE"]);
        await Host.AdvanceAsync(TimeSpan.Zero, Token);

        target.Acts.Order().ShouldBe(["book a", "book b", "book c", "cancel b"]);
    }

    [Fact]
    public async Task Keeps_a_child_with_its_own_children_if_it_declines_their_compensation()
    {
        var run = await EndAsync(Child("keep", Book("a"), Child("compensate", Book("b"))), Book("c"), Fail);

        target.Acts.ShouldBe([.. Acts("book", "abc"), "cancel c"]);
        (run.NotCompensated.Count, run.StandingActs.Count).ShouldBe((0, 2));
    }

    [Fact]
    public async Task Is_stopped_and_warned_if_it_goes_on_after_a_child_whose_undo_has_failed()
    {
        target.Faults["cancel a"] = "refused";
        var run = await SubmitAsync(Child("compensate", Book("a"), Fail), Book("b"));

        (await Host.RunToEndAsync(run.RunId, Token)).Detail!.ShouldContain("'c-a' has left acts that stand");

        target.Acts.ShouldNotContain("book b");
        (await WarningsAsync(run)).ShouldHaveSingleItem().ShouldContain("'c-a' has not undone all of its work");
    }

    [Fact]
    public async Task Is_warned_of_a_child_whose_undo_it_leaves_unused()
    {
        var run = await SubmitAsync(Child("", Book("a")), Child("keep", Book("b")), Child("compensate", new Step("sleep", "1")), Fail);

        (await Host.RunToEndAsync(run.RunId, Token)).NotCompensated.ShouldBeEmpty();

        (await WarningsAsync(run)).ShouldHaveSingleItem().ShouldMatch("'c-a' stands .* Call it with .*[cC]ompensate");
        target.Acts.ShouldBe(["book a", "book b"]);
    }

    private static IEnumerable<string> Acts(string action, IEnumerable<char> names) => names.Select(name => $"{action} {name}");

    private async Task<RunInfo> UndoAsync(RunInfo run)
    {
        await Host.Runs.UndoAsync(run.RunId, "ada", cancellationToken: Token);
        await Host.AdvanceAsync(TimeSpan.FromMinutes(1), Token);
        return (await Host.Runs.GetAsync(run.RunId, Token))!;
    }
}
