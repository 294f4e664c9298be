using Coordination.Client;
using Coordination.Workers;

namespace Coordination.Host.Tests.Feed;

public sealed class The_texts_of_a_step
{
    [Fact]
    public void After_any_replays_readers_have_the_text_of_the_last_one()
    {
        foreach (var seed in Enumerable.Range(0, 500))
        {
            var (random, stored, last) = (new Random(seed), new List<TextChange>(), new Dictionary<string, string>(StringComparer.Ordinal));
            foreach (var execution in Enumerable.Range(0, 4))
            {
                var texts = new StepTexts();
                texts.Recall([.. stored]);
                last.Clear();
                foreach (var part in Enumerable.Range(0, random.Next(8)))
                {
                    var (name, text) = (random.Next(4) == 0 ? "b" : "a", random.Next(6) == 0 ? "y" : new string('x', random.Next(1, 3)));
                    texts.Append(text, name);
                    last[name] = last.GetValueOrDefault(name) + text;
                    if (random.Next(2) == 0)
                        texts.TakeChanges(stored, isComplete: false);
                }
                texts.TakeChanges(stored, isComplete: execution == 3);
            }

            foreach (var name in new[] { "a", "b" })
                stored
                    .Where(change => change.Name == name)
                    .Aggregate("", (text, change) => change.Type == TextTypes.Text ? text + change.Text : change.Text!)
                    .ShouldBe(last.GetValueOrDefault(name, ""), $"seed {seed}");
        }
    }

    [Fact]
    public void Are_bounded_in_number_and_total_length_and_a_replay_reports_no_drop_again()
    {
        List<TextChange> stored = [];
        foreach (var execution in Enumerable.Range(0, 2))
        {
            var texts = new StepTexts();
            texts.Recall([.. stored]);
            foreach (var name in Enumerable.Range(0, 150))
                texts.Append(new string('x', 20_000), $"{name}");
            texts.TakeChanges(stored, isComplete: execution == 1);
        }

        stored.Sum(change => change.Text?.Length).ShouldBe(1_048_576);
        stored
            .Where(change => change.Type == TextTypes.Dropped)
            .Select(change => change.Name)
            .ShouldBe([.. Enumerable.Range(52, 48).Select(name => $"{name}"), null]);
    }

    [Fact]
    public void A_test_reads_what_the_agent_published()
    {
        var context = new TestAgentContext();

        context.Publish("Hello, ");
        context.Publish("world");
        context.Publish("searching", name: "status");

        context.Published["text"].ShouldBe("Hello, world");
        context.Published["status"].ShouldBe("searching");
    }
}
