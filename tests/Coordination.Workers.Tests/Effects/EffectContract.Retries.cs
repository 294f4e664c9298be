using System.Collections.Concurrent;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Testing;

namespace Coordination.Workers.Tests.Effects;

// Retries below the agent, the fleet's budget, deadlines, cancellation, old deliveries.
public abstract partial class EffectContract
{
    [Fact, Trait("req", "RTY-03")]
    public async Task An_error_that_will_not_pass_is_called_once_and_asking_again_is_answered_without_a_call()
    {
        var node = await NodeAsync("a");
        var sink = new Sink { On = (_, _, _) => throw new PermanentFailure("order 7 is not there") };
        var codes = new List<string>();
        node.Script.Execute = async (_, context, _) =>
        {
            for (var i = 0; i < 3; i++)
            {
                codes.Add((await Should.ThrowAsync<EffectFailure>(context.Effect(Refund, new { order = 7 }, sink.CallAsync))).Code);
            }

            throw new TransientFailure("again");
        };
        var step = WorkerNode.Order("one");
        await node.DeliverAsync(step);
        await node.AnswerAsync<StepFailed>(step.RunId);
        sink.Calls.Count.ShouldBe(1);
        codes.ShouldBe([ReasonCode.NonRetryable, ReasonCode.DuplicateFailure, ReasonCode.DuplicateFailure]);
    }

    [Fact, Trait("req", "RTY-02"), Trait("req", "RTY-16")]
    public async Task A_failure_that_passes_is_retried_below_the_agent_and_its_calls_stay_visible()
    {
        var node = await NodeAsync("a");
        var sink = new Sink { On = (number, _, _) => number < 3 ? throw new TransientFailure("busy") : Task.CompletedTask };
        node.Script.Execute = (_, context, _) => context.Effect(Mail, new { order = 7 }, sink.CallAsync);
        var step = WorkerNode.Order("one");
        await node.DeliverAsync(step);
        await node.AnswerAsync<StepCompleted>(step.RunId);
        sink.AllDone.ShouldBe(1);
        (await JournalAsync(node, step.RunId))
            .Select(record => record.Status ?? record.Kind)
            .ShouldBe(["intent", "retryable", "intent", "retryable", "intent", "succeeded"]);
        node.Script.Calls.Count.ShouldBe(1);
    }

    [Fact, Trait("req", "IDM-10")]
    public async Task A_read_that_fails_is_repeated_whether_it_was_answered_or_not_and_leaves_no_intent_and_no_effect()
    {
        var node = await NodeAsync("a");
        var sink = new Sink
        {
            On = (number, _, _) =>
                number switch
                {
                    1 => throw new IOException("cut off"),
                    2 => throw new TransientFailure("busy"),
                    _ => Task.CompletedTask,
                },
        };
        node.Script.Execute = (_, context, _) => context.Read("stock", new { order = 7 }, token => sink.CallAsync("stock", token));
        var step = WorkerNode.Order("one");
        await node.DeliverAsync(step);
        await node.AnswerAsync<StepCompleted>(step.RunId);
        sink.Calls.Count.ShouldBe(3);
        node.Script.Calls.Count.ShouldBe(1);
        (await JournalAsync(node, step.RunId)).ShouldAllBe(record => record.Kind == JournalKind.Outcome);
        (await new EffectClient(node.Units).ListAsync(step.RunId, cancellationToken: Token)).ShouldBeEmpty();
    }

    [Fact, Trait("req", "RTY-04")]
    public async Task No_call_is_made_before_Retry_After_not_even_by_the_next_attempt()
    {
        var node = await NodeAsync("a");
        var wish = TimeSpan.FromMilliseconds(800);
        var sink = new Sink
        {
            On = (number, _, _) =>
                number == 1 ? throw new TransientFailure("slow down", ReasonCode.RateLimited) { RetryAfter = wish } : Task.CompletedTask,
        };
        node.Script.Execute = (_, context, _) => context.Effect(Refund, new { order = 7 }, sink.CallAsync);
        var step = WorkerNode.Order("one");
        await node.DeliverAsync(step);
        await node.AnswerAsync<StepCompleted>(step.RunId);
        var calls = sink.Calls.ToList();
        (calls[1].At - calls[0].At).ShouldBeGreaterThanOrEqualTo(wish - TimeSpan.FromMilliseconds(20));
    }

    [Fact, Trait("req", "RTY-04")]
    public async Task A_step_that_waits_for_its_target_holds_no_slot_and_has_not_failed()
    {
        var node = await (await NodeAsync("a", agent: o => o.Concurrency = 1)).StartAsync();
        var wish = TimeSpan.FromSeconds(6);
        var sink = new Sink
        {
            On = (number, _, _) =>
                number == 1 ? throw new TransientFailure("slow down", ReasonCode.RateLimited) { RetryAfter = wish } : Task.CompletedTask,
        };
        node.Script.Execute = (job, context, _) =>
            job.Name == "waits" ? context.Effect(Refund, new { order = 7 }, sink.CallAsync) : Task.CompletedTask;
        var (waits, quick) = (WorkerNode.Order("waits"), WorkerNode.Order("quick"));
        await node.DeliverAsync(waits);
        await Eventually.Until(async () => (await node.ProgressAsync(waits.RunId)).Count > 0, WorkerNode.MaxWait, "the note", Token);
        sink.Calls.Count.ShouldBe(1);

        await node.DeliverAsync(quick);
        await node.AnswerAsync<StepCompleted>(quick.RunId);
        sink.Calls.Count.ShouldBe(1, "the first one still waits");
        (await node.AnswerAsync<StepCompleted>(waits.RunId)).Attempt.ShouldBe(1);

        var calls = sink.Calls.ToList();
        (calls[1].At - calls[0].At).ShouldBeGreaterThanOrEqualTo(wish - TimeSpan.FromMilliseconds(20));
        (await node.AnswersAsync(waits.RunId)).OfType<StepFailed>().ShouldBeEmpty();
        (await node.ProgressAsync(waits.RunId)).Single(report => report.Wait is not null).Note!.ShouldContain("slow down");
    }

    [Fact, Trait("req", "RTY-04")]
    public async Task What_a_target_asks_for_is_heard_whoever_makes_the_call_and_whatever_is_thrown()
    {
        var node = await (await NodeAsync("a")).StartAsync();
        using var provider = new HttpTarget(number => number == 1 ? new(429, "Retry-After: 1") : new()).Open();
        using var http = new HttpClient();
        node.Script.Execute = async (_, _, token) =>
        {
            using var answer = await http.GetAsync(provider.Address, token);
            // As an SDK does, whose exception tells nothing of the answer's headers.
            if (!answer.IsSuccessStatusCode)
            {
                throw new HttpRequestException("refused", null, answer.StatusCode);
            }
        };
        var step = WorkerNode.Order("one");
        await node.DeliverAsync(step);
        (await node.AnswerAsync<StepCompleted>(step.RunId)).Attempt.ShouldBe(1);
        var calls = provider.Calls.ToList();
        calls.Count.ShouldBe(2);
        (calls[1] - calls[0]).ShouldBeGreaterThanOrEqualTo(TimeSpan.FromMilliseconds(980));
    }

    [Fact, Trait("req", "RTY-04")]
    public async Task A_wish_that_the_agent_has_got_over_puts_nothing_off()
    {
        var node = await NodeAsync("a");
        using var provider = new HttpTarget(number => number == 1 ? new(429, "Retry-After: 3600") : new()).Open();
        using var http = new HttpClient();
        node.Script.Execute = async (_, _, token) =>
        {
            using var busy = await http.GetAsync(provider.Address, token);
            using var other = await http.GetAsync(provider.Address, token);
            throw new HttpRequestException("somebody else", null, System.Net.HttpStatusCode.BadGateway);
        };
        var step = WorkerNode.Order("one");
        await node.DeliverAsync(step);
        (await node.AnswerAsync<StepFailed>(step.RunId)).Class.ShouldBe(FailureClass.Transient);
    }

    [Fact, Trait("req", "RTY-01")]
    public async Task The_plans_retry_policy_says_how_often_a_target_is_called_unless_the_tool_does()
    {
        var node = await NodeAsync("a");
        var sink = new Sink { On = (_, _, _) => throw new TransientFailure("down") };
        // No more retries than a backend always bears.
        var patient = new RetryPolicy { MaxAttempts = 4, BaseDelayMs = 1 };
        node.Script.Execute = (job, context, _) =>
            context.Effect(
                job.Name == "said" ? Refund with { MostCalls = 2, Backend = "other" } : Refund,
                new { order = job.Name },
                sink.CallAsync
            );
        foreach (var (name, calls) in new[] { ("silent", 4), ("said", 2) })
        {
            var before = sink.Calls.Count;
            var step = WorkerNode.Order(name) with { Retry = patient };
            await node.DeliverAsync(step);
            await node.AnswerAsync<StepFailed>(step.RunId);
            (sink.Calls.Count - before).ShouldBe(calls, name);
        }
    }

    [Fact, Trait("req", "RTY-05")]
    public async Task A_backend_that_is_down_for_a_fleet_gets_a_tenth_more_calls_than_first_attempts()
    {
        var fleet = new[] { await NodeAsync("a"), await NodeAsync("b"), await NodeAsync("c") };
        var sink = new Sink { On = (_, _, _) => throw new TransientFailure("down") };
        var codes = new System.Collections.Concurrent.ConcurrentBag<string>();
        foreach (var node in fleet)
        {
            node.Script.Execute = async (_, context, _) =>
            {
                await Parallel.ForEachAsync(
                    Enumerable.Range(0, 100),
                    new ParallelOptions { MaxDegreeOfParallelism = 10 },
                    async (i, _) =>
                    {
                        try
                        {
                            await context.Read("prices", new { i }, token => sink.CallAsync($"{i}", token));
                        }
                        catch (EffectFailure failure)
                        {
                            codes.Add(failure.Code);
                        }
                    }
                );
                context.Missing("prices");
            };
        }

        var started = TimeProvider.System.GetTimestamp();
        var steps = fleet.Select(node => (node, order: WorkerNode.Order("one", timeoutMs: 600_000))).ToList();
        foreach (var (node, step) in steps)
        {
            await node.DeliverAsync(step);
        }

        foreach (var (node, step) in steps)
        {
            await node.AnswerAsync<StepCompleted>(step.RunId);
        }

        var slots = 1 + (int)Math.Ceiling(TimeProvider.System.GetElapsedTime(started) / RetryRules.Slot);
        sink.Calls.Count.ShouldBeGreaterThanOrEqualTo(300);
        sink.Calls.Count.ShouldBeLessThanOrEqualTo(330 + (slots * RetryRules.Floor));
        codes.Count(code => code == ReasonCode.RetryBudgetExhausted).ShouldBeGreaterThan(200);
    }

    [Fact, Trait("req", "RTY-06")]
    public async Task No_call_is_begun_that_cannot_end_before_the_deadline()
    {
        var node = await NodeAsync("a");
        var sink = new Sink { On = (_, done, token) => done ? Task.CompletedTask : Task.Delay(150, token) };
        EffectFailure? late = null;
        node.Script.Execute = async (job, context, token) =>
        {
            await context.Effect(Refund, new { order = job.Name }, sink.CallAsync);
            if (job.Name == "two")
            {
                await Eventually.Until(
                    () => context.Deadline - TimeProvider.System.GetUtcNow() < TimeSpan.FromMilliseconds(100),
                    WorkerNode.MaxWait,
                    "the end to be near",
                    token
                );
                late = await Should.ThrowAsync<EffectFailure>(context.Effect(Refund, new { order = 8 }, sink.CallAsync));
            }
        };
        var (first, second) = (WorkerNode.Order("one"), WorkerNode.Order("two", timeoutMs: 1_500));
        await node.DeliverAsync(first);
        await node.AnswerAsync<StepCompleted>(first.RunId);
        await node.DeliverAsync(second);
        await node.AnswerAsync<StepFailed>(second.RunId);
        late.ShouldNotBeNull().Code.ShouldBe(ReasonCode.DeadlineExceeded);
        sink.Calls.Count.ShouldBe(2);
    }

    [Fact, Trait("req", "IDM-11")]
    public async Task After_a_cancellation_at_any_moment_the_report_says_of_every_effect_what_the_target_says()
    {
        const int Steps = 500;
        const int Effects = 10;
        const int Refused = 2;
        // Long enough for every call to end: what outlives it is in doubt whatever the target says.
        var node = await NodeAsync("a", agent: o => o.Concurrency = 20, options: o => o.CancelGrace = TimeSpan.FromSeconds(30));
        var sink = new Sink { On = (_, _, token) => Task.Delay(TimeSpan.FromMilliseconds(2), token) };
        var tools = new[] { Refund, Mail };
        // What whoever called can know of each call. One without an answer may have been in time or not.
        var ends = new ConcurrentDictionary<(Guid Run, string Key), string>();
        async Task<Receipt> CallAsync(Guid run, int number, string key, CancellationToken token)
        {
            ends.TryAdd((run, key), "in doubt").ShouldBeTrue("it was called before");
            if (number == Refused)
            {
                ends[(run, key)] = "not done";
                throw new PermanentFailure("refused");
            }

            var receipt = await sink.CallAsync(key, token);
            ends[(run, key)] = "done";
            return receipt;
        }

        node.Script.Execute = async (_, context, token) =>
        {
            for (var i = 0; i < Effects; i++)
            {
                token.ThrowIfCancellationRequested();
                var effect = context.Effect(tools[i % 2], new { order = i }, (key, stop) => CallAsync(context.RunId, i, key, stop));
                if (i == Refused)
                {
                    context.Missing("one", await Should.ThrowAsync<EffectFailure>(effect));
                }
                else
                {
                    await effect;
                }
            }
        };
        var dice = new Random(11);
        await Parallel.ForEachAsync(
            Enumerable.Range(0, Steps),
            new ParallelOptions { MaxDegreeOfParallelism = 10 },
            async (_, token) =>
            {
                var step = WorkerNode.Order("one");
                int pause;
                lock (dice)
                {
                    pause = dice.Next(120);
                }

                await node.DeliverAsync(step);
                // On a slow machine, no step would get past its refused call within the pause.
                await Eventually.Until(
                    () => pause >= 10 || ends.Keys.Count(call => call.Run == step.RunId) > Refused,
                    WorkerNode.MaxWait,
                    "the refused call",
                    token
                );
                await Task.Delay(pause, token);
                await CancelAsync(node, step);
                await Eventually.Until(async () => (await node.AnswersAsync(step.RunId)).Count > 0, WorkerNode.MaxWait, "an answer", token);
                (await new EffectClient(node.Units).ListAsync(step.RunId, cancellationToken: token))
                    .Select(effect => (effect.Key, effect.Summary))
                    .ShouldBe(ends.Where(end => end.Key.Run == step.RunId).Select(end => (end.Key.Key, end.Value)), ignoreOrder: true);
            }
        );
        ends.Values.Distinct().ShouldBe(["done", "not done", "in doubt"], ignoreOrder: true);
    }

    [Fact, Trait("req", "IDM-11")]
    public async Task A_call_that_outlives_the_cancellation_of_its_attempt_leaves_the_step_in_doubt()
    {
        var node = await NodeAsync("a");
        var ends = new TaskCompletionSource();
        var sink = new Sink { On = (_, _, _) => ends.Task };
        node.Script.Execute = (_, context, _) => context.Effect(Mail, new { order = 7 }, sink.CallAsync);
        var step = WorkerNode.Order("one");
        await node.DeliverAsync(step);
        await Eventually.Until(() => sink.Calls.Count == 1, WorkerNode.MaxWait, "the call", Token);
        await CancelAsync(node, step);
        var failed = await node.AnswerAsync<StepFailed>(step.RunId);
        (failed.Class, failed.Reason).ShouldBe((FailureClass.Cancelled, ReasonCode.InDoubt));
        ends.SetResult();
    }

    /// <summary>As the broker does it: a cancellation that collides with the claim's own change comes again.</summary>
    private static async Task CancelAsync(WorkerNode node, ExecuteStep step)
    {
        var cancel = new CancelStep
        {
            RunId = step.RunId,
            StepId = step.StepId,
            Attempt = 1,
        };
        while (true)
        {
            try
            {
                await node.DeliverAsync(cancel);
                return;
            }
            catch (GuardFailedException)
            {
                Token.ThrowIfCancellationRequested();
            }
        }
    }

    [Fact, Trait("req", "IDM-12")]
    public async Task Work_that_was_only_taken_on_is_not_done_until_the_probe_says_so()
    {
        var node = await NodeAsync("a");
        var queued = new EffectTool("print", EffectClass.Probed) { Scope = ["order"], VerifiedWithin = TimeSpan.FromSeconds(1) };
        var asked = 0;
        node.Script.Execute = (job, context, _) =>
            context.Effect(
                queued,
                new { order = job.Name },
                (_, _) => Task.FromResult(new Receipt(1)),
                (_, _) =>
                    Task.FromResult<ProbeAnswer<Receipt>>(
                        job.Name == "works" && Interlocked.Increment(ref asked) > 2
                            ? new ProbeAnswer<Receipt>.Happened(new Receipt(2))
                            : new ProbeAnswer<Receipt>.Unknown()
                    )
            );
        var (works, never) = (WorkerNode.Order("works"), WorkerNode.Order("never"));
        await node.DeliverAsync(works);
        await node.AnswerAsync<StepCompleted>(works.RunId);
        (await JournalAsync(node, works.RunId)).Select(r => r.Status ?? r.Kind).ShouldBe(["intent", "accepted", "succeeded"]);
        await node.DeliverAsync(never);
        await node.AnswerAsync<InputRequired>(never.RunId);
    }

    [Fact, Trait("req", "IDM-09")]
    public async Task An_order_that_comes_again_when_its_claim_is_long_gone_does_not_repeat_its_effects()
    {
        var node = await NodeAsync("a");
        var sink = new Sink();
        node.Script.Execute = (_, context, _) => context.Effect(Mail, new { order = 7 }, sink.CallAsync);
        var step = WorkerNode.Order("one");
        await node.DeliverAsync(step);
        await node.AnswerAsync<StepCompleted>(step.RunId);
        // What retention leaves after weeks: neither claim nor inbox row, only the effect and its journal.
        await node.Units.ExecuteAsync(new Statement($"DELETE FROM {node.Units.Dialect.Table("step_claim")}"), Token);
        await node.DeliverAsync(step);
        await Eventually.Until(
            async () => (await node.AnswersAsync(step.RunId)).OfType<StepCompleted>().Count() == 2,
            WorkerNode.MaxWait,
            "the second answer"
        );
        sink.Calls.Count.ShouldBe(1);
    }
}
