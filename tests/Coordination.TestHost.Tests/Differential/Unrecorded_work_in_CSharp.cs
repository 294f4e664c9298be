using System.Collections.Concurrent;
using System.Transactions;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.TestHost.Tests.Differential;

public sealed class Unrecorded_work_in_CSharp : IAsyncLifetime
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly ConcurrentQueue<string> requests = new();
    private readonly HttpClient http = new();
    private readonly World world = new() { Kill = () => Task.CompletedTask };
    private WebApplication server = null!;

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        server = builder.Build();
        server.Map("busy", () => Results.StatusCode(StatusCodes.Status429TooManyRequests));
        server.Map("{**path}", (HttpRequest request) => requests.Enqueue($"{request.Method} {request.Path}"));
        await server.StartAsync();
        http.BaseAddress = new Uri(server.Urls.Single());
    }

    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        world.Dispose();
        await server.DisposeAsync();
    }

    [Theory, InlineData("a sleep"), InlineData("an effect"), InlineData("a message"), InlineData("a backoff")]
    public async Task Stops_the_step_before_it_acts_or_waits(string next)
    {
        var run = await ScriptedRun.OfAsync(
            async (_, context, token) =>
            {
                await SendAsync(HttpMethod.Post, "/hooks/secret");
                await Record.ExceptionAsync(() =>
                    next switch
                    {
                        "a sleep" => context.SleepAsync(Hour, token),
                        "an effect" => context.Effect("pay", EffectClass.Keyed, null, (_, _) => SendAsync(HttpMethod.Post, "/pay")),
                        "a message" => context.ReceiveAsync<string>("reply", Hour, token),
                        _ => context.Read("rate", null, _ => world.ReadAsync("rate", Fault.RateLimited)),
                    }
                );
                return "done";
            }
        );

        run.Status.ShouldBe(RunInfo.Failed);
        run.Result.ShouldNotBeNull()
            .ShouldMatch(@"sends POST to 127\.0\.0\.1:\d+ outside the journal.*context\.Effect.*context\.Unrecorded");
        requests.ShouldBe(["POST /hooks/secret"]);
    }

    [Fact]
    public async Task Only_marks_the_run_under_older_defaults()
    {
        var run = await RunAsync(_ => SendAsync(HttpMethod.Post, "/mail"), "0.6");

        (run.Status, requests.Count).ShouldBe((RunInfo.Completed, 2));
        run.Warnings.ShouldHaveSingleItem().ShouldContain("outside the journal");
    }

    [Fact]
    public async Task Is_allowed_if_it_only_reads_is_telemetry_or_is_declared()
    {
        var run = await RunAsync(async context =>
        {
            await SendAsync(HttpMethod.Get, "/prices");
            await SendAsync(HttpMethod.Post, "/v1/traces");
            using (context.Unrecorded())
                await SendAsync(HttpMethod.Post, "/token");
        });

        (run.Status, run.Warnings.Count).ShouldBe((RunInfo.Completed, 0));
    }

    [Fact]
    public async Task Is_not_done_by_a_catch_block_that_only_a_suspension_has_reached()
    {
        var run = await RunAsync(async context =>
        {
            await using var db = world.Open();
            try
            {
                await context.Effect("deposit", EffectClass.Keyed, null, (key, _) => world.ActAsync("deposit", key, Fault.RateLimited));
            }
            catch
            {
                await Record.ExceptionAsync(() => SendAsync(HttpMethod.Post, "/refund"));
                await db.Accounts.ExecuteUpdateAsync(account => account.SetProperty(one => one.Balance, 0));
                throw;
            }
        });

        (run.Status, requests.Count).ShouldBe((RunInfo.Completed, 0));
        world.Done().ShouldBe(["deposit"]);
    }

    [Fact]
    public async Task Includes_a_transaction_scope_around_an_effect()
    {
        var run = await RunAsync(async context =>
        {
            using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
            await context.Effect("pay", EffectClass.Keyed, null, (_, _) => SendAsync(HttpMethod.Post, "/pay"));
        });

        run.Result.ShouldNotBeNull().ShouldContain("inside a TransactionScope");
        requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task Does_not_include_the_entities_of_a_pooled_context_that_a_function_has_returned()
    {
        await using var model = world.Open();
        var pool = new PooledDbContextFactory<BankDb>(
            new DbContextOptionsBuilder<BankDb>().UseSqlite(model.Database.GetConnectionString()).Options
        );

        var run = await RunAsync(async context =>
        {
            await context.Read(
                "account",
                null,
                async token =>
                {
                    await using var db = await pool.CreateDbContextAsync(token);
                    return await db.Accounts.SingleAsync(token);
                }
            );
        });

        (run.Status, run.Warnings.Count).ShouldBe((RunInfo.Completed, 0));
    }

    [Theory, InlineData("0.5"), InlineData(TestDefaults.Newest)]
    public async Task Is_left_behind_by_the_retry_of_a_function_that_has_changed_an_entity(string defaults)
    {
        var run = await RunAsync(
            async context =>
            {
                await using var db = world.Open();
                await DebitAsync(context, db);
            },
            defaults
        );

        (run.Status, run.Warnings.Count, world.Done().Length).ShouldBe((RunInfo.Completed, 0, 30));
    }

    [Theory, InlineData("a refusal"), InlineData("a question")]
    public async Task Is_not_repeated_by_an_irreversible_function_that_has_saved_before(string next)
    {
        await using var db = world.Open();
        var context = new TestAgentContext();

        await Record.ExceptionAsync(PayAsync);
        context = await context.NextAttemptAsync("approve", true);
        var doubt = await Should.ThrowAsync<InputRequiredException>(PayAsync);

        doubt.Question.ShouldContain("Did pay@1 happen?");
        world.Done().ShouldBe(["payout"]);

        Task PayAsync() =>
            context.Effect(
                "pay",
                EffectClass.Irreversible,
                null,
                async (_, token) =>
                {
                    db.Add(new Payout());
                    await db.SaveChangesAsync(token);
                    await (
                        next == "a refusal"
                            ? SendAsync(HttpMethod.Post, "/busy")
                            : context.AskPersonAsync("approve", new PersonQuestion<bool>("Pay?"), token)
                    );
                }
            );
    }

    [Fact]
    public async Task Includes_a_request_that_the_retry_of_a_transaction_would_repeat()
    {
        var run = await RunAsync(context =>
            context.Transaction<BankDb>(
                "book",
                null,
                async (_, _) =>
                {
                    await SendAsync(HttpMethod.Post, "/mail");
                    world.Interrupt("book", Fault.Busy);
                }
            )
        );

        run.Result.ShouldNotBeNull().ShouldContain("A Transaction sends POST");
        requests.ShouldBe(["POST /mail"]);
    }

    [Fact]
    public async Task Includes_the_key_that_a_transaction_generates_for_an_entity_of_the_agent()
    {
        var run = await RunAsync(context =>
        {
            var payout = new Payout();
            return context.Transaction<BankDb>("book", null, async (db, token) => await db.AddAsync(payout, token));
        });

        run.Result.ShouldNotBeNull().ShouldContain("adds a Payout of the agent, whose generated key");
    }

    [Fact]
    public async Task Does_not_include_a_transaction_that_fails_whose_exception_reaches_the_agent()
    {
        Exception? cause = null;

        var run = await RunAsync(async context =>
            cause = (
                await Should.ThrowAsync<EffectFailure>(
                    context.Transaction<BankDb>("book", null, async (db, token) => await db.AddAsync(new Account { Id = 1 }, token))
                )
            ).InnerException
        );

        run.Status.ShouldBe(RunInfo.Completed);
        cause.ShouldBeOfType<DbUpdateException>();
    }

    [Fact]
    public async Task Leaves_no_stale_entity_for_a_later_read()
    {
        await using var db = world.Open();
        await using var other = world.Open();
        var context = new TestAgentContext();
        Task<int> BalanceAsync() => context.Read("balance", null, async token => (await db.Accounts.SingleAsync(token)).Balance);

        var before = await BalanceAsync();
        await context.Effect(
            "empty",
            EffectClass.Idempotent,
            null,
            (_, token) => other.Accounts.ExecuteUpdateAsync(account => account.SetProperty(one => one.Balance, 0), token)
        );

        (before, await BalanceAsync()).ShouldBe((1_000, 0));
    }

    [Fact]
    public async Task Stops_such_a_retry_in_a_test_context_which_has_no_new_services()
    {
        await using var db = world.Open();

        var failure = await Should.ThrowAsync<PermanentFailure>(DebitAsync(new TestAgentContext(), db));

        failure.Message.ShouldMatch("unsaved change of Account in BankDb.*context.Transaction");
        world.Done().ShouldBeEmpty();
    }

    private Task<ScriptedRun> RunAsync(Func<AgentContext, Task> beforeSleep, string defaults = TestDefaults.Newest) =>
        ScriptedRun.OfAsync(
            async (_, context, token) =>
            {
                await beforeSleep(context);
                await context.SleepAsync(Hour, token);
                return "done";
            },
            defaults,
            coordination => coordination.Services.AddScoped(_ => world.Open())
        );

    private Task DebitAsync(AgentContext context, BankDb db) =>
        context.Effect(
            "debit",
            EffectClass.Irreversible,
            null,
            async (_, token) =>
            {
                (await db.Accounts.SingleAsync(token)).Balance -= 30;
                world.Interrupt("debit", Fault.Busy);
                await db.SaveChangesAsync(token);
            }
        );

    private async Task SendAsync(HttpMethod method, string path)
    {
        using var request = new HttpRequestMessage(method, path);
        using var response = await http.SendAsync(request);
        response.EnsureSuccessStatusCode();
    }
}
