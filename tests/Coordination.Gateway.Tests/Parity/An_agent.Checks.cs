using Coordination.Contracts;
using Coordination.Testing.Providers;
using Coordination.Workers;

namespace Coordination.Gateway.Tests.Parity;

// The check of a model's answer asks the target, which accepts every answer that has no fault.
public abstract partial class An_agent
{
    private const string Reason = "It names no order.";

    private IEnumerable<string> AskedModels => language.Models.Requests.Select(request => request.Model);

    [Theory, Trait("req", "UPS-02")]
    [InlineData("whole"), InlineData("streamed"), InlineData("typed")]
    public async Task Tells_its_model_why_a_check_has_rejected_the_answer_and_pays_for_both(string way)
    {
        var (output, run) = await Host.RunToEndAsync(await SubmitAsync(Model(way, RightAfterRepair), new("sleep", "1")), Token);

        output.ShouldBe(["right"]);
        AskedModels.ShouldBe(["first", "first"]);
        language.Models.Requests[1].UserTexts[^1].ShouldStartWith($"This answer was refused: {Reason} Answer again");
        language.Models.Requests[1].Body.ShouldContain("wrong");
        (run.Cost.Own.Usd, run.IsDegraded).ShouldBe((2 * ScriptedModels.Usd, false));
    }

    [Fact, Trait("req", "UPS-02")]
    public async Task Fails_after_two_rejected_answers_of_each_model()
    {
        var run = await EndAsync(Model("whole", _ => "wrong"), Book("never"));

        (run.Status, run.Reason, run.Cost.Own.Usd).ShouldBe((RunInfo.Failed, ReasonCode.QualityRejected, 4 * ScriptedModels.Usd));
        run.Detail!.ShouldContain(Reason);
        AskedModels.ShouldBe(["first", "first", "second", "second"]);
        target.Acts.ShouldNotContain("book never");
    }

    [Fact, Trait("req", "UPS-02"), Trait("req", "UPS-03")]
    public async Task Asks_the_fallback_at_once_after_rejected_answers_have_opened_the_breaker()
    {
        var model = Model("whole", RightOfFallback);

        var (output, run) = await Host.RunToEndAsync(await SubmitAsync(model, model, model), Token);

        output.ShouldBe(["right", "right", "right"]);
        run.Missing[0].ShouldContain("fallback model second");
        AskedModels.Take(3).ShouldBe(["first", "first", "second"]);
        await Testing.Eventually.Until(
            async () =>
            {
                var before = AskedModels.Count();
                await OutputAsync(model);
                return AskedModels.Skip(before).SequenceEqual(["second"]);
            },
            TimeSpan.FromSeconds(30),
            "the open breaker"
        );
    }

    [Theory]
    [InlineData("whole", "check right", "It is too short.")]
    [InlineData("whole", "check wrong", null)]
    [InlineData("typed", "check wrong", "It lacks the order.")]
    [InlineData("typed", "check right", "throw")]
    [InlineData("streamed", "deployed check", "removed")]
    [InlineData("typed", "deployed check", "removed")]
    public async Task Replays_the_verdicts_after_a_deployment_has_changed_its_check(string way, string act, string? fault)
    {
        var run = await SubmitAsync(Model(way, RightOfFallback), Book("a"), new("sleep", "1"));
        await Host.AdvanceAsync(TimeSpan.Zero, Token);

        target.Faults[act] = fault ?? "receipt";

        var (output, end) = await Host.RunToEndAsync(run, Token);
        output.ShouldBe(["right"]);
        AskedModels.ShouldBe(["first", "first", "second"]);
        end.Missing.ShouldHaveSingleItem().ShouldContain("fallback model second");
        (await WarningsAsync(run)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Applies_a_new_check_only_to_the_answers_that_it_has_not_seen()
    {
        var model = Model("whole", RightAfterRepair);
        target.Faults["deployed check"] = "removed";
        var run = await SubmitAsync(model, new("sleep", "1"), model);
        await Host.AdvanceAsync(TimeSpan.Zero, Token);

        target.Faults.TryRemove("deployed check", out _);

        (await Host.RunToEndAsync(run, Token)).Value.ShouldBe(["wrong", "right"]);
        AskedModels.Count().ShouldBe(3);
    }

    [Theory]
    [InlineData("throw", "The check is broken.")]
    [InlineData("context", "must not call the context")]
    public async Task Stops_at_a_faulty_check_even_if_it_catches_the_error(string fault, string cause)
    {
        target.Faults["check right"] = fault;

        var run = await EndAsync(Model("caught", _ => "right"), Book("never"));

        run.Status.ShouldBe(RunInfo.Failed);
        language.Warnings.Append(run.Detail!).ShouldContain(text => text.Contains(cause));
        AskedModels.ShouldBe(["first"]);
        target.Acts.ShouldNotContain("book never");
    }

    [Fact]
    public async Task Checks_the_recorded_answer_again_after_a_transient_failure_of_its_check()
    {
        target.Faults["check right"] = "busy";
        target.BeforeAnswer = _ =>
            Task.FromResult(target.Acts.Contains("check right") && target.Faults.TryRemove("check right", out var _));

        (await OutputAsync(Model("caught", _ => "right"))).ShouldBe(["right"]);

        AskedModels.ShouldBe(["first"]);
    }

    [Fact]
    public async Task Checks_the_answers_again_whose_rejection_has_failed_a_run_that_is_continued()
    {
        var failed = await EndAsync(Model("whole", _ => "wrong"));
        target.Faults.Clear();

        var continued = await Host.Runs.ContinueAsync(failed.RunId, cancellationToken: Token);

        (await Host.RunToEndAsync(continued, Token)).Status.ShouldBe(RunInfo.Completed);
        AskedModels.Count().ShouldBe(4);
    }

    private static string RightAfterRepair(ModelRequest request) => request.UserTexts.Count > 1 ? "right" : "wrong";

    private static string RightOfFallback(ModelRequest request) => request.Model == "second" ? "right" : "wrong";

    private Step Model(string way, Func<ModelRequest, string> answers)
    {
        target.Faults["check wrong"] = Reason;
        return new("model", $"{language.Models.Begin(answers)} {way}");
    }
}
