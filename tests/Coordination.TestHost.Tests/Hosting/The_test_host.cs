using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Consensus;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Hosting;

[Trait("tier", "wide")]
public sealed class The_test_host
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(1);
    private int calls;

    public enum Choice
    {
        Yes,
        No,
    }

    [Fact]
    public async Task Skips_from_sleep_to_sleep_and_leaves_another_host_alone()
    {
        await using var test = await Scripted.StartAsync(WorkAsync);
        await using var other = await Scripted.StartAsync(WorkAsync);
        var (run, untouched) = (await test.SubmitAsync("parent of sleeper"), await other.SubmitAsync("sleeper"));

        await test.AdvanceAsync(3 * Day);

        (await test.Runs.GetAsync(run))!.Status.ShouldBe(RunInfo.Completed);
        test.Emitted<Note>().ShouldBe([new("woke")]);
        test.Now().ShouldBe(TimeProvider.System.GetUtcNow() + 3 * Day, Tolerance);
        other.Now().ShouldBe(TimeProvider.System.GetUtcNow(), Tolerance);
        (await other.Runs.GetAsync(untouched))!.Status.ShouldBe(RunInfo.Running);
        other.Emitted<Note>().ShouldBeEmpty();
    }

    [Fact]
    public async Task Skips_a_backoff_a_lock_a_timeout_and_to_a_schedule()
    {
        await using var test = await Scripted.StartAsync(WorkAsync);
        var retry = new RetryPolicy
        {
            MaxAttempts = 2,
            BaseDelayMs = 3_600_000,
            MaxDelayMs = 3_600_000,
        };
        var flaky = await test.Runs.SubmitAsync(Plan.Named("flaky").Step("one", "scripted", new Job("flaky"), retry: retry).Build());
        (await test.RunToEndAsync(flaky)).Status.ShouldBe(RunInfo.Completed);

        await test.SubmitAsync("napper", plan => plan.Locks("bed"));
        await test.AdvanceAsync(TimeSpan.Zero);
        (await test.RunToEndAsync(await test.SubmitAsync("quick", plan => plan.Locks("bed")))).Value.Text.ShouldBe("quick");
        (await test.RunToEndAsync(await test.SubmitAsync("impatient"))).Value.Text.ShouldBe("nothing");

        var nightly = Plan.Named("nightly").Step("one", "scripted", new Job("emitter")).Build();
        var schedule = new ScheduleOptions { Cron = "30 2 * * *", Zone = "UTC" };
        await test.Services.GetRequiredService<ScheduleClient>().PutAsync("nightly", nightly, schedule);
        await test.AdvanceAsync(2 * Day);
        test.Emitted<Note>().Count.ShouldBe(2);
    }

    [Fact]
    public async Task Names_what_a_run_waits_for_and_lets_the_test_supply_it()
    {
        await using var test = await Scripted.StartAsync(WorkAsync);

        var asking = await test.SubmitAsync("parent of asker");
        (await test.StuckAsync(asking)).ShouldContain("waits for an answer to 'approve'");
        (await Should.ThrowAsync<InvalidOperationException>(test.AnswerAsync(asking, "aprove", true))).Message.ShouldContain("'approve'");
        await test.AnswerAsync(asking, "approve", true);
        (await test.RunToEndAsync(asking)).Value.Text.ShouldBe("True");

        var listening = await test.SubmitAsync("listener");
        (await test.StuckAsync(listening)).ShouldContain("a message 'go'");
        await test.Runs.SendAsync(listening, "go", new Note("now"));
        (await test.RunToEndAsync(listening)).Value.Text.ShouldBe("now");

        var spending = await test.SubmitAsync("spender", plan => plan.Budget(usd: 1, strict: true));
        (await test.StuckAsync(spending)).ShouldContain("a raise of budget");
        await test.Services.GetRequiredService<BudgetClient>().RaiseAsync($"run:{spending}", "ana", usd: 5);
        (await test.RunToEndAsync(spending)).Value.Text.ShouldBe("spent");

        var doubting = await test.SubmitAsync("doubter");
        (await test.StuckAsync(doubting)).ShouldContain("an answer to 'effect:");
        test.Now().ShouldBe(TimeProvider.System.GetUtcNow(), Tolerance);

        await test.AdvanceAsync(8 * Day);
        (await test.RunToEndAsync(doubting.RunId)).Status.ShouldBe(RunInfo.Expired);
    }

    [Fact]
    public async Task Names_what_the_test_has_not_registered()
    {
        await using var test = await Scripted.StartAsync(WorkAsync);

        (await FailureAsync(await test.Runs.SubmitAsync(new AgentContract<Job, Note>("absent"), new Job("quick")))).ShouldContain("absent");
        (await FailureAsync(await test.Runs.SubmitAsync(new AgentContract<Job, Note>("scripted", 2), new Job("quick")))).ShouldContain(
            "scripted.v2"
        );
        (await FailureAsync(await test.SubmitAsync("orphan"))).ShouldContain("absent");
        (await FailureAsync(await test.SubmitAsync("voter"))).ShouldContain("AddConsensus");
        (await test.StuckAsync(Guid.NewGuid())).ShouldContain("has no run");

        async Task<string> FailureAsync(RunHandle<Note> run) => (await Should.ThrowAsync<Exception>(test.RunToEndAsync(run))).Message;
    }

    [Fact]
    public async Task Names_a_missing_voter_and_skips_to_the_end_of_its_ballot_on_request()
    {
        await using var test = await Scripted.StartAsync(
            WorkAsync,
            configure: coordination =>
                coordination.AddConsensus(consensus =>
                {
                    string[] voters = ["ann", "bob", "cy"];
                    foreach (var voter in voters)
                        consensus.Voters.Add(new VoterProfile { Name = voter, Family = voter });
                    consensus.Policies.Add(new BallotPolicy { Name = "board", Voters = [.. voters] });
                })
        );
        var run = await test.SubmitAsync("voter");

        (await test.StuckAsync(run)).ShouldContain("AddVoter");
        await test.AdvanceAsync(2 * Day);
        (await test.RunToEndAsync(run)).Value.Text.ShouldBe("undecided");
    }

    [Fact]
    public async Task Names_a_held_step()
    {
        await using var test = await Scripted.StartAsync(WorkAsync, new() { ReplayEveryStep = false });

        (await test.StuckAsync(await test.SubmitAsync("changer"))).ShouldContain("an answer to 'nondeterminism:");
    }

    [Fact]
    public async Task Fails_at_a_replay_that_differs_before_it_skips()
    {
        await using var test = await Scripted.StartAsync(WorkAsync);

        (await test.StuckAsync(await test.SubmitAsync("changer"))).ShouldContain("replay");
        test.Now().ShouldBe(TimeProvider.System.GetUtcNow(), Tolerance);
    }

    [Fact]
    public async Task Skips_nothing_while_an_agent_executes()
    {
        await using var test = await Scripted.StartAsync(WorkAsync, new() { Timeout = TimeSpan.FromSeconds(1) });
        await test.SubmitAsync("hanger");

        (await Should.ThrowAsync<TimeoutException>(test.AdvanceAsync(Day))).Message.ShouldContain("scripted");
        test.Now().ShouldBe(TimeProvider.System.GetUtcNow(), Tolerance);
    }

    [Fact]
    public async Task Skips_the_wake_ups_at_which_nothing_has_changed()
    {
        await using var test = await Scripted.StartAsync(WorkAsync, new() { Timeout = TimeSpan.FromSeconds(30) });
        var start = test.Now();

        var waiting = await test.SubmitAsync("asker and listener", plan => plan.Within(30 * Day));
        await test.AdvanceAsync(Day);
        await test.Runs.SendAsync(waiting, "go", new Note("now"));
        (await test.RunToEndAsync(waiting)).Value.Text.ShouldBe("now, nothing, False");
        test.Now().ShouldBe(start + 10 * Day, Tolerance);
        DateTimeOffset.Parse(test.Emitted<Note>().Single().Text, null).ShouldBe(start + 3 * Day, 10 * Tolerance);

        var spending = await test.SubmitAsync("spender", plan => plan.Within(30 * Day).Budget(usd: 1, strict: true));
        await test.AdvanceAsync(31 * Day);
        (await test.Runs.GetAsync(spending))!.Status.ShouldBe(RunInfo.Expired);
    }

    [Fact]
    public async Task Shows_the_exception_of_a_child_run()
    {
        await using var test = await Scripted.StartAsync(WorkAsync);

        var failure = await Should.ThrowAsync<RunFailure>(test.RunToEndAsync(await test.SubmitAsync("parent of thrower")));

        failure.StackTrace.ShouldNotBeNull().ShouldContain("InvalidOperationException: A bug.");
        failure.StackTrace.ShouldContain(nameof(WorkAsync));
    }

    [Fact]
    public async Task Fails_at_a_call_that_a_replay_repeats()
    {
        await using var test = await CoordinationTestHost.StartAsync(coordination =>
        {
            coordination.Services.AddSingleton<IChatClient, Fake>().AddAgent<Caller>(Scripted.Contract);
            coordination.Services.AddHttpClient("mail").ConfigurePrimaryHttpMessageHandler(() => new Fake());
        });

        await test.RunToEndAsync(await test.SubmitAsync("journaled"));
        (await test.StuckAsync(await test.SubmitAsync("model"))).ShouldContain("context.Model");
        (await test.StuckAsync(await test.SubmitAsync("post"))).ShouldContain("POST mail.invalid/send");
        test.Services.GetRequiredService<IChatClient>().ShouldBeOfType<Fake>();
    }

    private async Task<string> WorkAsync(string job, AgentContext context, CancellationToken token)
    {
        switch (job)
        {
            case "parent of sleeper" or "parent of asker" or "parent of thrower":
                return (await context.CallAsync("child", Scripted.Contract, new Job(job.Split(' ')[^1]), token)).Text;
            case "orphan":
                return (await context.CallAsync("child", new AgentContract<Job, Note>("absent"), new Job(job), token)).Text;
            case "sleeper":
                for (var day = 0; day < 3; day++)
                    await context.SleepAsync(Day, token);
                context.Emit(new Note("woke"));
                break;
            case "napper":
                await context.SleepAsync(TimeSpan.FromMinutes(30), token);
                break;
            case "emitter":
                context.Emit(new Note("night"));
                break;
            case "flaky" when Interlocked.Increment(ref calls) == 1:
                throw new TransientFailure("The first attempt fails.");
            case "asker":
                return $"{await context.AskPersonAsync<bool>("approve", new("May I?"), token)}";
            case "listener" or "impatient":
                return (await context.ReceiveAsync<Note>("go", job == "listener" ? 30 * Day : Day, token))?.Payload.Text ?? "nothing";
            case "spender":
                var tool = new EffectTool("coder", EffectClass.Idempotent) { MostCostUsd = 2m };
                return await context.Effect(tool, job, (_, _) => Task.FromResult("spent"));
            case "doubter":
                return await context.Effect<string>("wire", EffectClass.Irreversible, job, (_, _) => throw new IOException("No reply."));
            case "voter":
                return (await context.VoteAsync<Choice>("vote", "board", "Shall we?", new Note(job), token)).Choice?.ToString()
                    ?? "undecided";
            case "changer":
                await context.Effect("pay", EffectClass.Keyed, new Note($"{Guid.NewGuid()}"), (_, _) => Task.CompletedTask);
                await context.SleepAsync(Day, token);
                break;
            case "thrower":
                throw new InvalidOperationException("A bug.");
            case "asker and listener":
                var answer = context.AskPersonAsync<bool>("approve", new("May I?") { Default = (10 * Day, false) }, token);
                var first = await context.ReceiveAsync<Note>("go", 20 * Day, token);
                var second = await context.ReceiveAsync<Note>("go", 2 * Day, token);
                context.Emit(new Note($"{context.Now():O}"));
                return $"{first?.Payload.Text}, {second?.Payload.Text ?? "nothing"}, {await answer}";
            case "hanger":
                await Task.Delay(Timeout.InfiniteTimeSpan, token);
                break;
        }

        return job;
    }

    private sealed class Caller(IChatClient model, IHttpClientFactory clients) : IAgent<Job, Note>
    {
        public async Task<Note> ExecuteAsync(Job job, AgentContext context, CancellationToken cancellationToken)
        {
            await (job.Name == "model" ? model : context.Model(model)).GetResponseAsync("Hello", cancellationToken: cancellationToken);
            await (job.Name == "post" ? PostAsync() : context.Effect("mail", EffectClass.Keyed, job, (_, _) => PostAsync()));
            return new(job.Name);

            async Task PostAsync() => await clients.CreateClient("mail").PostAsync("http://mail.invalid/send", null, cancellationToken);
        }
    }

    private sealed class Fake : HttpMessageHandler, IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, "Hello")));

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage());
    }
}
