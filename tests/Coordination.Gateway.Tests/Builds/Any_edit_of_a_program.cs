using Coordination.TestHost;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway.Tests.Builds;

/// <summary>Random programs wait under one build. The check judges a build with a random edit of each, which is then really deployed.</summary>
[Trait("kind", "counterexample"), Trait("tier", "wide")]
public sealed class Any_edit_of_a_program(ITestOutputHelper output)
{
    private const int Edits = 200;

    private static readonly string[] Calls = ["pay", "pay", "tell", "look", "think", "think", "id", "child", "start", "both", "loop"];
    private static readonly string[] Waits = ["ask", "ask", "sleep", "receive"];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Production.CSharp), InlineData("python"), InlineData("typescript")]
    public async Task Gets_the_verdict_that_its_deployment_then_meets(string language)
    {
        var programs = Enumerable.Range(TestSeed.First(0), Edits).ToDictionary(seed => $"seed{seed}", Draw);
        var edited = new Build(programs.ToDictionary(one => one.Key, one => one.Value.After));
        await using var production = new Production(language);
        await production.BeginAsync(new(programs.ToDictionary(one => one.Key, one => one.Value.Before)));
        var questions = await production.Host.Runs.GetQuestionsAsync(cancellationToken: Token);
        await production.StopAsync();
        production.Calls.Clear();

        var (verdicts, _) = await production.CheckAsync(edited);

        production.Calls.ShouldBeEmpty();
        production.SkipWhileStopped(TimeSpan.FromHours(2));
        await production.DeployAsync(edited);
        foreach (var question in questions)
            await production.Host.Runs.AnswerAsync(question.RunId, question.StepId, question.QuestionId, true, "ana", Token);
        await production.Host.AdvanceAsync(TimeSpan.Zero, Token);
        List<string> wrong = [];
        foreach (var (job, (before, after)) in programs)
        {
            var verdict = verdicts.Single(step => step.RunId == production.Runs[job]);
            if (await OutcomeAsync(production, job, before) is var real && $"{real}" != verdict.Outcome)
                wrong.Add(
                    $"{job}: {real}, but the check says {verdict.Outcome}: {verdict.Detail}\n  before: {Text(before)}\n  after:  {Text(after)}"
                );
        }

        var counts = verdicts.CountBy(step => step.Outcome).ToDictionary();
        output.WriteLine($"{string.Join(", ", counts)}\n{SuiteFigure.Line(Edits, "edits")}");
        wrong.Count.ShouldBe(0, string.Join('\n', wrong));
        counts.Keys.ShouldBeSubsetOf(Enum.GetNames<StepOutcome>().Except(["NotChecked"]));
        ((string[])["Resumes", "Held", "AsksModelAgain"]).ShouldAllBe(outcome => counts.GetValueOrDefault(outcome) >= Edits / 50);
    }

    private static string Text(Line[] lines) => string.Join("; ", lines.AsEnumerable());

    /// <summary>Tells from the calls, the questions and the journal what the deployment has done first.</summary>
    private static async Task<StepOutcome> OutcomeAsync(Production production, string job, Line[] before)
    {
        var (id, runs) = (production.Runs[job], production.Host.Runs);
        var question = (await runs.GetQuestionsAsync(id, Token)).SingleOrDefault()?.QuestionId;
        var journal = await production.Host.Services.GetRequiredService<JournalReader>().OfRunAsync(id, -1, 1_000, Token);
        var prompts = before.SelectMany(line => line.Body.Append(line)).Where(line => line.Op == "think").Select(line => line.Name);
        return production.Calls.Any(call => call.Job == job && call.Op == "think" && prompts.Contains(call.Name))
                ? StepOutcome.AsksModelAgain
            : question?.StartsWith(Nondeterminism.QuestionPrefix, StringComparison.Ordinal) is true ? StepOutcome.Held
            : question?.StartsWith("wait#", StringComparison.Ordinal) is true ? StepOutcome.AsksPersonAgain
            : (await runs.GetAsync(id, Token))!.Status is not (RunInfo.Completed or RunInfo.Running) ? StepOutcome.Fails
            : journal.Any(record => record.Tool == JournalKind.DivergenceTool) ? StepOutcome.Diverges
            : StepOutcome.Resumes;
    }

    /// <summary>Returns a program that makes some calls, waits and pays, and the same program after one edit.</summary>
    private static (Line[] Before, Line[] After) Draw(int seed)
    {
        var (random, names) = (new Random(seed), 0);
        Line[] before = [.. Enumerable.Range(0, random.Next(1, 6)).Select(_ => Call()), new(Pick(Waits), "wait"), new("pay", "last")];
        var (after, at) = (before.ToList(), random.Next(before.Length));
        switch (random.Next(10))
        {
            case < 4:
                after[at] = Changed(after[at]);
                break;
            case < 6:
                after.RemoveAt(at);
                break;
            case < 8:
                after.Insert(at, Call());
                break;
            case 8 when at > 0:
                (after[at - 1], after[at]) = (after[at], after[at - 1]);
                break;
            default:
                // A failure after the wait is beyond the recording, and so beyond the check.
                after.Insert(Math.Min(at, before.Length - 2), new("fail"));
                break;
        }

        return (before, [.. after]);

        string Pick(string[] ops) => ops[random.Next(ops.Length)];

        Line Call() =>
            Pick(Calls) is var op && op == "both"
                ? new(op, Body: [new(Pick(["look", "think"]), $"n{++names}"), new("pay", $"n{++names}")])
                : new(op, $"n{++names}", random.Next(1, 4));

        Line Changed(Line line) =>
            line.Body is [var first, var second]
                ? line with
                {
                    Body = random.Next(2) == 0 ? [Changed(first), second] : [first, Changed(second)],
                }
                : line with
                {
                    N = line.N + 1,
                };
    }
}
