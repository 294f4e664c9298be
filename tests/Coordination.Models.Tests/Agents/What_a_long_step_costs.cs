using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Agents;

/// <summary>These tests count the allocations of the whole process.</summary>
[CollectionDefinition(DisableParallelization = true)]
public sealed class WithProcessWideCounts;

[Collection<WithProcessWideCounts>]
public sealed class What_a_long_step_costs
{
    private static readonly string Sentence = new('x', 300);

    [Theory, InlineData(false), InlineData(true)]
    public Task One_more_message_of_a_chat_allocates_at_most_six_times_as_much_at_four_times_the_length(bool hasFallback) =>
        GrowsLinearlyAsync(async length =>
        {
            var model = hasFallback ? new Model(toolCalls: 0).Or(new Model(toolCalls: 0)) : new Model(toolCalls: 0);
            var context = new TestAgentContext();
            for (var turn = 0; turn < length; turn++)
            {
                context.Send("chat", $"{turn} {Sentence}");
            }

            await ChatAsync(context, model, length - 1);
            return await AllocatedAsync(async () => await ChatAsync(await context.NextAttemptAsync(), model, length));
        });

    [Fact]
    public Task A_tool_loop_allocates_at_most_six_times_as_much_for_four_times_the_turns() =>
        GrowsLinearlyAsync(turns =>
            AllocatedAsync(async () =>
            {
                var context = new TestAgentContext();
                using var loop = context.ToolLoop(new Model(turns));
                loop.MaximumIterationsPerRequest = turns + 1;
                var find = context.ReadTool((int page) => $"{page} {Sentence}", "find");
                (await loop.GetResponseAsync("Search.", new ChatOptions { Tools = [find] })).Messages.Count.ShouldBe((turns * 2) + 1);
            })
        );

    [Fact]
    public async Task A_resumed_step_reads_only_the_records_that_its_worker_has_not_read()
    {
        const int TurnsPerQuestion = 10;
        const int Questions = 5;
        HashSet<JournalRecord> seen = new(ReferenceEqualityComparer.Instance);
        List<(int All, int Read)> loads = [];
        var model = new Model(toolCalls: 0);
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(async context =>
        {
            var records = context.Session.Resumed;
            loads.Add((records.Count, records.Count(seen.Add)));
            var turn = context.Kept("turn", 0);
            while (turn < TurnsPerQuestion * Questions)
            {
                await context.Ask(model, [new(ChatRole.User, $"{turn}")]);
                if (++turn % TurnsPerQuestion == 0)
                {
                    await context.AskPersonAsync<bool>($"after-{turn}", new("Go on?"));
                }

                await context.KeepAsync("turn", turn);
            }

            return $"{turn}";
        });

        for (var question = 0; question < Questions; question++)
        {
            await embedded.AnswerAsync(run, true);
        }

        (await embedded.OutputAsync(run)).ShouldBe("50");
        model.Calls.ShouldBe(50);
        loads.Sum(load => load.Read).ShouldBe(loads[^1].All);
        loads[^1].Read.ShouldBeLessThan(loads[^1].All / 3);
    }

    [Fact]
    public async Task A_worker_reads_a_journal_again_that_was_restored_or_deleted_or_that_it_had_no_room_for()
    {
        var cache = new JournalCache(maxBytes: 100 * 1024);
        var (one, other) = (Guid.NewGuid(), Guid.NewGuid());

        (await RowsReadAsync(one, length: 40)).ShouldBe(40);
        (await RowsReadAsync(one, length: 45)).ShouldBe(6);
        (await RowsReadAsync(one, length: 45, version: 1)).ShouldBe(1 + 45);
        (await RowsReadAsync(one, length: 0)).ShouldBe(0);
        (await RowsReadAsync(one, length: 60)).ShouldBe(60);
        (await RowsReadAsync(other, length: 60)).ShouldBe(60);
        (await RowsReadAsync(other, length: 60)).ShouldBe(1);
        (await RowsReadAsync(one, length: 60)).ShouldBe(60);

        async Task<int> RowsReadAsync(Guid run, int length, byte version = 0)
        {
            var stored = Enumerable
                .Range(1, length)
                .Select(seq => new JournalRecord
                {
                    RunId = run,
                    Seq = seq,
                    Kind = JournalKind.Decision,
                    StepId = "step",
                    Attempt = 1,
                    Epoch = 1,
                    Worker = "test",
                    At = DateTimeOffset.UnixEpoch,
                    Hash = [(byte)seq, version],
                })
                .ToList();
            var rows = 0;
            var loaded = await cache.LoadAsync(
                (run, "step", false),
                first =>
                {
                    var found = stored.FindAll(record => record.Seq >= first);
                    rows += found.Count;
                    return Task.FromResult<IReadOnlyList<JournalRecord>>(found);
                }
            );
            loaded.Select(record => Convert.ToHexString(record.Hash)).ShouldBe(stored.Select(record => Convert.ToHexString(record.Hash)));
            return rows;
        }
    }

    private static async Task ChatAsync(AgentContext context, IChatClient model, int length)
    {
        List<ChatMessage> conversation = [];
        for (var turn = 0; turn < length; turn++)
        {
            conversation.Add(new(ChatRole.User, (await context.ReceiveAsync<string>("chat", TimeSpan.FromHours(1)))!.Payload));
            conversation.AddMessages(await context.Ask(model, conversation));
        }
    }

    private static async Task GrowsLinearlyAsync(Func<int, Task<long>> allocatedAt)
    {
        // The first calls build the serializers' metadata.
        await allocatedAt(3);
        var (small, large) = (await allocatedAt(50), await allocatedAt(200));
        TestContext.Current.TestOutputHelper?.WriteLine($"{small:N0} and {large:N0} bytes");
        large.ShouldBeLessThanOrEqualTo(small * 6);
    }

    private static async Task<long> AllocatedAsync(Func<Task> work)
    {
        var before = GC.GetTotalAllocatedBytes(precise: true);
        await work();
        return GC.GetTotalAllocatedBytes(precise: true) - before;
    }

    /// <summary>Calls a tool in its first answers, and then answers with text.</summary>
    private sealed class Model(int toolCalls) : IChatClient
    {
        public int Calls { get; private set; }

        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            AIContent content =
                Calls++ < toolCalls
                    ? new FunctionCallContent($"call-{Calls}", "find", new Dictionary<string, object?> { ["page"] = Calls })
                    : new TextContent(Sentence);
            return Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, [content])));
        }

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}
