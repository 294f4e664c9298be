using Coordination.TestHost;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway.Tests.Builds;

/// <summary>Random programs wait under one build. The check judges a build with a random edit of each, which is then really deployed.</summary>
[Trait("kind", "counterexample"), Trait("tier", "wide"), Trait("run", "alone")]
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
        Dictionary<string, int> lastRequests = [];
        foreach (var job in programs.Keys)
            lastRequests[job] = (await RequestsAsync(production, job))[^1].Number;
        await production.StopAsync();
        production.Calls.Clear();

        var (verdicts, _) = await production.CheckAsync(edited);

        production.Calls.ShouldBeEmpty();
        await production.DeployAsync(edited);
        production.SkipAtOnce(TimeSpan.FromHours(2));
        foreach (var question in questions)
            await production.Host.Runs.AnswerAsync(question.RunId, question.StepId, question.QuestionId, true, "ana", Token);
        await production.Host.AdvanceAsync(TimeSpan.Zero, Token);
        List<string> wrong = [];
        foreach (var (job, (before, after)) in programs)
        {
            var verdict = verdicts.Single(step => step.RunId == production.Runs[job]);
            if (await OutcomeAsync(production, job, lastRequests[job], before, after) is var real && $"{real}" != verdict.Outcome)
                wrong.Add(
                    $"{job}: {real}, but the check says {verdict.Outcome}: {verdict.Detail}\n  before: {Text(before)}\n  after:  {Text(after)}"
                );
        }

        var counts = verdicts.CountBy(step => step.Outcome).ToDictionary();
        output.WriteLine($"{string.Join(", ", counts)}\n{SuiteFigure.Line(Edits, "edits")}");
        wrong.Count.ShouldBe(0, string.Join('\n', wrong));
        counts.Keys.ShouldBeSubsetOf(Enum.GetNames<StepOutcome>().Except(["NotChecked"]));
        ((string[])["Resumes", "Held", "Diverges"]).ShouldAllBe(outcome => counts.GetValueOrDefault(outcome) >= Edits / 20);
    }

    private static string Text(Line[] lines) => string.Join("; ", lines.AsEnumerable());

    /// <summary>
    /// Tells from the calls, the questions and the history what the deployment has done at the first difference. A worker that goes on does not record
    /// every call that it has left out, so the two programs tell whether there was one.
    /// </summary>
    private static async Task<StepOutcome> OutcomeAsync(Production production, string job, int lastRequest, Line[] before, Line[] after)
    {
        var run = (await production.Host.Runs.GetAsync(production.Runs[job], Token))!;
        var question = (await production.Host.Runs.GetQuestionsAsync(run.RunId, Token)).SingleOrDefault()?.QuestionId;
        var added = (await RequestsAsync(production, job)).Find(state => state.Number > lastRequest && !state.IsWithdrawn)?.Request.Kind;
        var called = production.Calls.FirstOrDefault(call => call.Job == job).Name;
        var replaces = Recorded(before).Except(Recorded(after)).ToList() is [var old] ? old : null;
        return (added, replaces) switch
        {
            _ when called is null && question?.StartsWith(Nondeterminism.QuestionPrefix, StringComparison.Ordinal) is true =>
                StepOutcome.Held,
            _ when run.Detail?.Contains("Sold out.", StringComparison.Ordinal) is true => StepOutcome.Fails,
            (RequestKind.Model, { Op: "think" }) when called == replaces.Name => StepOutcome.AsksModelAgain,
            (RequestKind.Question, { Op: "ask" }) when question is not null => StepOutcome.AsksPersonAgain,
            _ when !Recorded(before).SetEquals(Recorded(after)) => StepOutcome.Diverges,
            // A wait that now follows another call begins anew.
            (RequestKind.Question, _) when question is not null => StepOutcome.AsksPersonAgain,
            (RequestKind.Message or RequestKind.Sleep, _) => StepOutcome.Diverges,
            _ => run.Status == RunInfo.Completed ? StepOutcome.Resumes : StepOutcome.NotChecked,
        };
    }

    /// <summary>Returns the calls of a program up to its wait, without the numbers that have no meaning.</summary>
    private static HashSet<Line> Recorded(Line[] code) =>
        [
            .. code.TakeWhile((_, at) => at == 0 || code[at - 1].Name != "wait")
                .SelectMany(line => line.Body is [] ? [line] : line.Body)
                .Where(line => line.Op != "id")
                .Select(line => line with { N = line.Op is "tell" or "sleep" or "receive" ? 0 : line.N, Body = [] }),
        ];

    /// <summary>Returns the calls and waits in the history of a job's step.</summary>
    private static async Task<List<RequestState>> RequestsAsync(Production production, string job)
    {
        var history = new StepHistory();
        var journal = await production.Host.Services.GetRequiredService<JournalReader>().OfRunAsync(production.Runs[job], -1, 1_000, Token);
        foreach (var entry in HistoryWriter.Read(journal))
            history.Apply(entry);
        return [.. history.InScope(null).Where(state => state.Request is { IsAwaited: true, Kind: not RequestKind.Checkpoint })];
    }

    /// <summary>Returns a program that makes some calls, waits and pays, and the same program after one edit.</summary>
    private static (Line[] Before, Line[] After) Draw(int seed)
    {
        var (random, names) = (new Random(seed), 0);
        Line[] before = [.. Enumerable.Range(0, random.Next(1, 6)).Select(_ => Call()), new(Pick(Waits), "wait"), new("pay", "last")];
        var (after, at) = (before.ToList(), random.Next(before.Length));
        switch (random.Next(12))
        {
            case >= 10 when after.FindLastIndex(line => line.Op == "think") is >= 0 and var prompt:
                after[prompt] = Changed(after[prompt]);
                break;
            case < 4 or >= 10:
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
