using System.IO.Pipelines;
using System.Net;
using System.Text;
using Coordination.Testing;

namespace Coordination.Workers.Tests.Http;

/// <summary>Two requests never share a key, and all tries of one request have the same key.</summary>
public sealed class The_requests_of_an_effect : IDisposable
{
    private readonly HttpClient http = new(new EffectHttpHandler(new SocketsHttpHandler()));

    public void Dispose() => http.Dispose();

    [Theory]
    [InlineData(EffectClass.Keyed, "Bob"), InlineData(EffectClass.Irreversible, "Bob"), InlineData(EffectClass.Idempotent, "Bob")]
    [InlineData(EffectClass.Keyed, "Ada"), InlineData(EffectClass.Irreversible, "Ada")]
    public async Task Have_different_keys_at_one_address(EffectClass effectClass, string second)
    {
        using var provider = new Provider();
        var trial = new Trial(effectClass);

        (await trial.RunAsync(_ => PayAsync(provider, "Ada", second))).ShouldBe(Trial.Done);

        provider.Acts.ShouldBe(["Ada", second]);
        provider.Keys.ShouldBe([trial.Key, $"{trial.Key}-2"]);
    }

    [Fact]
    public async Task Have_different_keys_in_a_read_too()
    {
        using var provider = new Provider();

        await new TestAgentContext().Read(
            "search",
            null,
            async _ => await Record.ExceptionAsync(() => PayAsync(provider, "Ada", "Bob")) is null
        );

        provider.Acts.ShouldBe(["Ada", "Bob"]);
    }

    [Fact]
    public async Task Keep_the_key_of_their_address_under_older_defaults_and_mark_the_run()
    {
        using var provider = new Provider { IgnoresKeys = true };
        var trial = new Trial(EffectClass.Keyed, "0.6");

        await trial.RunAsync(_ => PayAsync(provider, "Ada", "Bob"));

        provider.Keys.ShouldBe([trial.Key, trial.Key]);
        trial.Marks.ShouldHaveSingleItem().ShouldContain("with the key of the first");
    }

    [Theory, InlineData(false, 1), InlineData(true, 0)]
    public async Task Are_committed_before_they_are_sent_unless_a_transaction_may_lock_the_store(bool isTransaction, int committed)
    {
        using var provider = new Provider(Fate.Hangs);
        var trial = new Trial(EffectClass.Keyed);

        var running = trial.RunAsync(_ =>
        {
            EffectScope.Current!.RollsBack = isTransaction;
            return PayAsync(provider, "Ada");
        });
        await provider.Hanging;

        (await trial.CommittedRequestsAsync()).ShouldBe(committed);
        provider.Release();
        (await running, await trial.CommittedRequestsAsync()).ShouldBe((Trial.Done, 1));
    }

    [Fact]
    public async Task Keep_their_keys_in_another_order()
    {
        using var provider = new Provider(Fate.Succeeds, Fate.LosesAnswer);
        var trial = new Trial(EffectClass.Keyed);

        (await trial.RunAsync(_ => PayAsync(provider, trial.Calls == 1 ? ["Ada", "Bob"] : ["Bob", "Ada", "Cy"]))).ShouldBe(Trial.Done);

        provider.Acts.ShouldBe(["Ada", "Bob", "Cy"]);
    }

    [Fact]
    public async Task Keep_their_keys_if_only_a_header_tells_them_apart()
    {
        using var provider = new Provider(Fate.Succeeds, Fate.LosesAnswer);
        var trial = new Trial(EffectClass.Keyed);

        var end = await trial.RunAsync(async _ =>
        {
            foreach (var account in trial.Calls == 1 ? "ab" : "ba")
                await SendAsync(provider, new StringContent("fee"), ("Account", $"{account}"), ("Request-Id", $"{Guid.NewGuid()}"));
        });

        (end, provider.Acts.Count).ShouldBe((Trial.Done, 2));
    }

    [Theory, InlineData("Bob", 0), InlineData("Ada", 1)]
    public async Task Act_once_each_in_parallel_and_mark_the_run_if_they_look_like_copies(string second, int marks)
    {
        using var provider = new Provider(Fate.Hangs, Fate.LosesAnswer);
        var trial = new Trial(EffectClass.Keyed);

        var end = await trial.RunAsync(async _ =>
        {
            var first = PayAsync(provider, "Ada");
            await provider.Hanging;
            var other = PayAsync(provider, second);
            await Task.WhenAny(other);
            provider.Release();
            await Task.WhenAll(first, other);
        });

        (end, trial.Marks.Count).ShouldBe((Trial.Done, marks));
        provider.Acts.ShouldBe(["Ada", second]);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Are_in_doubt_if_a_body_has_changed_until_a_person_decides(bool catches)
    {
        using var provider = new Provider(Fate.LosesAnswer);
        var trial = new Trial(EffectClass.Keyed);
        Task CallAsync(CancellationToken _) =>
            catches && trial.Calls > 1
                ? Record.ExceptionAsync(() => PayAsync(provider, $"at {trial.Calls}")).AsTask()
                : PayAsync(provider, $"at {trial.Calls}");

        (await trial.RunAsync(CallAsync), provider.Keys.Count).ShouldBe((Trial.InDoubt, 1));
        trial.Question!.ShouldContain("matches none that an earlier call has sent");
        await trial.ResolveAsync("did-not-happen");

        (await trial.RunAsync(_ => Record.ExceptionAsync(() => PayAsync(provider, "later")).AsTask())).ShouldBe(Trial.Done);
        provider.Keys.ShouldBe([trial.Key, trial.Key]);
    }

    [Fact]
    public async Task May_change_after_a_refusal()
    {
        using var provider = new Provider(Fate.Limited);
        var trial = new Trial(EffectClass.Keyed);

        (await trial.RunAsync(_ => PayAsync(provider, $"at {trial.Calls}"))).ShouldBe(Trial.Done);

        provider.Keys.ShouldBe([trial.Key, trial.Key]);
    }

    [Fact]
    public async Task Do_not_act_twice_if_their_function_takes_a_server_error_for_a_refusal()
    {
        using var provider = new Provider(Fate.ActsAndFails);
        var trial = new Trial(EffectClass.Keyed);

        var end = await trial.RunAsync(async _ =>
        {
            if (await Record.ExceptionAsync(() => PayAsync(provider, $"at {trial.Calls}")) is not null)
                throw new TransientFailure("The bank is down.");
        });

        (end, provider.Acts.Count).ShouldBe((Trial.InDoubt, 1));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task May_change_under_a_key_that_their_author_sets(bool isOfEffect)
    {
        using var provider = new Provider(Fate.LosesAnswer) { IgnoresKeys = true };
        var trial = new Trial(EffectClass.Keyed);

        var end = await trial.RunAsync(_ =>
            SendAsync(provider, new StringContent($"at {trial.Calls}"), ("Idempotency-Key", isOfEffect ? trial.Key : "order-7"))
        );

        (end, provider.Keys.Count, provider.Keys.Distinct().Count()).ShouldBe((Trial.Done, 2, 1));
    }

    [Fact]
    public async Task Stop_if_their_author_gives_two_of_them_one_key()
    {
        using var provider = new Provider();
        var trial = new Trial(EffectClass.Keyed);
        http.DefaultRequestHeaders.Add("Idempotency-Key", "order-7");

        (await trial.RunAsync(_ => PayAsync(provider, "Ada", "Bob")), provider.Keys.Count).ShouldBe((Trial.InDoubt, 1));

        trial.Question!.ShouldContain("with the key of the first");
    }

    [Fact]
    public async Task May_include_one_for_an_access_token_in_only_one_call()
    {
        using var provider = new Provider(Fate.LosesAnswer);
        var trial = new Trial(EffectClass.Keyed);

        var end = await trial.RunAsync(async _ =>
        {
            if (trial.Calls == 2)
                await SendAsync(provider, new FormUrlEncodedContent([new("grant_type", "client_credentials")]));
            await PayAsync(provider, "Ada");
        });

        (end, provider.Acts.Count(body => body == "Ada")).ShouldBe((Trial.Done, 1));
    }

    [Theory]
    [InlineData("json", 2, Trial.Done), InlineData("multipart", 2, Trial.Done), InlineData("file", 2, Trial.Done)]
    [InlineData("custom", 2, Trial.Done), InlineData("pipe", 1, Trial.Done), InlineData("pipe", 2, Trial.InDoubt)]
    public async Task Are_matched_with_any_body_that_can_be_told_apart(string kind, int count, string end)
    {
        using var provider = new Provider(count == 1 ? [Fate.LosesAnswer] : [Fate.Succeeds, Fate.LosesAnswer]);
        var trial = new Trial(EffectClass.Keyed);
        string[] names = count == 1 ? ["Ada"] : ["Ada", "Bob"];

        var actual = await trial.RunAsync(async _ =>
        {
            foreach (var name in trial.Calls == 1 ? names : names.Reverse())
                await SendAsync(provider, Content(kind, name));
        });

        (actual, provider.Acts.Count).ShouldBe((end, count));
        provider.Acts.First().ShouldContain("Ada");
    }

    [Theory, InlineData(TestDefaults.Newest, 1, 0), InlineData("0.6", 2, 1)]
    public async Task Get_their_key_in_a_synchronous_call(string defaults, int acts, int marks)
    {
        using var provider = new Provider(Fate.LosesAnswer);
        var trial = new Trial(EffectClass.Keyed, defaults);

        var end = await trial.RunAsync(token =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, provider.Address) { Content = JsonContent.Create("Ada") };
            http.Send(request, token).EnsureSuccessStatusCode().Dispose();
            return Task.CompletedTask;
        });

        (end, provider.Acts.Count, trial.Marks.Count).ShouldBe((Trial.Done, acts, marks));
    }

    [Theory, InlineData(EffectClass.Keyed, Trial.Done, 2), InlineData(EffectClass.Irreversible, Trial.InDoubt, 1)]
    public async Task Are_not_left_out_unnoticed_after_one_with_an_unknown_outcome(EffectClass effectClass, string end, int acts)
    {
        using var provider = new Provider(Fate.ActsAndFails);

        var actual = await new Trial(effectClass).RunAsync(async _ =>
        {
            await Record.ExceptionAsync(() => PayAsync(provider, "Ada"));
            await Record.ExceptionAsync(() => PayAsync(provider, "Bob"));
        });

        (actual, provider.Acts.Count).ShouldBe((end, acts));
    }

    [Fact]
    public async Task May_be_sent_again_with_a_new_access_token()
    {
        using var provider = new Provider(Fate.Unauthorized);
        var trial = new Trial(EffectClass.Irreversible);

        var end = await trial.RunAsync(async _ =>
        {
            await Record.ExceptionAsync(() => PayAsync(provider, "Ada"));
            await PayAsync(provider, "Ada");
        });

        (end, provider.Acts.Count, trial.Marks.Count).ShouldBe((Trial.Done, 1, 0));
    }

    [Fact]
    public async Task Do_not_include_those_of_work_that_outlives_the_function()
    {
        using var provider = new Provider(Fate.ActsAndFails);
        using var plain = new HttpClient();
        var ended = new TaskCompletionSource();
        var background = Task.CompletedTask;
        async Task ExportAsync()
        {
            await ended.Task;
            for (var i = 0; i < 2; i++)
                (await plain.PostAsync(provider.Address, null, CancellationToken.None)).Dispose();
        }

        await new Trial(EffectClass.Irreversible).RunAsync(_ => Task.FromResult(background = ExportAsync()));
        ended.SetResult();
        await background;

        provider.Acts.Count.ShouldBe(2);
    }

    private static HttpContent Content(string kind, string name) =>
        kind switch
        {
            "json" => JsonContent.Create(new { name }),
            "multipart" => new MultipartFormDataContent { { Content("file", name), "file", "a.txt" } },
            "file" => new StreamContent(new MemoryStream(Encoding.UTF8.GetBytes(name))),
            "pipe" => new StreamContent(PipeReader.Create(new MemoryStream(Encoding.UTF8.GetBytes(name))).AsStream()),
            _ => new WrittenOnce(new MemoryStream(Encoding.UTF8.GetBytes(name))),
        };

    private async Task PayAsync(Provider provider, params string[] names)
    {
        foreach (var name in names)
            await SendAsync(provider, new StringContent(name));
    }

    private async Task SendAsync(Provider provider, HttpContent content, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, provider.Address) { Content = content };
        Array.ForEach(headers, header => request.Headers.Add(header.Name, header.Value));
        using var response = await http.SendAsync(request, TestContext.Current.CancellationToken);
        response.EnsureSuccessStatusCode();
    }

    private sealed class WrittenOnce(Stream source) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => source.CopyToAsync(stream);

        protected override bool TryComputeLength(out long length) => (length = source.Length) >= 0;
    }
}
