using A2A;
using static Coordination.Api.Tests.A2ACaller;

namespace Coordination.Api.Tests;

[Trait("req", "CTR-08")]
public sealed class Any_A2A_answer(ChatApplication desk)
{
    private const string TwoQuestions = "?confirm ?confirm-2";

    private readonly string subject = $"{Guid.NewGuid():N}";

    /// <summary>The entry <c>plain</c> streams text, and <c>once</c> holds no conversations.</summary>
    public static TheoryData<string> Entries => ["plain", "once"];

    [Theory, MemberData(nameof(Entries))]
    public async Task Can_be_repeated_at_once_at_the_next_question_and_after_the_end(string entry)
    {
        using var caller = new A2ACaller(desk, entry, subject);
        await Task.WhenAll(Enumerable.Range(0, 8).Select(RepeatAsync));

        async Task RepeatAsync(int seed)
        {
            var random = new Random(seed);
            var task = await caller.SendAsync(Data(new { prompt = TwoQuestions }));
            var yes = Of(task, true, kind: seed % 4);
            await Task.WhenAll(SendAsync(yes), SendAsync(yes));
            task = await caller.SendAsync(yes);
            QuestionOf(task).GetProperty("name").GetString().ShouldBe("confirm-2");

            var no = Of(task, false, random.Next(4));
            await caller.SendAsync(no);

            foreach (var repeat in new[] { no, yes })
                (await SendAsync(repeat)).Artifacts![0].Parts.Select(part => $"{part.Text}{part.Data}").Single().ShouldContain("yes no");

            async Task<AgentTask> SendAsync(SendMessageRequest request) =>
                seed < 4 ? await caller.SendAsync(request) : (await caller.StreamAsync(request)).Task;
        }
    }

    [Fact]
    public async Task With_a_file_or_a_used_id_is_refused_each_time_and_answers_nothing()
    {
        using var caller = new A2ACaller(desk, "plain", subject);
        var task = await caller.SendAsync(Say(TwoQuestions));
        var (file, yes) = (Answer(task, false), Answer(task, true));
        file.Message.Parts.Add(new Part { Raw = [1], MediaType = "image/png" });
        await RefusedAsync(A2AErrorCode.ContentTypeNotSupported, caller.SendAsync(file));
        await RefusedAsync(A2AErrorCode.ContentTypeNotSupported, caller.SendAsync(file));
        task = await caller.SendAsync(yes);
        var reused = Answer(task, true);
        reused.Message.MessageId = yes.Message.MessageId;

        await RefusedAsync(A2AErrorCode.InvalidParams, caller.SendAsync(reused));

        ReplyOf(await caller.SendAsync(Answer(task, false))).ShouldBe("yes no");
    }

    [Theory, MemberData(nameof(Entries))]
    public async Task Or_a_cancellation_lets_a_subscriber_see_each_question_and_the_end(string entry)
    {
        using var caller = new A2ACaller(desk, entry, subject);
        await Task.WhenAll(Enumerable.Range(0, 6).Select(FollowAsync));

        async Task FollowAsync(int seed)
        {
            var (random, cancels) = (new Random(seed), seed % 3 == 2);
            var words = Enumerable.Range(1, random.Next(1, 4)).Select(n => $"{(random.Next(2) == 0 ? "" : ">")}?confirm-{n}").ToList();
            var task = await caller.SendAsync(Data(new { prompt = $"a {string.Join(' ', words)} b" }));
            var (text, answered) = ("", new List<string>());
            using var late = new CancellationTokenSource(ApiApplication.Deadline);

            await foreach (var update in caller.Client.SubscribeToTaskAsync(new() { Id = task.Id }, late.Token))
            {
                if (update.ArtifactUpdate is { } chunk)
                    text =
                        (chunk.Append ? text : "") + $"{chunk.Artifact.Parts[0].Text}{chunk.Artifact.Parts[0].Data?.GetProperty("text")}";
                task.Status = update.StatusUpdate?.Status ?? task.Status;
                if (update.StatusUpdate?.Status.State != TaskState.InputRequired)
                    continue;
                answered.Add($"{QuestionOf(task).GetProperty("name")}");
                await (cancels && answered.Count == words.Count ? caller.CancelAsync(task.Id) : caller.SendAsync(Answer(task, true)));
            }

            answered.ShouldBe(words.Select(word => word.TrimStart('>', '?')));
            task.Status.State.ShouldBe(cancels ? TaskState.Canceled : TaskState.Completed);
            if (!cancels)
                text.ShouldBe($"a {string.Join(' ', words.Select(word => word[0] == '>' ? "done" : "yes"))} b");
        }
    }

    [Fact]
    public async Task Under_earlier_defaults_may_reuse_its_id_and_is_not_awaited_by_a_subscriber()
    {
        await using var earlier = new Any_turn_of_a_chat.Earlier();
        await earlier.InitializeAsync();
        using var caller = new A2ACaller(earlier, "plain", subject);
        var task = await caller.SendAsync(Say(TwoQuestions));
        (await caller.SubscribeAsync(task.Id)).Task.Status.State.ShouldBe(TaskState.InputRequired);
        var yes = Answer(task, true);
        var no = Answer(await caller.SendAsync(yes), false);
        no.Message.MessageId = yes.Message.MessageId;

        ReplyOf(await caller.SendAsync(no)).ShouldBe("yes no");
        ReplyOf(await caller.SendAsync(no)).ShouldBe("yes no");
    }

    /// <summary>Returns an answer as a text, as several texts, as data, or as both.</summary>
    private static SendMessageRequest Of(AgentTask task, bool value, int kind)
    {
        var (request, text) = (Answer(task, value), Part.FromText(value ? "yes" : "no"));
        request.Message.Parts = kind switch
        {
            0 => [text],
            1 => [text, Part.FromText(" ")],
            2 => request.Message.Parts,
            _ => [text, .. request.Message.Parts],
        };
        return request;
    }
}
