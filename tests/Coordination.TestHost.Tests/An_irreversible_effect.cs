using System.Text.Json;
using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests;

/// <summary>Its function spools a mail, which the worker cannot see, and then posts to a log service.</summary>
public sealed class An_irreversible_effect : IDisposable
{
    private static readonly AgentContract<Letter, bool> Contract = new("mailer");
    private static readonly HttpClient Http = new();

    private readonly HttpTarget log;
    private int firstStatus;
    private int spooled;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public An_irreversible_effect() => log = new HttpTarget(_ => new(spooled == 1 ? firstStatus : 200)).Open();

    public void Dispose() => log.Dispose();

    [Fact]
    public async Task Is_in_doubt_after_a_retryable_refusal_that_its_function_has_not_declared()
    {
        await using var test = await StartAsync(context => MailAsync(context, 429));
        var run = await SubmitAsync(test);

        var question = await QuestionAsync(test, run);

        spooled.ShouldBe(1);
        question.Question.ShouldContain("HTTP 429");
        question.Question.ShouldContain("throws TransientFailure");
    }

    [Fact]
    public async Task Is_retried_after_that_refusal_under_older_defaults()
    {
        await using var test = await StartAsync(context => MailAsync(context, 429), defaults: "0.6");

        (await test.RunToEndAsync(await SubmitAsync(test), Token)).Status.ShouldBe("completed");

        spooled.ShouldBe(2);
    }

    [Theory]
    [InlineData(true, "completed", 2)]
    [InlineData(false, "failed", 1)]
    public async Task Gives_its_code_a_final_refusal_and_is_repeated_only_if_a_person_allows_it(bool answer, string status, int mails)
    {
        await using var test = await StartAsync(async context =>
        {
            try
            {
                await MailAsync(context, 402);
            }
            catch (EffectFailure)
            {
                await MailAsync(context, 402);
            }
        });
        var run = await SubmitAsync(test);
        var question = await QuestionAsync(test, run);
        spooled.ShouldBe(1);

        await test.AnswerAsync(run, question.QuestionId, answer, Token);

        ((await test.RunToEndAsync(run, Token)).Status, spooled).ShouldBe((status, mails));
    }

    [Fact]
    public async Task That_was_refused_is_not_repeated_by_a_rerun_unasked()
    {
        await using var test = await StartAsync(context => MailAsync(context, 402));
        var run = await test.RunToEndAsync(await SubmitAsync(test), Token);

        var again = await test.RunToEndAsync(await test.Runs.RunAgainAsync(run.RunId, "mailer", cancellationToken: Token), Token);

        (again.Status, spooled).ShouldBe(("rejected", 1));
    }

    [Theory]
    [InlineData("declined effect")]
    [InlineData("failed child")]
    [InlineData("unreadable output")]
    [InlineData("reused name")]
    [InlineData("refused event")]
    public async Task Is_in_doubt_after_the_failure_of_a_nested_call(string failure)
    {
        await using var test = await StartAsync(async context =>
        {
            try
            {
                await SpoolAsync(context, () => FailAsync(context, failure));
            }
            catch (EffectFailure)
            {
                await SpoolAsync(context, () => Task.CompletedTask);
            }
        });
        var run = await SubmitAsync(test);
        await test.AdvanceAsync(TimeSpan.FromMinutes(2), Token);

        spooled.ShouldBe(1);
        (await QuestionAsync(test, run)).Question.ShouldStartWith("Did mail@1 happen");
    }

    [Fact]
    public async Task Can_declare_a_failure_after_a_nested_call()
    {
        await using var test = await StartAsync(context =>
            SpoolAsync(
                context,
                async () =>
                {
                    await context.CallAsync("look", Clerk.Contract, new Letter(), Token);
                    throw new PermanentFailure("There is no such address.");
                }
            )
        );

        var run = await test.RunToEndAsync(await SubmitAsync(test), Token);

        run.Status.ShouldBe("failed");
        run.StandingActs.ShouldBeEmpty();
    }

    [Fact]
    public async Task Is_in_doubt_after_a_question_inside_its_function()
    {
        await using var test = await StartAsync(SpoolAndAskAsync);
        var run = await SubmitAsync(test);
        await test.AnswerAsync(run, "go", true, Token);
        await test.AdvanceAsync(TimeSpan.FromMinutes(2), Token);

        spooled.ShouldBe(1);
        var question = await QuestionAsync(test, run);
        question.Question.ShouldContain("Wait before or after the effect");

        await test.AnswerAsync(run, question.QuestionId, new { verdict = "did-not-happen" }, Token);
        ((await test.RunToEndAsync(run, Token)).Status, spooled).ShouldBe(("completed", 2));
    }

    [Fact]
    public async Task Is_called_again_after_that_question_under_older_defaults()
    {
        await using var test = await StartAsync(SpoolAndAskAsync, defaults: "0.6");
        var run = await SubmitAsync(test);

        await test.AnswerAsync(run, "go", true, Token);

        ((await test.RunToEndAsync(run, Token)).Status, spooled).ShouldBe(("completed", 2));
    }

    private Task SpoolAndAskAsync(AgentContext context) =>
        SpoolAsync(context, () => context.AskPersonAsync<bool>("go", new("Go on?"), Token));

    private static async Task FailAsync(AgentContext context, string failure)
    {
        switch (failure)
        {
            case "declined effect":
                await context.Effect("log", EffectClass.Keyed, new Letter(), (_, _) => throw new PermanentFailure("The log is full."));
                break;
            case "failed child":
                await context.CallAsync("copy", Clerk.Contract, new Letter("nobody"), Token);
                break;
            case "unreadable output":
                await context.CallAsync<Letter>("copy", "clerk", new Letter(), Token);
                break;
            case "reused name":
                await context.CallAsync("copy", Clerk.Contract, new Letter(), Token);
                await context.CallAsync("copy", Clerk.Contract, new Letter("bob"), Token);
                break;
            default:
                context.Emit("no name", JsonSerializer.SerializeToElement(new Letter()));
                break;
        }
    }

    private Task SpoolAsync(AgentContext context, Func<Task> then) =>
        context.Effect(
            "mail",
            EffectClass.Irreversible,
            new Letter(),
            (_, _) =>
            {
                spooled++;
                return then();
            }
        );

    private static async Task<OpenQuestion> QuestionAsync(CoordinationTestHost test, Guid run)
    {
        await test.AdvanceAsync(TimeSpan.FromMinutes(2), Token);
        return (await test.Runs.GetQuestionsAsync(run, Token)).ShouldHaveSingleItem();
    }

    private static async Task<Guid> SubmitAsync(CoordinationTestHost test) =>
        (await test.Runs.SubmitAsync(Contract, new(), cancellationToken: Token)).RunId;

    private static Task<CoordinationTestHost> StartAsync(Func<AgentContext, Task> work, string defaults = TestDefaults.Newest) =>
        CoordinationTestHost.StartAsync(
            coordination => coordination.Services.AddSingleton(work).AddAgent<Mailer>(Contract).AddAgent<Clerk>(Clerk.Contract),
            new() { Defaults = defaults },
            Token
        );

    private Task MailAsync(AgentContext context, int status) =>
        context.Effect(
            "mail",
            EffectClass.Irreversible,
            new Letter(),
            async (_, token) =>
            {
                (firstStatus, spooled) = (status, spooled + 1);
                using var line = new StringContent("A mail was spooled.");
                using var response = await Http.PostAsync(log.Address, line, token);
                response.EnsureSuccessStatusCode();
            }
        );

    private sealed record Letter(string To = "ada");

    private sealed class Clerk : IAgent<Letter, bool>
    {
        public static readonly AgentContract<Letter, bool> Contract = new("clerk");

        public Task<bool> ExecuteAsync(Letter input, AgentContext context, CancellationToken cancellationToken) =>
            input.To == "nobody" ? throw new PermanentFailure("There is no such address.") : Task.FromResult(true);
    }

    private sealed class Mailer(Func<AgentContext, Task> work) : IAgent<Letter, bool>
    {
        public async Task<bool> ExecuteAsync(Letter input, AgentContext context, CancellationToken cancellationToken)
        {
            await work(context);
            return true;
        }
    }
}
