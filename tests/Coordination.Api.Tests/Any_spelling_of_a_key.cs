namespace Coordination.Api.Tests;

[Trait("req", "IDM-02")]
public sealed class Any_spelling_of_a_key(ChatApplication desk)
{
    private static readonly object Hello = new { input = new { prompt = "hello" } };

    private readonly ApiClient client = desk.As($"{Guid.NewGuid():N}");

    public static TheoryData<string> Routes => ["run", "turn", "message"];

    [Theory, MemberData(nameof(Routes))]
    public async Task Creates_one_thing_if_both_arrive_at_once(string route)
    {
        var send = await SenderAsync(route);
        var ids = await Task.WhenAll(Keys(seed: 1, count: 8).Select(key => Task.WhenAll(send(key.First), send(key.Second))));

        ids.ShouldAllBe(pair => pair[0] == pair[1]);
        ids.Select(pair => pair[0]).ShouldBeUnique();
    }

    [Theory, MemberData(nameof(Routes))]
    public async Task Finds_what_an_earlier_release_has_stored_under_the_other(string route)
    {
        var (send, keys) = (await SenderAsync(route), Keys(seed: 2, count: 8));
        var first = await Task.WhenAll(keys.Select(key => send(key.First)));
        await ForgetSpellingsAsync();

        (await Task.WhenAll(keys.Select(key => send(key.Second)))).ShouldBe(first);
    }

    [Theory, InlineData("turn"), InlineData("message")]
    public async Task Is_stored_as_it_was_sent(string route)
    {
        var send = await SenderAsync(route);

        (await send("\"a\""), await send("b"), await send("\"\\\"a\\\"\"")).ShouldBe(("\"a\"", "b", "\"\\\"a\\\"\""));
    }

    [Fact]
    public async Task Needs_no_record_if_the_server_has_made_the_key()
    {
        var (send, key) = (await SenderAsync("run"), ToolRequest.NewKey());

        (await Task.WhenAll(send(key), send($"\"{key}\""))).Distinct().ShouldHaveSingleItem();
        (await new KeySpellings(keys: null!).ChooseAsync(null!, "runs", key, _ => throw new("No lookup is needed."), default)).ShouldBe(
            key
        );
    }

    [Fact]
    public async Task Repeats_an_answer_and_conflicts_with_another() =>
        await Task.WhenAll(
            Keys(seed: 3, count: 4)
                .Select(async key =>
                {
                    var run = await client.PostAsync("agents/clerk/runs?wait=20", new { input = new { @do = "ask" } });
                    var answer = new
                    {
                        stepId = run["questions/0/stepId"],
                        questionId = "confirm",
                        answer = true,
                    };
                    var path = $"runs/{run["id"]}/answers";
                    (await client.PostAsync(path, answer, Header(key.First))).ShouldHave(202);

                    (await client.PostAsync(path, answer, Header(key.Second))).ShouldHave(202);
                    (await client.PostAsync(path, answer with { answer = false }, Header(key.Second))).ShouldBeRefused(409, "KEY_CONFLICT");
                })
        );

    [Fact]
    public async Task Neither_repeats_a_deletion_nor_revives_a_deleted_turn()
    {
        const string Conversation = "agents/plain/conversations/deleted";
        var first = await client.PostAsync($"{Conversation}/turns?wait=20", Hello, Header("m"));
        (await client.SendAsync("DELETE", Conversation, null, Header("\"d\""))).ShouldHave(204);
        await client.PostAsync($"{Conversation}/turns?wait=20", Hello, Header("later"));
        await ForgetSpellingsAsync();

        (await client.SendAsync("DELETE", Conversation, null, Header("d"))).ShouldHave(204);
        (await client.PostAsync($"{Conversation}/turns", Hello, Header("\"m\"")))["run/id"].ShouldBe(first["run/id"].ShouldNotBeNull());

        ((await client.GetAsync($"{Conversation}/turns")) is var turns ? (turns["turns/0/id"], turns["turns/1/id"]) : default).ShouldBe(
            ("later", null)
        );
    }

    private static (string, string) Header(string key) => ("Idempotency-Key", key);

    /// <summary>Returns both spellings of each key, in either order. Some need escapes, and some are too long for an id once they are quoted.</summary>
    private static List<(string First, string Second)> Keys(int seed, int count)
    {
        var random = new Random(seed);
        int[] lengths = [3, 12, 99, 200];
        return
        [
            .. from index in Enumerable.Range(0, count)
            let bare = $"{index}{random.GetString(index % 3 == 0 ? "ab-" : "ab\"\\ ,;=", lengths[index / 2 % 4] - 2)}z"
            let quoted = $"\"{bare.Replace("\\", "\\\\").Replace("\"", "\\\"")}\""
            select index % 2 == 0 ? (bare, quoted) : (quoted, bare),
        ];
    }

    /// <summary>Earlier releases did not record which spelling came first.</summary>
    private async Task ForgetSpellingsAsync() => await desk.QueryAsync("DELETE FROM monitor_answer WHERE actor IN ('bare', 'quoted')");

    /// <summary>Returns a function that sends one request with a key, and returns the id of what it has created.</summary>
    private async Task<Func<string, Task<string>>> SenderAsync(string route)
    {
        var (path, body) = route switch
        {
            "run" => ("agents/once/runs", Hello),
            "turn" => ("agents/plain/conversations/c/turns", Hello),
            _ => (
                $"runs/{(await client.PostAsync("agents/clerk/runs", new { input = new { @do = "ask" } }))["id"]}/messages",
                new { name = "note" }
            ),
        };
        return async key =>
            (await client.PostAsync(path, body, Header(key))) is var reply && reply["id"] is { } id ? id : throw new(reply.Text);
    }
}
