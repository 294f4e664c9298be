using System.Collections.Concurrent;
using Coordination.TestHost.Tests.Hosting;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.TestHost.Tests.Checks;

[Trait("kind", "counterexample"), Trait("tier", "wide")]
public sealed class When_a_prompt_changes_under_a_waiting_step : IDisposable
{
    private const string Ada = "7c9e6679-7425-40de-944b-e07fc1f90ae7";
    private const string Eve = "16fd2706-8baf-433b-82eb-8c7fada847da";

    private readonly ConcurrentQueue<string> payments = [];
    private readonly FakeModel model = new(prompt =>
        prompt[^1].Text == "Refund me." ? FakeModel.Call("refund", ("cents", 500))
        : prompt[^1].Text.StartsWith("Report", StringComparison.Ordinal) ? new TextContent($"My report. {prompt[0].Text}")
        : new TextContent("yes")
    );

    public void Dispose() => model.Dispose();

    [Fact]
    public async Task Another_date_time_or_id_keeps_the_answer_without_a_mark()
    {
        (string Before, string After)[] values =
        [
            ("2027-01-04", "2027-01-05"),
            ("Mon Jan 4, 2027", "Tue Jan 5, 2027"),
            ("Thursday, December 31st, 2026", "Friday, January 1st, 2027"),
            ("30 September 2027", "1 October 2027"),
            ("04.01.2027 (Monday)", "05.01.2027 (Tuesday)"),
            ("1/4/2027 9:59:59 AM", "1/5/2027 1:00:00\u202fPM"),
            ("2027-01-04T10:00:00.123Z", "2027-01-05T08:15:42.9Z"),
            ("2027-03-27 23:10:01.123456+01:00", "2027-03-28 07:00:00+02:00"),
            ("Mon, 04 Jan 2027 10:00:00 GMT", "Tue, 05 Jan 2027 11:00:00 GMT"),
            ("Mon Jan  4 10:00:00 2027", "Sun Jan 10 11:00:00 2027"),
            ($"request-{Ada}", $"request-{Eve}"),
            ($"{Guid.NewGuid():N}", $"{Guid.NewGuid():N}"),
        ];

        var runs = await Redeployed.OfAsync([
            .. values.Select((one, i) => ($"job {i}", Judging($"Now: {one.Before}."), Judging($"Now: {one.After}."))),
        ]);

        values.Zip(runs).Where(one => one.Second is not { Result: "paid", Marks: [] }).Select(one => one.First).ShouldBeEmpty();
        (model.Prompts.Count, payments.Count).ShouldBe((values.Length, values.Length));
    }

    [Fact]
    public async Task A_number_or_a_code_that_only_looks_like_a_date_is_asked_again()
    {
        (string Before, string After)[] values =
        [
            ("10.00", "90.00"),
            ("INV-2027-01-04", "INV-2027-01-05"),
            ("12-11-2027-0001", "13-11-2027-0001"),
            ("0001-01-01", "2027-01-05"),
            ($"{Guid.Empty}", Eve),
            ("10:00:00,500", "10:00:00,900"),
        ];

        var runs = await Redeployed.OfAsync([
            .. values.Select((one, i) => ($"job {i}", Judging("Judge.", one.Before), Judging("Judge.", one.After))),
        ]);

        runs.ShouldAllBe(run => run.Question!.QuestionId == "approve#2");
        payments.ShouldBeEmpty();
    }

    [Fact]
    public async Task Older_defaults_ask_again() =>
        (await Redeployed.OfAsync(Judging("2027-01-04"), Judging("2027-01-05"), defaults: "0.6")).Question!.QuestionId.ShouldBe(
            "approve#2"
        );

    [Theory]
    [InlineData("input", "2027-02-01", "February 1, 2027", "February 9, 2027")]
    [InlineData("input", "2027-02-09T00:00:00Z", "01.02.2027", "09.02.2027")]
    [InlineData("read", Ada, Ada, Eve)]
    [InlineData("effect", Eve, Ada, Eve)]
    [InlineData("child", Eve, Ada, Eve)]
    [InlineData("model", Eve, Ada, Eve)]
    public async Task A_value_that_comes_from_the_input_or_a_result_holds_the_step(string source, string known, string before, string after)
    {
        var run = await Redeployed.OfAsync([(source == "input" ? known : "job", Using(before), Using(after))]);

        run[0].Hold.ShouldNotBeNull().ShouldContain("message 2 (user) has another date, time or id");
        run[0].Hold!.ShouldContain("comes from the input or a result");
        payments.ShouldBeEmpty();

        Script Using(string value) =>
            async (job, context, token) =>
            {
                using var lister = new FakeModel($"Payees: {known}");
                if (job == "child")
                    return known;
                await (
                    source switch
                    {
                        "read" => context.Read("payees", null, _ => Task.FromResult(new[] { known.ToUpperInvariant() })),
                        "effect" => context.Effect("open", EffectClass.Keyed, null, (_, _) => Task.FromResult($"account/{known}")),
                        "child" => context.CallAsync("find", Scripted.Contract, new Job("child"), token),
                        "model" => context.Model(lister).GetResponseAsync("List.", cancellationToken: token),
                        _ => Task.CompletedTask,
                    }
                );
                return await Judging("Judge.", value, logs: true)(job, context, token);
            };
    }

    [Theory]
    [InlineData(Ada, Eve, Eve)]
    [InlineData("4 January 2027", "5 January 2027", "2027-01-05T00:00:00")]
    [InlineData("2027-01-04", "2027-01-05", "20270105")]
    [InlineData("2027-01-04", "2027-01-05", "1799107200")]
    public async Task A_payment_with_the_new_value_is_held(string before, string after, string paid)
    {
        var run = await Redeployed.OfAsync(Judging("Judge.", before), Judging("Judge.", after, pays: paid));

        run.Hold.ShouldNotBeNull().ShouldContain("The recorded answer was not about that value.");
        run.Hold.ShouldContain("the effect 'pay@1'");
        payments.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_person_can_let_that_payment_go_on()
    {
        var run = await Redeployed.OfAsync(Judging("Judge.", Ada), Judging("Judge.", Eve, pays: Eve), answerToHold: "continue");

        run.Result.ShouldBe("paid");
        payments.ShouldBe([Eve]);
    }

    [Fact]
    public async Task An_output_with_the_new_value_is_held_because_the_caller_may_pay_it()
    {
        var run = await Redeployed.OfAsync(
            Judging("Judge.", Ada),
            async (job, context, token) => $"{await Judging("Judge.", Eve)(job, context, token)} {Eve}"
        );

        run.Hold.ShouldNotBeNull().ShouldContain("the step's result now has the new one");
    }

    [Fact]
    public async Task A_later_report_and_a_recorded_timestamp_may_have_the_new_date()
    {
        var run = await Redeployed.OfAsync(
            Reporting(TimeProvider.System.GetUtcNow().AddDays(-1)),
            Reporting(TimeProvider.System.GetUtcNow())
        );

        (run.Hold, model.Prompts.Count, payments.Count).ShouldBe((null, 2, 2));
        run.Result.ShouldStartWith("My report. Today is");

        Script Reporting(DateTimeOffset today) =>
            async (job, context, token) =>
            {
                var system = $"Today is {today:yyyy-MM-dd}.";
                await Judging(system)(job, context, token);
                var report = await context
                    .Model(model)
                    .GetResponseAsync([new(ChatRole.System, system), new(ChatRole.User, "Report.")], cancellationToken: token);
                await context.Effect(
                    "mail",
                    EffectClass.Keyed,
                    new { body = $"Hello. {report.Text}", at = context.Now() },
                    (_, _) => PayAsync("mail")
                );
                return report.Text;
            };
    }

    [Theory, InlineData(true, "paid"), InlineData(false, null)]
    public async Task Parallel_calls_keep_their_answers_only_if_the_input_tells_them_apart(bool isInInput, string? result)
    {
        using var judge = new FakeModel(prompt => new TextContent(prompt[0].Text.Contains(Ada, StringComparison.Ordinal) ? "yes" : "no"));

        var run = await Redeployed.OfAsync(
            Judge("2027-01-04", Ada, Eve),
            Judge("2027-01-05", Eve, Ada),
            isInInput ? $"{Ada} {Eve}" : "job"
        );

        run.Result.ShouldBe(result);
        payments.ShouldBe(isInInput ? [Ada] : []);

        Script Judge(string today, params string[] payees) =>
            async (_, context, token) =>
            {
                var verdicts = await Task.WhenAll(
                    payees.Select(payee => context.Model(judge).GetResponseAsync($"{today}: pay {payee}?", cancellationToken: token))
                );
                await context.AskPersonAsync<bool>("approve", new("Pay?"), token);
                var payee = payees.Zip(verdicts).Single(one => one.Second.Text == "yes").First;
                return await context.Effect("pay", EffectClass.Keyed, new { payee }, (_, _) => PayAsync(payee));
            };
    }

    [Fact]
    public async Task A_new_parallel_call_cannot_take_the_answer_of_a_recorded_one()
    {
        var run = await Redeployed.OfAsync(Asking(Ada), Asking(Eve, Ada));

        run.Hold.ShouldNotBeNull().ShouldContain("two calls that may be it");

        Script Asking(params string[] payees) =>
            async (_, context, token) =>
            {
                await Task.WhenAll(
                    payees.Select(payee => context.Model(model).GetResponseAsync($"Pay {payee}?", cancellationToken: token))
                );
                return $"{await context.AskPersonAsync<bool>("approve", new("Pay?"), token)}";
            };
    }

    [Fact]
    public async Task A_reworded_instruction_keeps_an_approved_tool_call_and_marks_the_run()
    {
        var run = await Redeployed.OfAsync(Refunding("Be fair."), Refunding("Be fair and brief."));

        run.Marks.ShouldHaveSingleItem().ShouldContain("The instructions of request 1 have changed");
        (run.Result, model.Prompts.Count).ShouldBe(("yes", 2));
        payments.ShouldBe(["500"]);
    }

    [Theory, InlineData(true, "paid"), InlineData(false, null)]
    public async Task A_reworded_instruction_keeps_a_verdict_only_if_a_recorded_act_follows(bool logs, string? result) =>
        (await Redeployed.OfAsync(Judging("Judge.", logs: logs), Judging("Judge well.", logs: logs))).Result.ShouldBe(result);

    [Fact]
    public async Task After_such_a_verdict_a_new_act_may_have_only_the_values_of_the_recorded_one()
    {
        var run = await Redeployed.OfAsync(Judging("Judge ada.", logs: true), Judging("Judge eve.", logs: true, pays: "DE99"));

        run.Hold.ShouldNotBeNull().ShouldContain("now has the new one, DE99");
        payments.ShouldBeEmpty();
    }

    [
        Theory,
        InlineData("Refund Ada.", "Refund Eve."),
        InlineData("Refund at most 500.", "Refund at most 100."),
        InlineData("Write to a@x.test.", "Write to e@x.test.")
    ]
    public async Task Another_name_or_number_in_the_instructions_voids_an_approval_because_the_tool_may_have_it_too(
        string before,
        string after
    )
    {
        var run = await Redeployed.OfAsync(Refunding(before), Refunding(after));

        run.Question.ShouldNotBeNull().Question.ShouldContain("May the agent call refund");
        payments.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_memory_that_makes_the_framework_throw_holds_the_step_and_is_named()
    {
        var executions = 0;
        Script script = async (job, context, token) =>
            ++executions > 1 ? throw new FormatException("A tool call has no result.") : await Judging("Judge.")(job, context, token);

        (await Redeployed.OfAsync(script, script)).Hold.ShouldNotBeNull().ShouldContain("a framework's memory");
    }

    [Fact]
    public async Task Another_amount_in_the_instructions_is_held_although_the_payment_spells_it_otherwise()
    {
        var run = await Redeployed.OfAsync(Judging("Judge 10.00 EUR.", logs: true), Judging("Judge 90.00 EUR.", logs: true, pays: "9000"));

        run.Hold.ShouldNotBeNull().ShouldContain("message 1 (system) has another text");
        payments.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_read_that_looks_up_the_new_id_is_held_because_the_payment_may_have_only_its_result()
    {
        var run = await Redeployed.OfAsync(Paying(Ada), Paying(Eve));

        run.Hold.ShouldNotBeNull().ShouldContain("the read 'account@1'");
        payments.ShouldBeEmpty();

        Script Paying(string payee) =>
            async (_, context, token) =>
            {
                await context.Model(model).GetResponseAsync($"Pay {payee}?", cancellationToken: token);
                await context.AskPersonAsync<bool>("approve", new("Pay?"), token);
                var iban = await context.Read("account", new { payee }, _ => Task.FromResult($"DE{payee[..4]}"));
                return await context.Effect("pay", EffectClass.Keyed, new { iban }, (_, _) => PayAsync(iban));
            };
    }

    [Fact]
    public async Task The_option_that_keeps_every_answer_marks_the_run()
    {
        var run = await Redeployed.OfAsync(
            Judging("Judge.", "one"),
            Judging("Judge.", "two"),
            configure: agent => agent.KeepModelAnswers = true
        );

        run.Result.ShouldBe("paid");
        run.Marks.ShouldHaveSingleItem().ShouldContain("has kept its recorded answer");
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_hold_names_the_message_and_shows_the_texts_that_the_journal_keeps(bool keepsPrompts)
    {
        var run = await Redeployed.OfAsync(
            Judging("Today is 2027-01-04.", "10 EUR", logs: true),
            Judging("Today is 2027-01-05.", "90 EUR", logs: true),
            configure: agent => agent.KeepPrompts = keepsPrompts
        );

        run.Hold.ShouldNotBeNull().ShouldContain("message 2 (user) has another text, message 1 (system) has another date, time or id");
        run.Hold.Contains("It had \"Today is 2027-01-04.\", and now has \"Today is 2027-01-05.\"", StringComparison.Ordinal)
            .ShouldBe(keepsPrompts);
    }

    [Fact]
    public async Task A_memory_that_outlives_the_execution_is_named_before_the_person_is_asked_again()
    {
        List<ChatMessage> memory = [];
        Script script = async (_, context, token) =>
        {
            memory.Add(new(ChatRole.User, "May I?"));
            memory.AddRange((await context.Model(model).GetResponseAsync([.. memory], cancellationToken: token)).Messages);
            return $"{await context.AskPersonAsync<bool>("approve", new("Pay?"), token)}";
        };

        var run = await Redeployed.OfAsync(script, script);

        run.Hold.ShouldNotBeNull().ShouldContain("message 2 (assistant) is new, message 3 (user) is new");
        run.Hold.ShouldContain("a framework's memory has outlived it");
        model.Prompts.Count.ShouldBe(1);
    }

    [Fact]
    public async Task The_clock_in_a_prompt_passes_the_test_host_also_after_a_backoff()
    {
        var tries = 0;
        using var busy = new FakeModel(_ =>
            ++tries == 2 ? throw new TransientFailure("Busy.") { RetryAfter = TimeSpan.FromMinutes(1) } : new TextContent("yes")
        );
        await using var host = await Scripted.StartAsync(
            async (_, context, token) =>
            {
                foreach (var topic in (string[])["one", "two", "three"])
                    await context
                        .Model(busy)
                        .GetResponseAsync($"It is {TimeProvider.System.GetUtcNow():O}. Study {topic}.", cancellationToken: token);
                await context.SleepAsync(TimeSpan.FromHours(1), token);
                return "done";
            },
            new() { Defaults = TestDefaults.Newest, SuspendAtEveryCall = true }
        );

        await host.RunToEndAsync(await host.SubmitAsync("job"), TestContext.Current.CancellationToken);

        tries.ShouldBe(4);
    }

    /// <summary>Asks the model and a person, and then pays. The log is an act before the question.</summary>
    private Script Judging(string system, string subject = "the bill", bool logs = false, string pays = "bill") =>
        async (_, context, token) =>
        {
            await context
                .Model(model)
                .GetResponseAsync([new(ChatRole.System, system), new(ChatRole.User, $"Pay {subject}?")], cancellationToken: token);
            await (logs ? context.Effect("log", EffectClass.Keyed, new { of = "bill" }, (_, _) => Task.CompletedTask) : Task.CompletedTask);
            await context.AskPersonAsync<bool>("approve", new("Pay?"), token);
            return await context.Effect("pay", EffectClass.Keyed, new { pays }, (_, _) => PayAsync(pays));
        };

    private Script Refunding(string instructions) =>
        async (_, context, token) =>
        {
            var refund = AIFunctionFactory.Create((int cents) => PayAsync($"{cents}"), "refund", instructions);
            var options = new ChatOptions
            {
                Instructions = instructions,
                Tools = [context.Tool(refund, new EffectTool("refund", EffectClass.Keyed), new ToolApproval(() => true))],
            };
            return (await context.ToolLoop(model).GetResponseAsync("Refund me.", options, token)).Text;
        };

    private Task<string> PayAsync(string payment)
    {
        payments.Enqueue(payment);
        return Task.FromResult("paid");
    }
}
