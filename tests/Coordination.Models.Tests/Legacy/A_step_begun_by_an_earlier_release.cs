using System.Text.Json;
using Coordination.Workers;

namespace Coordination.Models.Tests.Legacy;

[Trait("kind", "compatibility"), Trait("req", "WAL-04")]
public sealed class A_step_begun_by_an_earlier_release
{
    private static readonly Dictionary<string, Recorded> Steps = JsonSerializer.Deserialize<Dictionary<string, Recorded>>(
        File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Legacy", "9a96c4de.json"))
    )!;

    public static TheoryData<string> Names => [.. LegacySteps.Names];

    [Theory, MemberData(nameof(Names))]
    public async Task Replays_without_a_model_call_or_an_effect(string name)
    {
        await using var provider = LegacySteps.Provider();
        var steps = new LegacySteps();

        var result = await steps.RunAsync(name, await ResumeAsync(Steps[name].Journal), (format, model) => provider.Client(format, model));

        result.ShouldBe(Steps[name].Result);
        provider.Requests.ShouldBeEmpty();
        steps.Shop.Refunds.ShouldBeEmpty();
    }

    [Theory, InlineData("repair"), InlineData("serial-tools"), InlineData("parallel-tools"), InlineData("contents")]
    public async Task Goes_on_from_any_record_and_asks_only_for_the_missing_answers(string name)
    {
        static int Answers(IEnumerable<JournalRecord> records) => records.Count(record => record.Model is not null);
        var journal = Steps[name].Journal;
        foreach (var cut in Enumerable.Range(1, journal.Count).Where(count => journal[count - 1].Kind == JournalKind.Outcome))
        {
            await using var provider = LegacySteps.Provider();
            var (steps, context) = (new LegacySteps(), await ResumeAsync(journal[..cut]));
            for (var attempt = 0; attempt < 2; attempt++, context = await context.NextAttemptAsync())
            {
                (await steps.RunAsync(name, context, (format, model) => provider.Client(format, model))).ShouldBe(Steps[name].Result);
            }

            provider.Requests.Count.ShouldBe(Answers(journal[cut..]), $"after record {cut}");
            steps.Shop.Refunds.Count.ShouldBe(journal[cut..].Count(record => record is { Tool: "refund@1", Kind: JournalKind.Outcome }));
        }
    }

    [Fact]
    public async Task With_a_history_keeps_its_typed_prompts_and_verdicts_from_any_answer_on()
    {
        var journal = JsonSerializer.Deserialize<List<JournalRecord>>(
            await File.ReadAllTextAsync(
                Path.Combine(AppContext.BaseDirectory, "Legacy", "2a51feb6.json"),
                TestContext.Current.CancellationToken
            )
        )!;
        var answers = Enumerable.Range(1, journal.Count).Where(count => journal[count - 1].Model is not null).ToList();
        answers.Count.ShouldBe(3);
        foreach (var cut in answers)
        {
            using var step = new TypedStep();
            var context = await ResumeAsync(journal[..cut], isStrict: true);
            for (var attempt = 0; attempt < 2; attempt++, context = await context.NextAttemptAsync())
                (await step.RunAsync(context)).ShouldBe(7);

            step.Calls.ShouldBe(answers.Count(later => later > cut));
        }
    }

    private static async Task<TestAgentContext> ResumeAsync(List<JournalRecord> records, bool isStrict = false)
    {
        var journal = new MemoryJournal(TimeProvider.System);
        await journal.AppendAsync(records, change: null);
        return await new TestAgentContext(journal) { StrictReplay = isStrict }.NextAttemptAsync();
    }

    private sealed record Recorded(string Result, List<JournalRecord> Journal);
}
