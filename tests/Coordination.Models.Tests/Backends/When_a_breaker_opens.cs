using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;

namespace Coordination.Models.Tests.Backends;

[Trait("tier", "ci")]
public sealed class When_a_breaker_opens
{
    [Fact, Trait("req", "UPS-03"), Trait("req", "UPS-05"), Trait("req", "UPS-06"), Trait("req", "RTY-10")]
    public async Task By_errors_it_refuses_every_tool_of_the_backend_also_after_a_restart_until_probes_succeed()
    {
        var (isDown, reached) = (true, 0);
        await using var provider = ScriptedProvider.Start(_ => isDown ? Reply.Error(ProviderError.ServerError) : Reply.Text("answer"));
        await using var spare = ScriptedProvider.Start(_ => Reply.Text("spare"));
        await using var worker = await Fleet.StartAsync();
        var model = provider.Client(WireFormat.OpenAIChat).AtBackend("main");
        await Fleet.ManyAsync(8, () => worker.AnswerOfAsync(model.Or(spare.Client(WireFormat.Anthropic))));
        await worker.UntilAsync("main", "open");
        (await worker.BackendsAsync()).Single(one => one.Name == "main").LastError.ShouldBe("HTTP 500");
        await worker.RestartAsync();

        var waiting = await worker.AskAsync(model);
        string[] names = ["pay", "transfer", "wire", "send", "remit"];
        var tools = await worker.SubmitAsync(async context =>
        {
            var calls = names.Select(name =>
                context.Effect(
                    new EffectTool(name) { Backend = "main" },
                    null,
                    (_, _) => Task.FromResult(Interlocked.Increment(ref reached))
                )
            );
            return $"{(await Task.WhenAll(calls)).Length}";
        });

        await worker.SuspendedAsync(tools, "waits for backend 'main', which has an open circuit breaker");
        reached.ShouldBe(0);
        await worker.SuspendedAsync(waiting, "waits for backend 'main', which has an open circuit breaker");
        isDown = false;
        (await worker.OutputAsync(waiting)).ShouldBe("answer");
        await worker.AnswerOfAsync(model);
        await worker.UntilAsync("main", "slow-start");
    }

    [Fact, Trait("req", "UPS-03"), Trait("req", "UPS-07")]
    public async Task By_slowness_it_moves_only_the_calls_that_have_a_fallback_and_a_reset_closes_it()
    {
        var overlap = new Overlap();
        await using var slow = ScriptedProvider.Start(async (_, _) => Reply.Text(await overlap.TryAsync(100) ? "slow" : ""));
        await using var spare = ScriptedProvider.Start(_ => Reply.Text("spare"));
        await using var worker = await Fleet.StartAsync(main => main.SlowAfter = TimeSpan.FromMilliseconds(50));
        var alone = slow.Client(WireFormat.OpenAIResponses).AtBackend("main");
        var chain = alone.Or(spare.Client(WireFormat.Anthropic).AtBackend("spare"));
        await Fleet.ManyAsync(6, () => worker.AnswerOfAsync(chain));
        await worker.UntilAsync("main", "degraded");

        var run = await worker.AskAsync(chain);

        (await worker.OutputAsync(run)).ShouldBe("spare");
        await worker.NoteAsync(
            run,
            "detail",
            "(fallback model claude-sonnet-4-5 at 'spare' answered): Backend 'main' has an open circuit breaker: its calls are slow."
        );
        (await worker.AnswerOfAsync(alone)).ShouldBe("slow");

        await worker.ChangeAsync((admin, work) => admin.ResetAsync(work, "main", CancellationToken.None));
        await worker.UntilAsync("main", "ok");
        (await worker.AnswerOfAsync(chain)).ShouldBe("slow");
    }

    [Fact, Trait("req", "UPS-02"), Trait("req", "UPS-03"), Trait("req", "UPS-06")]
    public async Task By_wrong_answers_the_fallback_is_asked_first_until_probes_pass_the_check()
    {
        var answer = "wrong";
        await using var provider = ScriptedProvider.Start(_ => Reply.Text(answer));
        await using var spare = ScriptedProvider.Start(_ => Reply.Text("right, says the spare"));
        await using var worker = await Fleet.StartAsync();
        var chain = provider
            .Client(WireFormat.OpenAIChat)
            .AtBackend("main")
            .Or(spare.Client(WireFormat.Anthropic))
            .WithCheck(response => response.Text.StartsWith("right", StringComparison.Ordinal) ? null : "It is wrong.");
        (await Fleet.ManyAsync(3, () => worker.AnswerOfAsync(chain))).ShouldAllBe(text => text == "right, says the spare");
        await worker.UntilAsync("main", "degraded");

        (await worker.AnswerOfAsync(chain)).ShouldBe("right, says the spare");
        provider.Requests.Count.ShouldBe(6);

        answer = "right";
        await Eventually.Until(async () => await worker.AnswerOfAsync(chain) == "right", Embedded.MaxWait, "a first probe");
        await Eventually.Until(async () => await worker.AnswerOfAsync(chain) == "right", Embedded.MaxWait, "a second probe");
        await worker.UntilAsync("main", "ok");
    }
}
