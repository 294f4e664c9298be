using System.Text.Json.Serialization;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.LongLoops;

public sealed class A_checkpoint_with_a_context
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Of_six_megabytes_gives_another_worker_the_same_prompt()
    {
        var (model, built) = (new CodingAgent(rounds: 0, patchEvery: 1), 0);
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(async context =>
        {
            if (context.Kept<Progress?>("progress", null) is not { } progress)
            {
                await context.KeepAsync("progress", progress = new Progress(++built, Conversation(rounds: 600)));
            }

            await context.Ask(model, progress.Messages);
            await context.AskPersonAsync<bool>("go-on", new("Go on?"));
            return $"{progress.Round} {progress.Messages.Count}";
        });
        await embedded.QuestionAsync(run);

        await embedded.RestartAsync();
        await embedded.AnswerAsync(run, true);

        (await embedded.OutputAsync(run)).ShouldBe("1 1201");
        model.Answered.Count.ShouldBe(1);
    }

    [Fact]
    public async Task Restores_tool_calls_and_results_in_a_list_and_in_a_tuple()
    {
        var first = new TestAgentContext { Defaults = TestDefaults.Newest };
        await first.KeepAsync("list", Conversation(rounds: 1));
        await first.KeepAsync("tuple", (Conversation(rounds: 1), 7));
        await first.Read("next", null, _ => Task.FromResult(1));

        var second = await first.NextAttemptAsync();
        var (list, tuple) = (second.Kept<List<ChatMessage>>("list", []), second.Kept<(List<ChatMessage>, int)>("tuple", default));

        tuple.Item2.ShouldBe(7);
        foreach (var messages in new[] { list, tuple.Item1 })
        {
            $"{messages[1].Contents.OfType<FunctionCallContent>().Single().Arguments!["file"]}".ShouldBe("0");
            messages[1].Contents.OfType<TextReasoningContent>().Single().ProtectedData.ShouldBe("signature");
            messages[2].Contents.OfType<FunctionResultContent>().Single().Result.ShouldBe(TextOfFile(0));
        }
    }

    [Fact]
    public async Task Is_refused_if_a_member_beside_its_messages_would_be_lost()
    {
        var context = new TestAgentContext { Defaults = TestDefaults.Newest };

        var refusal = await Should.ThrowAsync<PermanentFailure>(() =>
            context.KeepAsync("progress", new Progress(1, Conversation(rounds: 1)) { Plan = "Read first." })
        );

        refusal.Message.ShouldContain("/plan");
    }

    [Fact]
    public async Task Of_more_than_eight_megabytes_is_refused_with_a_remedy()
    {
        var context = new TestAgentContext { Defaults = TestDefaults.Newest };

        var refusal = await Should.ThrowAsync<ArgumentException>(() => context.KeepAsync("messages", Conversation(rounds: 850)));

        refusal.Message.ShouldContain("8,388,608 can be kept. Summarize or drop older messages");
    }

    [Fact]
    public async Task That_is_saved_in_every_round_stores_its_earlier_messages_once()
    {
        const int Rounds = 100;
        var whole = Conversation(Rounds);
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(async context =>
        {
            for (var round = context.Kept("progress", new Progress(0, [])).Round + 1; round <= Rounds; round++)
            {
                await context.KeepAsync("progress", new Progress(round, whole[..(1 + (2 * round))]));
            }

            return "Saved.";
        });

        (await embedded.OutputAsync(run)).ShouldBe("Saved.");

        var stored = await embedded.Units.QueryAsync(
            $"""
            SELECT (SELECT sum(length(bytes)) FROM coordination.stored_body)
              + (SELECT sum(coalesce(length(args), 0) + coalesce(length(result), 0)) FROM coordination.effect_journal) AS bytes
            """,
            row => row.Long("bytes"),
            Token
        );
        TestContext.Current.TestOutputHelper?.WriteLine($"{stored[0]:N0} bytes");
        // The values have 50 MB in all.
        stored[0].ShouldBeLessThan(Rounds * 64 * 1024);
    }

    [Fact]
    public async Task That_has_lost_a_piece_is_passed_over()
    {
        var (reads, built) = (0, 0);
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(async context =>
        {
            if (context.Kept<List<ChatMessage>?>("messages", null) is not { } messages)
            {
                built++;
                messages = Conversation(await context.Read("rounds", null, _ => Task.FromResult(20 + reads++)));
                await context.KeepAsync("messages", messages);
            }

            await context.AskPersonAsync<bool>("go-on", new("Go on?"));
            return $"{messages.Count}";
        });
        await embedded.QuestionAsync(run);

        await embedded.Units.ExecuteAsync(new Statement("DELETE FROM stored_body WHERE hash = (SELECT min(hash) FROM stored_body)"), Token);
        await embedded.AnswerAsync(run, true);

        (await embedded.OutputAsync(run)).ShouldBe("41");
        (reads, built).ShouldBe((1, 2));
    }

    /// <summary>Each round has 10 kB.</summary>
    private static List<ChatMessage> Conversation(int rounds) =>
        [
            new(ChatRole.User, "Fix it."),
            .. Enumerable
                .Range(0, rounds)
                .SelectMany(round =>
                    (ChatMessage[])
                        [
                            new(
                                ChatRole.Assistant,
                                [
                                    new TextReasoningContent("I will read it.") { ProtectedData = "signature" },
                                    new FunctionCallContent($"call-{round}", "read", new Dictionary<string, object?> { ["file"] = round }),
                                ]
                            )
                            {
                                RawRepresentation = new object(),
                            },
                            new(ChatRole.Tool, [new FunctionResultContent($"call-{round}", TextOfFile(round))]),
                        ]
                ),
        ];

    private static string TextOfFile(int number) => new Random(number).GetString("abcdefghijklmnopqrstuvwxyz ", 10_000);

    private sealed record Progress(int Round, List<ChatMessage> Messages)
    {
        [JsonIgnore]
        public string? Plan { get; init; }
    }
}
