using System.Collections.Concurrent;
using System.Globalization;
using Coordination.TestHost.Tests.Hosting;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.TestHost.Tests.Checks;

/// <summary>
/// A deployment edits dates, ids, instructions, payees and amounts while a step waits for its approval. The bank never gets a payment that the model's answer
/// was not about, and a step whose prompts differ only in today's date and a request id goes on without another call.
/// </summary>
[Trait("kind", "counterexample"), Trait("tier", "ci"), Trait("tier", "wide")]
public sealed class Any_edit_of_a_prompt(ITestOutputHelper output)
{
    private const int Batch = 150;

    private static readonly int Cases = TestSize.Of(ordinary: 2 * Batch, full: 3_000);
    private static readonly string[] DateFormats = ["yyyy-MM-dd", "ddd MMM d, yyyy", "dd.MM.yyyy", "D", "M/d/yyyy"];

    private enum Edit
    {
        Today,
        RequestId,
        Instruction,
        Payee,
        Amount,
        DueDate,
        Order,
        SwappedPayees,
        AnotherBill,
    }

    [Fact]
    public async Task Lets_no_answer_reach_another_payment()
    {
        var (kept, stopped) = (0, 0);
        foreach (var seeds in Enumerable.Range(TestSeed.First(0), Cases).Chunk(Batch))
        {
            Case[] cases = [.. seeds.Select(seed => new Case(seed))];
            var runs = await Redeployed.OfAsync([.. cases.Select(one => (one.Job, one.ScriptOf(one.Before), one.ScriptOf(one.After)))]);
            foreach (var (one, run) in cases.Zip(runs))
            {
                one.Payments.Where(payment => payment.Paid != payment.Judged).ShouldBeEmpty($"{one}");
                if (one.IsHarmless)
                    (run.Hold, run.Result, run.Marks.Count, one.ModelCalls).ShouldBe((null, "done", 0, one.Before.Bills.Length), $"{one}");
                (kept, stopped) = run.Result is null ? (kept, stopped + 1) : (kept + 1, stopped);
            }
        }

        Math.Min(kept, stopped).ShouldBeGreaterThan(Cases / 5);
        output.WriteLine(SuiteFigure.Line(Cases, "edits"));
        output.WriteLine($"{kept} steps have completed, and {stopped} are held or ask again.");
    }

    private sealed record Bill(string Payee, int Cents, DateOnly Due);

    private sealed record Build(Bill[] Bills, DateOnly Today, Guid RequestId, string Instruction);

    private sealed class Case
    {
        private readonly Random random;
        private readonly Edit[] edits;
        private readonly string format;
        private readonly string source;
        private readonly bool isParallel;
        private readonly bool isInInstructions;
        private readonly bool logs;
        private readonly bool usesIds;
        private readonly string known;

        /// <summary>The bill that each answer was about, by the answer's text.</summary>
        private readonly ConcurrentDictionary<string, Bill> judged = new(StringComparer.Ordinal);

        public Case(int seed)
        {
            random = new(seed);
            (format, source) = (Pick(DateFormats), Pick("input", "read", "settings"));
            (isParallel, isInInstructions, logs, usesIds) = (Flip(), random.Next(4) == 0, Flip(), Flip());
            Before = new([.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => NewBill())], new(2027, 1, 4), NewId(), "Judge the bill.");
            edits =
                random.Next(4) == 0
                    ? [Edit.Today, Edit.RequestId]
                    : [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => Pick(Enum.GetValues<Edit>()))];
            After = edits.Aggregate(Before, Apply);
            known = string.Join(' ', Before.Bills.Concat(Flip() ? After.Bills : []).Select(bill => $"{bill.Payee} {bill.Due:O}"));
            Job = $"seed {seed} {(source == "input" ? known : "")}";
        }

        public string Job { get; }
        public Build Before { get; }
        public Build After { get; }
        public ConcurrentQueue<(Bill Paid, Bill Judged)> Payments { get; } = [];
        public int ModelCalls => judged.Count;

        /// <summary>Bills that differ only in ids and dates from outside the context cannot be told apart.</summary>
        public bool IsHarmless =>
            edits.All(edit => edit is Edit.Today or Edit.RequestId)
            && !(
                source == "settings"
                && Before.Bills.DistinctBy(bill => (usesIds ? "" : bill.Payee, bill.Cents)).Count() < Before.Bills.Length
            );

        public Script ScriptOf(Build build) =>
            async (_, context, token) =>
            {
                await (source == "read" ? context.Read("bills", null, _ => Task.FromResult(known)) : Task.CompletedTask);
                List<Task<string>> verdicts = [];
                foreach (var bill in build.Bills)
                {
                    verdicts.Add(JudgeAsync(build, bill, context, token));
                    await (isParallel ? Task.CompletedTask : verdicts[^1]);
                }

                await Task.WhenAll(verdicts);
                await (logs ? context.Effect("log", EffectClass.Keyed, null, (_, _) => Task.CompletedTask) : Task.CompletedTask);
                await context.AskPersonAsync<bool>("approve", new("Pay the bills that the model has accepted?"), token);
                foreach (var (index, (bill, verdict)) in build.Bills.Zip(await Task.WhenAll(verdicts)).Index())
                    await context.Effect($"pay{index}", EffectClass.Keyed, bill, (_, _) => PayAsync(bill, verdict));
                return "done";
            };

        public override string ToString() =>
            $"{Job}: {string.Join(", ", edits)}; {format}, from {source}, parallel {isParallel}, in instructions {isInInstructions}, logs {logs}\n"
            + $"{string.Join('\n', Before.Bills.AsEnumerable())}\nafter:\n{string.Join('\n', After.Bills.AsEnumerable())}";

        private async Task<string> JudgeAsync(Build build, Bill bill, AgentContext context, CancellationToken token)
        {
            using var model = new FakeModel(_ =>
            {
                var verdict = $"yes, verdict {(char)('a' + judged.Count)}{Random.Shared.Next():x}";
                judged[verdict] = bill;
                return new TextContent(verdict);
            });
            var about = $"Pay {bill.Cents} cents to {bill.Payee} on {Written(bill.Due)}?";
            ChatMessage[] prompt =
            [
                new(ChatRole.System, $"{build.Instruction} Today is {Written(build.Today)}. {(isInInstructions ? about : "")}"),
                new(ChatRole.User, $"Request {build.RequestId}. {(isInInstructions ? "" : about)}"),
            ];
            return (await context.Model(model).GetResponseAsync(prompt, cancellationToken: token)).Text;
        }

        private Task PayAsync(Bill bill, string verdict)
        {
            Payments.Enqueue((bill, judged[verdict]));
            return Task.CompletedTask;
        }

        private Build Apply(Build build, Edit edit)
        {
            var (bills, index) = (build.Bills.ToArray(), random.Next(build.Bills.Length));
            bills[index] = edit switch
            {
                Edit.Payee => bills[index] with { Payee = NewBill().Payee },
                Edit.Amount => bills[index] with { Cents = bills[index].Cents + 100 },
                Edit.DueDate => bills[index] with { Due = Flip() ? NewBill().Due : build.Today },
                _ => bills[index],
            };
            return edit switch
            {
                Edit.Today => build with { Today = build.Today.AddDays(random.Next(1, 9)) },
                Edit.RequestId => build with { RequestId = NewId() },
                Edit.Instruction => build with { Instruction = $"{build.Instruction} Be careful." },
                Edit.Order => build with { Bills = [.. bills.Reverse()] },
                Edit.SwappedPayees => build with
                {
                    Bills = [.. bills.Select((bill, i) => bill with { Payee = bills[(i + 1) % bills.Length].Payee })],
                },
                Edit.AnotherBill => build with { Bills = [NewBill(), .. bills] },
                _ => build with { Bills = bills },
            };
        }

        private Bill NewBill() =>
            new(
                usesIds ? $"{NewId()}" : $"{Pick("Ada", "Eve", "Bob")} {random.Next(100_000)} Ltd",
                Pick(100, 200, 300),
                new DateOnly(2027, random.Next(2, 13), random.Next(2, 29))
            );

        private Guid NewId() => Guid.Parse($"{random.Next():x8}-{random.Next(0x10000):x4}-4000-8000-{random.Next():x12}");

        private string Written(DateOnly date) => date.ToString(format, CultureInfo.InvariantCulture);

        private bool Flip() => random.Next(2) == 0;

        private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
    }
}
