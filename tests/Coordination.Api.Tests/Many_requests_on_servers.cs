using System.Collections.Concurrent;
using System.Diagnostics;
using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Api.Tests;

/// <summary>Counts round trips to PostgreSQL, of which every transaction has at least one.</summary>
[Trait("needs", "servers"), Trait("run", "alone")]
public sealed class Many_requests_on_servers(Many_requests_on_servers.Servers site) : IClassFixture<Many_requests_on_servers.Servers>
{
    private const int Callers = 64;
    private const int Effects = 5;

    [Fact]
    public async Task Need_at_most_14_transactions_for_a_run_of_five_inserts()
    {
        const int Rounds = 4;
        await RepeatAsync();

        using var log = new RoundTrips(site);
        await RepeatAsync();

        (Effects + (double)log.Texts.Count / (Callers * Rounds)).ShouldBeInRange(Effects + 0.1, 14);

        Task RepeatAsync() =>
            EachAsync(
                Callers,
                async _ =>
                {
                    for (var round = 0; round < Rounds; round++)
                        (await site.As("busy").PostAsync("agents/inserts/runs?wait=25", "{}"))["status"].ShouldBe("completed");
                    return true;
                }
            );
    }

    [Fact]
    public async Task Make_no_statement_of_their_own_while_they_wait_or_stream()
    {
        const int Each = 20;
        var streams = await EachAsync(
            Each,
            async number =>
            {
                var chat =
                    """{ "id": "a", "messages": [{ "id": "1", "role": "user", "parts": [{ "type": "text", "text": "?staff" }] }] }""";
                return (await site.As($"page-{number}").OpenAsync("POST", "agents/rich/chat", chat)).EnsureSuccessStatusCode();
            }
        );
        var waiting = EachAsync(
            Each,
            number => site.As($"waiting-{number}").PostAsync("agents/once/runs?wait=25", new { input = new { prompt = "?staff" } })
        );
        await Eventually.Until(
            async () => (await site.Runs.GetQuestionsAsync()).Count == 2 * Each,
            ApiApplication.Deadline,
            "the questions"
        );

        await Eventually.Until(HasOnlySharedPollsAsync, ApiApplication.Deadline, "40 polls without a read for one request");

        waiting.IsCompleted.ShouldBeFalse();
        foreach (var open in await site.Runs.GetQuestionsAsync())
            await site.Runs.AnswerAsync(open.RunId, open.StepId, open.QuestionId, true, "staff");
        (await waiting).ShouldAllBe(reply => reply["output/text"] == "yes");
        foreach (var stream in streams)
            (await stream.Content.ReadAsStringAsync().WaitAsync(ApiApplication.Deadline)).ShouldContain("\"delta\":\"yes\"");

        async Task<bool> HasOnlySharedPollsAsync()
        {
            using var log = new RoundTrips(site);
            await Eventually.Until(() => log.Texts.Count(IsPoll) >= 40, ApiApplication.Deadline, "the polls");
            // The statements of the background services do not depend on the number of requests.
            return log.Texts.Where(text => !IsPoll(text) && !text.Contains("feed")).CountBy(text => text).All(same => same.Value < Each);
        }

        static bool IsPoll(string text) => text.Contains("journal_head");
    }

    [Fact]
    public async Task That_arrive_together_are_admitted_exactly_and_fail_alone()
    {
        await site.App.Services.GetRequiredService<AdmissionClient>().SetAsync(AdmissionScope.Caller, "http:limited-*", "ana", runs: 3);
        var startAt = TimeProvider.System.GetUtcNow().AddMinutes(30);

        var replies = await EachAsync(
            60,
            number =>
                number % 3 < 2
                    ? site.As($"limited-{number % 3}").PostAsync("agents/inserts/runs?wait=0", new { startAt })
                    : site.As("twins")
                        .PostAsync(
                            "agents/once/runs?wait=25",
                            new { input = new { prompt = $"{number}" } },
                            ("Idempotency-Key", $"{number / 6}")
                        )
        );

        replies
            .Select((reply, number) => $"{number % 3}: {reply.Status}")
            .CountBy(outcome => outcome)
            .Select(one => $"{one.Key} x {one.Value}")
            .ShouldBe(["0: 202 x 3", "0: 429 x 17", "1: 202 x 3", "1: 429 x 17", "2: 200 x 10", "2: 409 x 10"], ignoreOrder: true);
    }

    private static Task<T[]> EachAsync<T>(int count, Func<int, Task<T>> call) => Task.WhenAll(Enumerable.Range(0, count).Select(call));

    public sealed record Nothing;

    public sealed class Servers : A_chat_on_servers.Servers
    {
        private static readonly AgentContract<Nothing, Nothing> Contract = new("inserts");

        protected override void Configure(WebApplicationBuilder builder)
        {
            builder.Services.AddAgent<Inserts>(Contract);
            base.Configure(builder);
        }

        protected override void ServeMore(CoordinationApiOptions api) => api.Serve(Contract);
    }

    private sealed class Inserts : IAgent<Nothing, Nothing>
    {
        private static readonly EffectTool Insert = new("insert", EffectClass.Keyed) { Scope = ["row"] };

        public async Task<Nothing> ExecuteAsync(Nothing input, AgentContext context, CancellationToken cancellationToken)
        {
            for (var row = 0; row < Effects; row++)
                await context.Effect(Insert, new { row }, (_, _) => Task.CompletedTask);
            return input;
        }
    }

    private sealed class RoundTrips : IDisposable
    {
        private readonly ActivityListener listener;

        public RoundTrips(Servers site)
        {
            var database = new NpgsqlConnectionStringBuilder(site.ConnectionString).Database;
            listener = new()
            {
                ShouldListenTo = source => source.Name == "Npgsql",
                Sample = (ref _) => ActivitySamplingResult.AllData,
                ActivityStopped = span =>
                {
                    if (Equals(span.GetTagItem("db.namespace"), database) && span.GetTagItem("db.query.text") is string text)
                        Texts.Enqueue(text);
                },
            };
            ActivitySource.AddActivityListener(listener);
        }

        public ConcurrentQueue<string> Texts { get; } = new();

        public void Dispose() => listener.Dispose();
    }
}
