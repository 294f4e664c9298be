using System.Collections.Concurrent;
using System.Text.Json;
using Coordination.Models.Tests.Replay;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.LongLoops;

/// <summary>The loops are long enough for a worker to index their journals, which it does after 128 requests.</summary>
[Trait("tier", "wide")]
public sealed class A_loop_that_drops_its_past
{
    private static readonly EffectTool Ship = new("ship", EffectClass.Keyed) { Scope = ["number"] };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public Task Loads_as_many_records_at_its_last_approval_as_at_its_third() => LoadsAsMuchAsync(servers: null);

    [Fact, Trait("needs", "servers"), Trait("tier", "wide")]
    public async Task Loads_as_many_records_on_servers()
    {
        var broker = await (await TestServers.Rabbit(Token)).NewVirtualHostAsync(Token);
        var database = await (await TestServers.Postgres(Token)).NewInstallationAsync(Token);
        await LoadsAsMuchAsync(c => c.UseRabbitMq($"{broker}").UsePostgres(database));
    }

    [Fact, Trait("tier", "wide")]
    public async Task Does_not_load_the_calls_that_preceded_its_first_wait()
    {
        var agent = new CodingAgent(rounds: 400, patchEvery: 400);
        var sessions = new List<EffectSession>();
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(context => agent.RunAsync(Noted(context, sessions)));

        await embedded.AnswerAsync(run, true);

        (await embedded.OutputAsync(run)).ShouldBe("Done.");
        sessions[1].Resumed.Count.ShouldBeLessThan((await embedded.JournalAsync(run, "seq")).Count / 4);
        sessions[1].Past!.IsRecalled.ShouldBeFalse();
    }

    [Fact]
    public async Task Wakes_with_a_bounded_load_and_keeps_what_it_has_published_shown_and_received()
    {
        const int Rounds = 150;
        var (model, sessions, reads) = (new CodingAgent(rounds: 0, patchEvery: 1), new List<EffectSession>(), 0);
        await using var embedded = await Embedded.StartAsync(agent: options => options.WaitInPlace = TimeSpan.Zero);
        var run = await embedded.SubmitAsync(async context =>
        {
            context.Show("round", 0);
            for (var round = Noted(context, sessions).Kept("round", 0); round < Rounds; )
            {
                await context.Read("status", null, _ => Task.FromResult(++reads));
                var asked = round % 2 == 0 ? model : model.WithCheck(_ => null);
                await foreach (var part in context.Model(asked).GetStreamingResponseAsync("Is it urgent?"))
                    context.Publish(part.Text.Replace("Done.", $"{round} Done."));
                await context.BudgetLeftAsync();
                await context.WithTimeoutAsync(
                    "check",
                    TimeSpan.FromHours(1),
                    token => context.TryReceiveAsync<string>("note", token),
                    Token
                );
                await context.SleepAsync(TimeSpan.FromMilliseconds(1), Token);
                context.Show("round", ++round);
                if (round % 25 == 0)
                    await context.AskPersonAsync<bool>("go-on", new("Go on?"));
                await context.KeepAsync("round", round);
            }

            return $"{reads}";
        });

        for (var question = 0; question < Rounds / 25; question++)
            await embedded.AnswerAsync(run, true);

        (await embedded.OutputAsync(run)).ShouldBe($"{Rounds}");
        model.Answered.Count.ShouldBe(Rounds);
        sessions.Max(session => session.Resumed.Count).ShouldBeLessThan((await embedded.JournalAsync(run, "seq")).Count / 5);
        sessions.ShouldAllBe(session => session.Past == null || !session.Past.IsRecalled);
        (await embedded.JournalAsync(run, "effect_key")).Distinct().Count().ShouldBe(2 * Rounds);
        JsonElement.Parse(sessions[^1].Journal.Shown.IfCompleted()["round"]).GetInt32().ShouldBe(Rounds);
        var text = "";
        await foreach (var happened in embedded.Runs.WatchAsync(run, cancellationToken: Token))
            text =
                happened.Kind == FeedEventKind.Replaced
                    ? happened.Text!
                    : text + (happened.Kind == FeedEventKind.Text ? happened.Text : "");
        text.ShouldBe(string.Concat(Enumerable.Range(0, Rounds).Select(round => $"{round} Done.")));
    }

    [Fact]
    public async Task Gives_a_model_the_earlier_result_of_a_dropped_effect()
    {
        var agent = new CodingAgent(rounds: 250, patchEvery: 70) { RepeatsPatchAt = 222 };
        var sessions = new List<EffectSession>();
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(context => agent.RunAsync(Noted(context, sessions)));

        for (var approval = 0; approval < 3; approval++)
            await embedded.AnswerAsync(run, true);

        (await embedded.OutputAsync(run)).ShouldBe("Done.");
        agent.Patches.ShouldBe([70, 140, 210]);
        agent.ResultOfRepeat.ShouldStartWith(EffectFunction.NotRepeated);
        sessions[^1].Past!.IsRecalled.ShouldBeTrue();
    }

    [Fact]
    public async Task Fails_if_its_own_code_repeats_a_dropped_effect()
    {
        var (shipped, mails) = (new ConcurrentQueue<int>(), 0);
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(async context =>
        {
            await ShipAsync(context, shipped, number => number == 30 ? MailAsync() : Task.CompletedTask);
            await MailAsync();
            return "";

            Task MailAsync() => context.Effect("mail", EffectClass.Keyed, null, (_, _) => Task.FromResult(++mails));
        });

        await embedded.AnswerAsync(run, true);

        (await embedded.EndAsync(run)).Detail.ShouldNotBeNull().ShouldContain("has requested the effect mail@1 again");
        mails.ShouldBe(1);
    }

    [Fact]
    public async Task Still_counts_dropped_effects_toward_the_limit_of_a_guard()
    {
        var paid = 0;
        var pay = new EffectTool("pay", EffectClass.Keyed)
        {
            Scope = ["number"],
            Requires = new("limit") { AtMost = { ["cents"] = "/cents" } },
        };
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(async context =>
        {
            context.Trust("limit", new { cents = 100 });
            await ShipAsync(context, new(), PayAsync);
            await PayAsync(100);
            return "";

            Task PayAsync(int number) => context.Effect(pay, new { number, cents = 1 }, (_, _) => Task.FromResult(++paid));
        });

        await embedded.AnswerAsync(run, true);

        (await embedded.EndAsync(run)).Detail.ShouldNotBeNull().ShouldContain("The limit applies to the sum of all calls");
        paid.ShouldBe(100);
    }

    [Fact]
    public async Task Undoes_every_dropped_effect()
    {
        var depot = new Depot();
        await using var embedded = await Embedded.StartAsync(services => services.AddSingleton(depot).AddAgent<Shipper>("shipper"));
        var run = await embedded.Runs.SubmitAsync(
            Plan.Named("test").Step("step", "shipper", new Job("")).Build(),
            cancellationToken: Token
        );

        await embedded.AnswerAsync(run, true);

        (await embedded.EndAsync(run)).Detail.ShouldNotBeNull().ShouldContain("The order was withdrawn.");
        depot.Shipped.ShouldBe(Enumerable.Range(0, 100));
        depot.Recalled.Distinct().Count().ShouldBe(100);
    }

    [Fact, Trait("tier", "wide")]
    public async Task Replays_from_its_start_after_a_deployment_that_no_longer_reads_its_checkpoint()
    {
        var (shipped, skips) = (new ConcurrentQueue<int>(), true);
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(context => ShipAsync(context, shipped, skips: skips));
        await embedded.QuestionAsync(run);

        skips = false;
        await embedded.RestartAsync();
        await embedded.AnswerAsync(run, true);

        (await embedded.OutputAsync(run)).ShouldBe("Shipped.");
        shipped.ShouldBe(Enumerable.Range(0, 100));
    }

    [Fact, Trait("tier", "wide")]
    public async Task Is_held_if_a_deployment_changes_a_call_after_its_checkpoint_and_ends_after_the_rollback()
    {
        var (shipped, carrier) = (new ConcurrentQueue<int>(), "post");
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(async context =>
        {
            await ShipAsync(context, shipped);
            await context.Effect("bill", EffectClass.Keyed, new { carrier }, (_, _) => Task.CompletedTask);
            return $"{await context.AskPersonAsync<bool>("close", new("Close the order?"))}";
        });
        await embedded.AnswerAsync(run, true);
        await embedded.QuestionAsync(run);

        carrier = "courier";
        await embedded.AnswerAsync(run, true);
        (await embedded.QuestionAsync(run)).QuestionId.ShouldStartWith(Nondeterminism.QuestionPrefix);
        carrier = "post";
        await embedded.AnswerAsync(run, "retry");

        (await embedded.OutputAsync(run)).ShouldBe("True");
        shipped.ShouldBe(Enumerable.Range(0, 100));
    }

    [Theory, InlineData(10), InlineData(20), Trait("tier", "wide")]
    public async Task Forgets_a_checkpoint_that_a_deployment_has_gone_on_without(int laterInterval)
    {
        var (shipped, starts, interval) = (new ConcurrentQueue<int>(), new ConcurrentQueue<int>(), 3);
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(async context =>
        {
            starts.Enqueue(context.Kept("next", 0));
            for (var number = starts.Last(); number < 12; number++)
            {
                await context.Effect(Ship, new { number }, (_, _) => Task.Run(() => shipped.Enqueue(number), Token));
                if (number == 7)
                    await context.AskPersonAsync<bool>("go-on", new("Go on?"));
                if ((number + 1) % interval != 0)
                    continue;
                await context.Read("summary", new { number }, _ => Task.FromResult(number));
                await context.KeepAsync("next", number + 1);
                if (number == 5)
                {
                    // Nothing follows this checkpoint, so the next attempt continues at the one before it.
                    interval = laterInterval;
                    throw new TransientFailure("The worker is replaced.");
                }
            }

            return $"{await context.AskPersonAsync<bool>("close", new("Close the order?"))}";
        });

        await embedded.AnswerAsync(run, true);
        await embedded.AnswerAsync(run, true);

        (await embedded.OutputAsync(run)).ShouldBe("True");
        shipped.ShouldBe(Enumerable.Range(0, 12));
        starts.ShouldNotContain(6);
    }

    [Theory, InlineData(false, true), InlineData(true, true), InlineData(false, false)]
    public async Task Is_held_before_it_acts_if_its_checkpoint_skips_a_question(bool readsFirst, bool isStrict)
    {
        var shipped = new ConcurrentQueue<int>();
        await using var embedded = await Embedded.StartAsync(agent: options => options.StrictReplay = isStrict);
        var run = await embedded.SubmitAsync(async context =>
        {
            for (var number = context.Kept("next", 0); number < 3; number++)
            {
                // This value may be the first iteration's again, which only marks a run without strict replay.
                if (!isStrict)
                    context.Now();
                await context.Effect(Ship, new { number }, (_, _) => Task.Run(() => shipped.Enqueue(number), Token));
                await context.KeepAsync("next", number + 1);
                if (readsFirst)
                    await context.Read("stock", new { number }, _ => Task.FromResult(number));
                if (!await context.AskPersonAsync<bool>($"go-on-{number}", new("Go on?")))
                    return "Stopped.";
            }

            return "Shipped.";
        });

        await embedded.AnswerAsync(run, false);

        (await embedded.QuestionAsync(run)).Question.ShouldMatch("checkpoint 'next'.*go-on-0.*save it after the question");
        shipped.ShouldBe([0]);
    }

    [Fact]
    public async Task Goes_on_in_a_continuation_of_its_run()
    {
        var (shipped, refusal) = (new ConcurrentQueue<int>(), (string?)"The account is closed.");
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(async context =>
        {
            await ShipAsync(context, shipped);
            await context.Effect(
                "bill",
                EffectClass.Keyed,
                null,
                (_, _) => refusal is null ? Task.CompletedTask : throw new PermanentFailure(refusal)
            );
            return "Billed.";
        });
        await embedded.AnswerAsync(run, true);
        (await embedded.EndAsync(run)).Status.ShouldBe("failed");

        refusal = null;
        var continuation = await embedded.Runs.ContinueAsync(run, cancellationToken: Token);

        (await embedded.OutputAsync(continuation)).ShouldBe("Billed.");
        shipped.ShouldBe(Enumerable.Range(0, 100));
    }

    /// <summary>The points lie before and after each commit from the summary's call to the first call after the checkpoint and the index.</summary>
    [Fact]
    public async Task Repeats_no_recorded_call_if_its_worker_dies_around_a_summary()
    {
        var (settings, agent) = (
            new TestAgentContext { Defaults = TestDefaults.Newest }
                .Session
                .Settings,
            new CodingAgent(200, 194)
        );
        var before = new MemoryJournal(TimeProvider.System);
        Dictionary<string, JsonElement> answers = [];
        var question = await Should.ThrowAsync<InputRequiredException>(() => ExecuteAsync(agent, before, epoch: 1, crashPoint: -1));
        answers[question.QuestionId] = JsonSerializer.SerializeToElement(true);

        for (var crashPoint = 0; crashPoint < 30; crashPoint++)
        {
            var (journal, again) = (new MemoryJournal(TimeProvider.System, await before.LoadAsync(Token)), new CodingAgent(200, 194));
            await Should.ThrowAsync<OperationCanceledException>(() => ExecuteAsync(again, journal, epoch: 2, crashPoint));
            var output = ExecuteAsync(again, journal, epoch: 3, crashPoint: -1);
            await Task.WhenAny(output);
            output = output.Exception?.InnerException is SuspendSignal ? ExecuteAsync(again, journal, epoch: 4, crashPoint: -1) : output;

            (await output).ShouldBe("Done.");
            again.Answered.Distinct().ShouldBe([195, -195, 196, 197, 198, 199, 200, 201]);
            again.Answered.Count.ShouldBeLessThanOrEqualTo(9, "only the call in flight is made again");
            again.Patches.Distinct().ShouldBe([194]);
            again.TestRuns.Distinct().Count().ShouldBe(1);
        }

        async Task<string> ExecuteAsync(CodingAgent code, MemoryJournal journal, int epoch, int crashPoint)
        {
            using var execution = new Execution(
                settings with
                {
                    Epoch = epoch,
                    Answers = answers,
                    MinRequestsPerIndex = 128,
                },
                journal,
                new World(),
                crashPoint
            );
            return await execution.ExecuteAsync(() => code.RunAsync(execution));
        }
    }

    private static async Task LoadsAsMuchAsync(Action<CoordinationBuilder>? servers)
    {
        const int Cycles = 7;
        var agent = new CodingAgent(rounds: Cycles * CodingAgent.Cycle, patchEvery: CodingAgent.Cycle);
        var sessions = new List<EffectSession>();
        List<(int Rows, int Bytes)> reads = [];
        await using var embedded = await Embedded.StartAsync(servers: servers);
        var run = await embedded.SubmitAsync(context => agent.RunAsync(Noted(context, sessions)));

        for (var approval = 0; approval < Cycles; approval++)
        {
            await embedded.QuestionAsync(run);
            // This is what a worker reads that has never seen the step.
            var rows = await new RecentRecords(embedded.Get<JournalReader>(), new(run, "step", false), Token).FromAsync(0);
            reads.Add((rows.Count, rows.Sum(row => (row.Args?.Length ?? 0) + (row.Result?.Length ?? 0))));
            await embedded.AnswerAsync(run, true);
        }

        (await embedded.OutputAsync(run)).ShouldBe("Done.");
        agent.Answered.ShouldBeUnique();
        agent.Patches.ShouldBe(Enumerable.Range(1, Cycles).Select(cycle => cycle * CodingAgent.Cycle));
        agent.TestRuns.Distinct().Count().ShouldBe(Cycles * CodingAgent.Cycle / 5);
        TestContext.Current.TestOutputHelper?.WriteLine(string.Join(", ", reads));
        // A timer can flush the history in a record of its own. A cycle has 260 records.
        reads[^1].Rows.ShouldBeLessThan(reads[2].Rows + 10);
        // The index has eight bytes for each key.
        (reads[^1].Bytes - reads[2].Bytes).ShouldBeLessThan((Cycles - 3) * CodingAgent.Cycle * 40);
        sessions[^1].Resumed.Count.ShouldBeLessThan(sessions[3].Resumed.Count + 10);
        sessions[3..].ShouldAllBe(session => !session.Past!.IsRecalled);
    }

    private static AgentContext Noted(AgentContext context, List<EffectSession> sessions)
    {
        sessions.Add(context.Session);
        return context;
    }

    /// <summary>Ships 100 parcels with a checkpoint after each, and then waits for a person.</summary>
    private static async Task<string> ShipAsync(
        AgentContext context,
        ConcurrentQueue<int> shipped,
        Func<int, Task>? also = null,
        bool skips = true
    )
    {
        for (var number = skips ? context.Kept("next", 0) : 0; number < 100; number++)
        {
            await context.Effect(Ship, new { number }, (_, _) => Task.Run(() => shipped.Enqueue(number), Token));
            await (also?.Invoke(number) ?? Task.CompletedTask);
            await context.KeepAsync("next", number + 1);
        }

        await context.AskPersonAsync<bool>("go-on", new("Go on?"));
        return "Shipped.";
    }

    private sealed class Depot
    {
        public ConcurrentQueue<int> Shipped { get; } = new();
        public ConcurrentQueue<string> Recalled { get; } = new();
    }

    private sealed class Shipper(Depot depot) : IAgent<Job, Done>, IUndoingAgent
    {
        public async Task<Done> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken)
        {
            await ShipAsync(context, depot.Shipped);
            throw new PermanentFailure("The order was withdrawn.");
        }

        public void Undo(UndoList undo) =>
            undo.Add("ship", EffectClass.Idempotent, (parcel, _, token) => Task.Run(() => depot.Recalled.Enqueue(parcel.Key), token));
    }
}
