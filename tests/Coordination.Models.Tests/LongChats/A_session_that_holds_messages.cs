using System.Text.Json;
using Coordination.Models.Tests.Conformance;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Agents.AI.Compaction;
using Microsoft.Extensions.AI;

#pragma warning disable MAAI001 // Compaction is experimental.

namespace Coordination.Models.Tests.LongChats;

public sealed class A_session_that_holds_messages
{
    [Fact]
    public async Task Is_compacted_as_without_the_library_and_each_turn_stores_only_its_changes()
    {
        await using var provider = ScriptedProvider.Start(request => Reply.Text($"{request.UserTexts[0]} {new string('x', 2_000)}"));
        var dialog = new Dialog(Way.Hosted, provider.Chat(Sdk.OpenAIChat)) { Providers = [Window()] };
        dialog.Context = new TestAgentContext().InConversation(state: new Own(new string('s', 31_000)));
        var alone = new ChatClientAgent(dialog.Model, new ChatClientAgentOptions { AIContextProviders = [Window()] });
        var session = await alone.CreateSessionAsync(TestContext.Current.CancellationToken);

        for (var turn = 0; turn < 20; turn++)
        {
            var expected = await alone.RunAsync($"m{turn}", session, cancellationToken: TestContext.Current.CancellationToken);
            (await dialog.SayAsync($"m{turn}")).ShouldBe(expected.Text);
        }

        dialog.Written.ShouldBeInRange(75_000, 125_000);
        dialog.Context.Conversation.History.Count.ShouldBe(40);
        // Release 0.4 reads every element of a part as a message.
        dialog
            .Context.TurnStart!.Parts.Sum(part => JsonSerializer.Deserialize<ChatMessage[]>(part, AIJsonUtilities.DefaultOptions)!.Length)
            .ShouldBe(40);
        Should.Throw<PermanentFailure>(() => dialog.Context.Conversation.State<Own>().Set(new(new string('s', 33_000))));
    }

    [Fact]
    public async Task Shows_the_acts_of_an_unfinished_turn_and_a_repeated_message_despite_compaction()
    {
        await using var provider = ScriptedProvider.Start(Dialog.Answer);
        var dialog = new Dialog(Way.Hosted, provider.Chat(Sdk.OpenAIChat)) { Providers = [Window()] };
        await dialog.SayAsync("yes");

        dialog.AddCancelledTurn("yes");

        (await dialog.SayAsync("yes")).ShouldBe("yes,yes,yes after 1 calls");
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Goes_on_when_the_result_of_an_approved_call_is_compacted(bool hasCompactedBefore)
    {
        await using var provider = ScriptedProvider.Start(Dialog.Answer);
        AIContextProvider[] compaction =
        [
            new CompactionProvider(new ToolResultCompactionStrategy(CompactionTriggers.MessagesExceed(4), 2)),
        ];
        var dialog = new Dialog(Way.Hosted, provider.Chat(Sdk.OpenAIChat)) { Providers = hasCompactedBefore ? compaction : [] };
        await dialog.SayAsync("Refund");
        dialog.Providers = compaction;

        await dialog.SayAsync("a");

        (await dialog.SayAsync("b")).ShouldBe("Refund,a,b after 0 calls");
        provider.Requests[^1].Body.ShouldContain("paid 500");
        dialog.Shop.Refunds.ShouldBe([500]);
    }

    [Fact]
    public async Task Leaves_no_garbage_behind_if_a_provider_rewrites_it_in_each_turn()
    {
        await using var provider = ScriptedProvider.Start(request => Reply.Text(request.System));
        var dialog = new Dialog(Way.Hosted, provider.Chat(Sdk.OpenAIChat)) { Providers = [new Memory()] };

        for (var turn = 0; turn < 20; turn++)
            (await dialog.SayAsync("a")).ShouldBe($"turn {turn}");

        dialog.Context.TurnStart!.Parts.Sum(part => part.Length).ShouldBeLessThan(600_000);
        dialog.Context.Conversation.History.Count.ShouldBe(40);
    }

    [Fact]
    public void Comes_back_from_the_deltas_of_any_edits()
    {
        var (random, text, deltas) = (new Random(1), "", new List<JsonElement>());
        for (var i = 0; i < 300; i++)
        {
            var (at, from) = (random.Next(text.Length + 1), random.Next(text.Length + 1));
            var inserted = random.Next(3) == 0 ? text[from..Math.Min(text.Length, from + 200)] : random.GetString("ab\"", random.Next(200));
            var next = text.Remove(at, Math.Min(text.Length - at, random.Next(120))).Insert(Math.Min(at, from), inserted);

            deltas.Add(JsonSerializer.SerializeToElement(TextDelta.Between(text, next)));

            TextDelta.Apply(deltas).ShouldBe(text = next);
        }
    }

    private static CompactionProvider Window() => new(new SlidingWindowCompactionStrategy(CompactionTriggers.TurnsExceed(5)));

    private sealed record Own(string Text);

    private sealed class Memory : AIContextProvider
    {
        protected override ValueTask<AIContext> ProvideAIContextAsync(
            InvokingContext context,
            CancellationToken cancellationToken = default
        )
        {
            var bag = context.Session!.StateBag;
            var turn = bag.TryGetValue<string>("memory", out var memory) ? memory![0] - 'a' + 1 : 0;
            bag.SetValue("memory", $"{new string((char)('a' + turn), 50_000)}\0😀");
            return new(new AIContext { Instructions = $"turn {turn}" });
        }
    }
}
