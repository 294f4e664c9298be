using Coordination.Contracts;
using Coordination.TestHost;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway.Tests.Parity;

[Trait("tier", "ci")]
public sealed class An_agent_in_CSharp(Language.CSharp language) : An_agent(language), IClassFixture<Language.CSharp>;

[Trait("tier", "ci")]
public sealed class An_agent_in_Python(Language.Python language) : An_agent(language), IClassFixture<Language.Python>;

[Trait("tier", "ci")]
public sealed class An_agent_in_TypeScript(Language.TypeScript language) : An_agent(language), IClassFixture<Language.TypeScript>;

/// <summary>The conformance suite. Each case is a script, with the faults that it meets and the acts that the outside systems must see.</summary>
public abstract partial class An_agent(Language language) : IDisposable
{
    private static readonly Step Ask = new("ask", "");
    private static readonly Step Fail = new("fail", "");

    private readonly Target target = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private CoordinationTestHost Host => language.Host;

    public void Dispose()
    {
        target.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task Gets_the_choice_of_a_quorum_which_outlasts_a_broken_voter()
    {
        (await OutputAsync(new("vote", "honest"), new("vote", "thief"), new("vote", "broken"))).ShouldBe([
            "Pay DECIDED",
            "Deny DECIDED",
            "Pay DECIDED",
        ]);

        language.Warnings.ShouldContain(warning =>
            warning.Contains("first") && warning.Contains("script", StringComparison.OrdinalIgnoreCase)
        );
        language.Warnings.ShouldAllBe(warning => !warning.Contains("I would vote"));
    }

    [Fact]
    public async Task Binds_a_decision_to_one_exact_payment()
    {
        var results = await OutputAsync(new("decide", "honest"), new("decide", "thief"), new("decide", "changed"));

        results.ShouldBe(["paid", "failed ADMISSION_DENIED", "failed ADMISSION_DENIED"]);
        target.Acts.ShouldBe(["pay 100"]);
        language.Warnings.ShouldContain(warning => warning.Contains("differ from the step's input at '/cents'"));
    }

    [Fact]
    public async Task Counts_fifty_parallel_increments_of_a_record_and_may_exceed_fifty_child_runs() =>
        (await OutputAsync(new("increment", "50"), Child("keep", new Step("sleep", "0")))).ShouldBe(["50"]);

    [Fact]
    public async Task Sets_the_limits_of_a_child_run() =>
        (
            await OutputAsync(
                Child("deadline", new Step("sleep", "2")),
                Child("budget", new Step("left", "budget")),
                Child("retry", new("flaky", "five"), Book("at last"))
            )
        ).ShouldBe([$"{RunInfo.Expired} {ReasonCode.DeadlineExceeded}", "2"]);

    [Fact]
    public async Task Starts_a_detached_run_once_which_outlives_its_cancellation()
    {
        var run = await SubmitAsync(
            new("start", "detached", new("sleep", "1"), Book("detached")),
            new("start", "", new("sleep", "1"), Book("attached")),
            new("sleep", "0"),
            Ask
        );
        await Host.AdvanceAsync(TimeSpan.Zero, Token);

        await CancelAsync(run);
        await Host.AdvanceAsync(TimeSpan.FromHours(2), Token);

        target.Acts.ShouldBe(["book detached"]);
    }

    [Fact]
    public async Task Is_warned_at_once_of_a_sleep_beyond_the_deadline()
    {
        var run = await SubmitAsync(new Step("sleep", "240"));

        await Host.AdvanceAsync(TimeSpan.Zero, Token);

        (await WarningsAsync(run)).ShouldHaveSingleItem().ShouldContain("ends after the run's deadline");
        await CancelAsync(run);
    }

    [Fact]
    public async Task Shows_a_state_that_never_goes_backwards()
    {
        var run = await SubmitAsync(
            new("show", "1"),
            new("sleep", "1"),
            new("show", "2"),
            Book("a"),
            new("sleep", "1"),
            Book("b"),
            new("show", "3")
        );
        List<string?> seen = [];
        target.BeforeAnswer = async call => seen.Add(call == 2 ? await StageAsync() : null);

        foreach (var hours in (int[])[0, 1, 1])
        {
            await Host.AdvanceAsync(TimeSpan.FromHours(hours), Token);
            seen.Add(await StageAsync());
        }

        seen.OfType<string>().ShouldBe(["1", "2", "2", "3"]);

        async Task<string?> StageAsync() => (await Host.Runs.GetStateAsync<Receipt>(run.RunId, "stage", Token))?.Text;
    }

    [Fact]
    public async Task Knows_its_caller_in_every_replay_and_in_its_child_runs()
    {
        var (caller, claims) = (
            new Step("caller", "who"),
            new Dictionary<string, IReadOnlyList<string>> { ["email"] = ["ann@example.org"] }
        );
        var options = new SubmitOptions
        {
            Caller = new() { Subject = "ann", Claims = claims },
            RequestBody = System.Text.Json.JsonElement.Parse("""{"page": "/cart"}"""),
        };
        var script = new Script(target.Port, [caller, new("sleep", "1"), Child("keep", caller)]);

        var run = await Host.Runs.SubmitAsync(ScriptAgent.Contract, script, options, cancellationToken: Token);

        (await Host.RunToEndAsync(run, Token)).Value.ShouldBe(["ann ann@example.org /cart", "ann ann@example.org -"]);
        (await OutputAsync(caller)).ShouldBe(["nobody - -"]);
    }

    [Fact]
    public async Task Resumes_a_loop_at_its_checkpoint()
    {
        await OutputAsync(new("loop", "4"), new("sleep", "1"), Book("end"));

        target.Acts.ShouldBe(["book 0", "book 1", "book 2", "book 3", "book end"]);
    }

    [Fact]
    public async Task Calls_a_pinned_tool_once_and_after_its_approval()
    {
        var run = await SubmitAsync(new("mcp", "ann"), new("sleep", "0"), new("mcpTool", "bob"));
        await Host.AdvanceAsync(TimeSpan.Zero, Token);
        target.Acts.ShouldBe(["mail ann"]);

        await Host.AnswerAsync(
            run.RunId,
            (await Host.Runs.GetQuestionsAsync(run.RunId, Token)).ShouldHaveSingleItem().QuestionId,
            true,
            Token
        );

        (await Host.RunToEndAsync(run, Token)).Value.ShouldBe(["sent to ann", "mail_send(port, to) sent to bob"]);
        target.Acts.ShouldBe(["mail ann", "mail bob"]);
    }

    [Fact]
    public async Task Replays_its_recorded_values_and_is_charged_once()
    {
        var run = await Host.RunToEndAsync(await SubmitAsync(new("values", ""), new("sleep", "1"), Book("a")), Token);

        (target.Calls, run.Run.Cost.Own.Usd).ShouldBe((3, 1m));
    }

    [Fact]
    public async Task Receives_a_message_or_stops_waiting_for_it()
    {
        var run = await SubmitAsync(new Step("receive", ""));
        await Host.AdvanceAsync(TimeSpan.Zero, Token);

        await Host.Runs.SendAsync(run.RunId, "note", "hello", id: null, Token);

        (await Host.RunToEndAsync(run, Token)).Value.ShouldBe(["none hello"]);
        (await OutputAsync(new Step("receive", ""))).ShouldBe(["timed out"]);
    }

    [Fact]
    public async Task Reports_text_progress_events_and_what_is_missing()
    {
        var run = await SubmitAsync(new("report", "half"), Ask);

        await Host.AnswerAsync(run.RunId, "go", true, Token);

        (await Host.RunToEndAsync(run, Token)).Run.Missing.ShouldHaveSingleItem().ShouldContain("half");
        Host.Emitted<global::Parity.Reported>().ShouldHaveSingleItem().Text.ShouldBe("half");
        (await Host.Runs.WatchAsync(run.RunId, cancellationToken: Token).ToListAsync(Token)).ShouldContain(one => one.Text == "half");
    }

    private static Step Book(string name) => new("book", name);

    private static Step Child(string settings, params Step[] body) => new("child", settings, body);

    private Task<RunHandle<string[]>> SubmitAsync(params Step[] steps) => SubmitAsync(target, steps);

    private Task<RunHandle<string[]>> SubmitAsync(Target to, Step[] steps) =>
        Host.Runs.SubmitAsync(ScriptAgent.Contract, new(to.Port, steps), cancellationToken: Token);

    private async Task<string[]> OutputAsync(params Step[] steps) => (await Host.RunToEndAsync(await SubmitAsync(steps), Token)).Value;

    private async Task<RunInfo> EndAsync(params Step[] steps) => await Host.RunToEndAsync((await SubmitAsync(steps)).RunId, Token);

    private async Task<RunInfo> CancelAsync(RunHandle<string[]> run)
    {
        await Host.Runs.CancelAsync(run.RunId, "test", cancellationToken: Token);
        return await Host.RunToEndAsync(run.RunId, Token);
    }

    private async Task<IEnumerable<string>> WarningsAsync(RunHandle<string[]> run) =>
        (await Host.Services.GetRequiredService<JournalReader>().OfRunAsync(run.RunId, -1, 1_000, Token))
            .Where(record => record.Tool == JournalKind.WarningTool)
            .Select(record => record.Detail!);
}
