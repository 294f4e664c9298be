using System.Collections.Concurrent;
using System.Net;
using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Defaults;

/// <summary>The rules for caught failures, errors and repeated effects in C#, by example.</summary>
public sealed class Ordinary_code
{
    private static readonly AgentContract<Job, string> Shop = new("shop");
    private static readonly EffectTool Rent = new("rent", EffectClass.Keyed);

    private readonly ConcurrentQueue<string> calls = new();

    private delegate Task<string> Code(AgentContext context);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory, InlineData("0.5", RunInfo.Failed), InlineData(TestDefaults.Newest, RunInfo.Completed)]
    public async Task Handles_a_certain_failure_by_catching_it_under_the_new_defaults(string? defaults, string status)
    {
        var run = await RunAsync(context => CardOrWalletAsync(context, new PermanentFailure("Declined.")), defaults);

        (run.Status, run.Missing.Count).ShouldBe((status, 0));
        calls.ShouldBe(["card", "wallet"]);
    }

    [Theory, InlineData("0.6"), InlineData(TestDefaults.Newest)]
    public async Task Gets_the_same_failure_in_every_later_attempt_once_it_has_fallen_back(string defaults)
    {
        // Only older defaults let the agent catch a backoff.
        Exception refusal =
            defaults == "0.6" ? new TransientFailure("Busy.") { RetryAfter = TimeSpan.FromMinutes(1) } : new PermanentFailure("Declined.");

        var run = await RunAsync(
            async context =>
            {
                var paid = await CardOrWalletAsync(context, refusal);
                await context.SleepAsync(TimeSpan.FromHours(1), Token);
                return context.Attempt == 1 ? throw new TransientFailure("Later.") : paid;
            },
            defaults
        );

        run.Status.ShouldBe(RunInfo.Completed);
        calls.ShouldBe(["card", "wallet"]);
    }

    [Fact]
    public async Task Never_sees_an_unknown_outcome()
    {
        var run = await RunAsync(async context =>
        {
            try
            {
                return await context.Effect(
                    "card",
                    EffectClass.Keyed,
                    null,
                    (_, _) => Call("card", calls.Count < 2 ? new IOException() : null)
                );
            }
            catch (EffectFailure)
            {
                return await context.Effect("wallet", EffectClass.Keyed, null, (_, _) => Call("wallet"));
            }
        });

        run.Status.ShouldBe(RunInfo.Completed);
        calls.ShouldBe(["card", "card", "card"]);
    }

    [Fact]
    public async Task Waits_for_a_backoff_that_it_has_swallowed_instead_of_returning_a_degraded_result()
    {
        var busy = new TransientFailure("Busy.") { RetryAfter = TimeSpan.FromMinutes(1) };

        var run = await RunAsync(async context =>
        {
            var rate = context.Read("rate", null, _ => Call("rate", calls.IsEmpty ? busy : null));
            return await Record.ExceptionAsync(() => rate) is null ? await rate : "unknown";
        });

        run.Outputs.Values.Single().GetString().ShouldBe("rate");
    }

    [Fact]
    public async Task Does_not_record_a_credential_that_its_exception_holds()
    {
        var run = await RunAsync(async context =>
        {
            var failure = await Should.ThrowAsync<EffectFailure>(() => context.Read("seats", null, _ => Call("seats", new SoldOut(3))));
            await context.SleepAsync(TimeSpan.FromHours(1), Token);
            return ((SoldOut)failure.InnerException!).AccessToken ?? "omitted";
        });

        run.Outputs.Values.Single().GetString().ShouldBe("omitted");
    }

    [Fact]
    public async Task Finds_the_class_the_text_and_the_data_of_its_exception_also_in_a_replay()
    {
        var run = await RunAsync(async context =>
        {
            var failure = await Should.ThrowAsync<EffectFailure>(() => context.Read("seats", null, _ => Call("seats", new SoldOut(3))));
            await context.SleepAsync(TimeSpan.FromHours(1), Token);
            return $"{failure.InnerException.ShouldBeOfType<SoldOut>().Seats} {failure.InnerException.Message} {failure.Detail}";
        });

        run.Outputs.Values.Single().GetString().ShouldBe("3 Only 3 are left. SoldOut: Only 3 are left.");
        calls.ShouldBe(["seats"]);
    }

    [Theory, InlineData("0.5", RunInfo.Failed), InlineData(TestDefaults.Newest, RunInfo.Completed)]
    public async Task Is_retried_after_an_unknown_error_of_a_read_that_it_does_not_catch(string? defaults, string status) =>
        (
            await RunAsync(context => context.Read("seats", null, _ => Call("seats", calls.IsEmpty ? new SoldOut(0) : null)), defaults)
        ).Status.ShouldBe(status);

    [Fact]
    public async Task Is_not_retried_after_such_an_error_if_it_has_acted_on_it()
    {
        var run = await RunAsync(async context =>
        {
            try
            {
                return await context.Read("seats", null, _ => Call("seats", calls.IsEmpty ? new SoldOut(0) : null));
            }
            catch (EffectFailure)
            {
                await context.Effect("apology", EffectClass.Keyed, null, (_, _) => Call("apology"));
                throw;
            }
        });

        run.Status.ShouldBe(RunInfo.Failed);
        calls.ShouldBe(["seats", "apology"]);
    }

    [Fact]
    public async Task Can_make_a_call_that_has_certainly_failed_again_under_its_key()
    {
        var run = await RunAsync(async context =>
        {
            Task<string> PayAsync() =>
                context.Effect(Rent, null, (key, _) => Call(key, calls.Count < 2 ? new PermanentFailure("No.") : null));
            while (await Record.ExceptionAsync(PayAsync) is EffectFailure)
                await context.SleepAsync(TimeSpan.FromHours(1), Token);
            await context.SleepAsync(TimeSpan.FromHours(1), Token);
            return "paid";
        });

        (run.Status, calls.Count, calls.Distinct().Count()).ShouldBe((RunInfo.Completed, 3, 1));
    }

    [Theory]
    [InlineData("0.5", "nothing", RunInfo.Completed, 1)]
    [InlineData(TestDefaults.Newest, "nothing", RunInfo.Failed, 1)]
    [InlineData(TestDefaults.Newest, "other arguments", RunInfo.Failed, 1)]
    [InlineData(TestDefaults.Newest, "a key", RunInfo.Completed, 3)]
    [InlineData(TestDefaults.Newest, "once", RunInfo.Completed, 1)]
    public async Task That_pays_in_a_loop_must_say_what_it_means(string? defaults, string says, string status, int payments)
    {
        var run = await RunAsync(
            async context =>
            {
                foreach (var month in (string[])["may", "june", "july"])
                {
                    var tool = Rent with { Key = says == "a key" ? month : null, Once = says == "once" };
                    await Record.ExceptionAsync(() =>
                        context.Effect(tool, new { month = says == "other arguments" ? month : "" }, (key, _) => Call(key))
                    );
                    await context.SleepAsync(TimeSpan.FromHours(1), Token);
                }

                return "paid";
            },
            defaults
        );

        (run.Status, calls.Distinct().Count()).ShouldBe((status, payments));
        (run.Detail ?? "Key = month, Once = true").ShouldMatch("Key = month.*Once = true");
    }

    [Theory]
    [InlineData("0.5", "POST", true), InlineData("0.5", "GET", false), InlineData("0.5", null, false)]
    [
        InlineData(TestDefaults.Newest, "POST", true),
        InlineData(TestDefaults.Newest, "GET", true),
        InlineData(TestDefaults.Newest, null, false)
    ]
    public async Task Is_in_doubt_after_a_refusal_that_follows_another_request(string? defaults, string? earlier, bool isInDoubt)
    {
        using var client = new HttpClient(new EffectHttpHandler(new Service())) { BaseAddress = new Uri("http://service.invalid") };
        var context = new TestAgentContext { Defaults = defaults ?? "0.5" };

        var end = await Record.ExceptionAsync(() =>
            context.Effect(
                "sms",
                EffectClass.Irreversible,
                null,
                async (_, token) =>
                {
                    if (earlier is not null)
                    {
                        using var request = new HttpRequestMessage(HttpMethod.Parse(earlier), "/sms");
                        (await client.SendAsync(request, token)).Dispose();
                    }

                    using var logged = await client.PostAsync(new Uri("/log", UriKind.Relative), null, token);
                    logged.EnsureSuccessStatusCode();
                }
            )
        );

        end.ShouldBeOfType(isInDoubt ? typeof(InputRequiredException) : typeof(EffectFailure));
    }

    private static async Task<RunInfo> RunAsync(Code code, string? defaults = TestDefaults.Newest)
    {
        await using var test = await CoordinationTestHost.StartAsync(
            c => c.Services.AddSingleton(code).AddAgent<Shopkeeper>(Shop),
            new() { Defaults = defaults },
            Token
        );
        return await test.RunToEndAsync((await test.Runs.SubmitAsync(Shop, new("A-1"))).RunId);
    }

    /// <summary>The card works from its second call on.</summary>
    private async Task<string> CardOrWalletAsync(AgentContext context, Exception refusal)
    {
        try
        {
            return await context.Effect("card", EffectClass.Keyed, null, (_, _) => Call("card", calls.IsEmpty ? refusal : null));
        }
        catch (EffectFailure)
        {
            return await context.Effect("wallet", EffectClass.Keyed, null, (_, _) => Call("wallet"));
        }
    }

    private Task<string> Call(string name, Exception? error = null)
    {
        calls.Enqueue(name);
        return error is null ? Task.FromResult(name) : Task.FromException<string>(error);
    }

    private sealed record Job(string Order);

    private sealed class SoldOut(int seats) : Exception($"Only {seats} are left.")
    {
        public int Seats { get; } = seats;

        public string? AccessToken { get; } = "secret";
    }

    private sealed class Shopkeeper(Code code) : IAgent<Job, string>
    {
        public Task<string> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken) => code(context);
    }

    private sealed class Service : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(
                new HttpResponseMessage(request.RequestUri!.AbsolutePath == "/log" ? HttpStatusCode.NotFound : HttpStatusCode.OK)
            );
    }
}
