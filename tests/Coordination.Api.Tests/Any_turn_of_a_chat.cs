using Coordination.Client;

namespace Coordination.Api.Tests;

[Trait("req", "CTR-09")]
public sealed class Any_turn_of_a_chat(ChatApplication desk)
{
    private static readonly string[] Ends = ["completed", "failed", "paid", "cancelled", "queued", "picture", "expired", "rejected"];

    private readonly string subject = $"{Guid.NewGuid():N}";

    [Fact]
    public Task Gives_the_model_the_message_that_the_page_shows_however_it_ends() =>
        Task.WhenAll(
            Ends.Select(
                async (end, seed) =>
                {
                    var (chat, random) = (new Chat(desk.As(subject), $"c{seed}"), new Random(seed));
                    string[] ends = [end, .. random.GetItems(Ends, 2)];
                    foreach (var (index, one) in ends.Index())
                        await chat.EndAsync(one, $"m{index}");
                    var shown = await chat.ShownAsync();

                    shown.Count.ShouldBeGreaterThanOrEqualTo(ends.Length);
                    (await chat.HistoryAsync()).ShouldBe(shown, Case.Sensitive, string.Join(' ', ends));
                }
            )
        );

    [Fact]
    public async Task Can_be_edited_after_it_has_failed_and_a_later_turn_has_seen_it()
    {
        var chat = new Chat(desk.As(subject), "c");
        await chat.EndAsync("failed", "m");
        (await chat.HistoryAsync()).ShouldBe(["m fail"]);
        var message = new
        {
            id = "m",
            role = "user",
            parts = new[] { new { type = "text", text = "edited" } },
        };

        (
            await desk.As(subject)
                .PostAsync(
                    "agents/plain/chat",
                    new
                    {
                        id = "c",
                        messageId = "m",
                        messages = new[] { message },
                    }
                )
        ).ShouldHave(200);

        (await chat.HistoryAsync()).ShouldBe(["edited"]);
    }

    [Fact]
    public async Task Is_dropped_under_earlier_defaults_if_it_fails_before_it_acts()
    {
        await using var earlier = new Earlier();
        await earlier.InitializeAsync();
        var chat = new Chat(earlier.As(subject), "c");

        await chat.EndAsync("failed", "m");

        (await chat.HistoryAsync()).ShouldBeEmpty();
    }

    internal sealed class Earlier : ChatApplication
    {
        protected override string Defaults => "0.6";
    }

    /// <summary>The entries of the assistant share their conversations.</summary>
    private sealed class Chat(ApiClient client, string key)
    {
        public async Task EndAsync(string end, string id)
        {
            var turn = end switch
            {
                "completed" => await SendAsync(id, id),
                "failed" => await SendAsync(id, $"{id} fail"),
                "paid" => await SendAsync(id, $"{id} pay fail"),
                "expired" => await SendAsync(id, id + string.Concat(Enumerable.Repeat(" slow", 50)), "hasty"),
                "rejected" => (await SendAsync(id, id, "endless")).ShouldBeRefused(422, "REJECTED"),
                _ => await SendAsync(id, $"{id} ?confirm"),
            };
            if (end is "queued" or "picture")
            {
                object[] files =
                    end == "queued" ? [] : [new { mediaType = "image/png", url = $"data:image/png;base64,{new string('A', 40_000)}" }];
                var body = new { id = $"{id}q", input = new { prompt = $"{id}q", files } };
                await CancelAsync(await client.PostAsync($"agents/rich/conversations/{key}/turns", body));
            }
            if (end is "cancelled" or "queued" or "picture")
                await CancelAsync(turn);
        }

        public async Task<List<string>> ShownAsync() =>
            [
                .. from message in (await client.GetAsync($"agents/plain/chat/{key}/messages")).Json.At("messages").AsItems()
                where message.At("role").AsString() == "user"
                select message.At("parts")[0].At("text").GetString()!,
            ];

        public async Task<string[]> HistoryAsync() =>
            (await SendAsync($"{Guid.NewGuid()}", "history")).ShouldHave(200)["reply/text"]!
                .Split('[', 2)[1][..^1]
                .Split(',', StringSplitOptions.RemoveEmptyEntries);

        private Task<ApiReply> SendAsync(string id, string prompt, string entry = "plain") =>
            client.PostAsync($"agents/{entry}/conversations/{key}/turns?wait=20", new { id, input = new { prompt } });

        private async Task CancelAsync(ApiReply turn)
        {
            var run = $"runs/{turn.ShouldHave(202)["run/id"]}";
            (await client.PostAsync($"{run}/cancel")).ShouldHave(202);
            await client.EventsAsync($"{run}/events", _ => false);
        }
    }
}
