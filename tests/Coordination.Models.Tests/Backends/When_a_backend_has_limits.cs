using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;

namespace Coordination.Models.Tests.Backends;

[Trait("tier", "ci")]
public sealed class When_a_backend_has_limits
{
    private static readonly EffectTool Lookup = new("lookup", EffectClass.Pure) { Backend = "main" };

    [Fact, Trait("req", "UPS-12")]
    public Task Its_models_and_tools_share_its_concurrency() => ShareAsync(onServers: false);

    [Fact, Trait("req", "UPS-12"), Trait("needs", "servers")]
    public Task They_share_it_on_servers() => ShareAsync(onServers: true);

    private static async Task ShareAsync(bool onServers)
    {
        var overlap = new Overlap();
        await using var provider = ScriptedProvider.Start(async (_, _) => Reply.Text($"{await overlap.TryAsync(150)}"));
        await using var worker = await Fleet.StartAsync(main => main.MaxConcurrency = 3, onServers: onServers);
        var model = provider.Client(WireFormat.Anthropic).AtBackend("main");

        await Fleet.ManyAsync(
            10,
            async () =>
                await worker.OutputAsync(
                    await worker.SubmitAsync(async context =>
                    {
                        await Task.WhenAll(context.Ask(model, Shop.Prompt), context.Read(Lookup, null, _ => overlap.TryAsync(150)));
                        return "done";
                    })
                )
        );

        overlap.Most.ShouldBe(3);
    }

    [Fact, Trait("req", "UPS-12")]
    public async Task A_worker_that_shuts_down_returns_its_permits()
    {
        await using var worker = await Fleet.StartAsync(main => main.MaxConcurrency = 3);
        await worker.OutputAsync(await worker.SubmitAsync(context => context.Read(Lookup, null, _ => Task.FromResult(""))));
        (await worker.BackendsAsync())[0].Processes.ShouldBe(1);

        await worker.RestartAsync();

        (await worker.BackendsAsync())[0].Processes.ShouldBe(0);
    }

    [Fact, Trait("req", "UPS-12")]
    public async Task A_call_inside_another_shares_its_permit()
    {
        await using var worker = await Fleet.StartAsync(main => main.MaxConcurrency = 1);
        var outer = new EffectTool("outer", EffectClass.Irreversible) { Backend = "main" };

        var run = await worker.SubmitAsync(context =>
            context.Effect(outer, null, (_, _) => context.Read(Lookup, null, _ => Task.FromResult("inner")))
        );

        (await worker.OutputAsync(run)).ShouldBe("inner");
    }

    [Fact, Trait("req", "UPS-08"), Trait("req", "UPS-12")]
    public async Task A_step_that_waits_too_long_is_suspended_whatever_it_catches_and_other_backends_go_on()
    {
        var (entered, free) = (new TaskCompletionSource(), new TaskCompletionSource<string>());
        await using var provider = ScriptedProvider.Start(_ => Reply.Text("answer"));
        await using var worker = await Fleet.StartAsync(main => main.MaxConcurrency = 1);
        await worker.SubmitAsync(context =>
            context.Read(
                Lookup,
                null,
                _ =>
                {
                    entered.SetResult();
                    return free.Task;
                }
            )
        );
        await entered.Task.WaitAsync(Embedded.MaxWait, TestContext.Current.CancellationToken);
        var job = worker.Define(context => Shop.SwallowAsync(() => context.Read(Lookup, null, _ => Task.FromResult("read")), "swallowed"));
        var run = await worker.Runs.SubmitAsync(
            Plan.Named("test").Step("step", "agent", job, timeout: TimeSpan.FromSeconds(4)),
            cancellationToken: TestContext.Current.CancellationToken
        );

        await worker.SuspendedAsync(run, "waits for backend 'main', which has no free capacity");
        (await worker.AnswerOfAsync(provider.Client(WireFormat.OpenAIChat).AtBackend("spare"))).ShouldBe("answer");
        free.SetResult("");

        (await worker.OutputAsync(run)).ShouldBe("read");
        (await worker.JournalAsync(run, "attempt")).ShouldAllBe(attempt => attempt == "1");
    }

    [Fact, Trait("req", "UPS-12")]
    public async Task A_step_whose_prompts_change_is_not_suspended_again_to_pay_without_end()
    {
        var overlap = new Overlap();
        await using var provider = ScriptedProvider.Start(async (_, _) => Reply.Text($"{await overlap.TryAsync(400)}"));
        await using var worker = await Fleet.StartAsync(main => main.MaxConcurrency = 1);
        var (model, executions) = (provider.Client(WireFormat.OpenAIChat).AtBackend("main"), 0);
        var job = worker.Define(async context =>
        {
            executions++;
            await Task.WhenAll(
                Enumerable.Range(0, 12).Select(_ => context.Ask(model, [new(Microsoft.Extensions.AI.ChatRole.User, $"{Guid.NewGuid()}")]))
            );
            return "done";
        });

        var run = await worker.Runs.SubmitAsync(
            Plan.Named("test").Step("step", "agent", job, timeout: TimeSpan.FromSeconds(14)),
            cancellationToken: TestContext.Current.CancellationToken
        );

        (await worker.OutputAsync(run)).ShouldBe("done");
        executions.ShouldBeInRange(2, 3);
    }

    [Fact, Trait("req", "UPS-12")]
    public async Task No_more_steps_start_than_it_can_serve()
    {
        var (free, started) = (new TaskCompletionSource<string>(), 0);
        await using var worker = await Fleet.StartAsync(main => main.MaxConcurrency = 1, workers => workers.ClaimWait = TimeSpan.Zero);
        Task<Guid> SubmitAsync() =>
            worker.SubmitAsync(context =>
            {
                Interlocked.Increment(ref started);
                return context.Read(Lookup, null, _ => free.Task);
            });
        List<Guid> runs = [await SubmitAsync(), await SubmitAsync(), await SubmitAsync()];
        var slots = worker.Get<AgentRegistration>().Slots;
        await Eventually.Until(() => Task.FromResult(slots.Free == 0), Embedded.MaxWait, "the free slots to be withheld");

        runs.AddRange([await SubmitAsync(), await SubmitAsync(), await SubmitAsync()]);
        await Eventually.Until(() => Task.FromResult(slots.AreBehind), Embedded.MaxWait, "a step to be stored");
        started.ShouldBeLessThanOrEqualTo(3);

        free.SetResult("read");
        await Task.WhenAll(runs.Select(worker.OutputAsync));
        await Eventually.Until(() => Task.FromResult(slots.Free == slots.Count), Embedded.MaxWait, "all slots to be free again");
    }

    [Fact, Trait("req", "UPS-12"), Trait("req", "BKP-09")]
    public async Task Another_customer_gets_a_withheld_slot_instead_of_waiting_for_the_end_of_a_long_step()
    {
        var (started, hasEnded) = (0, false);
        await using var worker = await Fleet.StartAsync(main => main.MaxConcurrency = 1, workers => workers.ClaimWait = TimeSpan.Zero);
        var endless = worker.Define(async context =>
        {
            Interlocked.Increment(ref started);
            for (var round = 0; !Volatile.Read(ref hasEnded); round++)
            {
                await context.Read(Lookup, new { round }, _ => new Overlap().TryAsync(100));
            }

            return "done";
        });
        var slots = worker.Get<AgentRegistration>().Slots;
        await Task.WhenAll(SubmitAsync(endless, "busy"), SubmitAsync(endless, "busy"), SubmitAsync(endless, "busy"));
        await Eventually.Until(() => Task.FromResult(slots.Free == 0), Embedded.MaxWait, "the free slots to be withheld");
        await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => SubmitAsync(endless, "busy")));

        var quiet = await SubmitAsync(worker.Define(context => context.Read(Lookup, null, _ => Task.FromResult("read"))), "quiet");

        (await worker.Runs.WaitAsync(quiet, TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken)).Status.ShouldBe("completed");
        started.ShouldBeLessThanOrEqualTo(4);
        Volatile.Write(ref hasEnded, true);

        Task<Guid> SubmitAsync(Job job, string key) => worker.Runs.SubmitAsync(Embedded.PlanOf(job), new() { FairnessKey = key });
    }

    [Fact, Trait("req", "UPS-12")]
    public async Task A_limit_on_tokens_counts_the_real_usage()
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Text("answer") with { Usage = new(50_000, 10_000) });
        await using var worker = await Fleet.StartAsync(main => main.TokensPerMinute = 60_000);
        var model = provider.Client(WireFormat.OpenAIChat).AtBackend("main");
        await worker.AnswerOfAsync(model);

        await worker.AskAsync(model);

        await worker.UntilAsync("main", "limited");
        provider.Requests.Count.ShouldBe(1);
    }

    [Fact, Trait("req", "UPS-12"), Trait("req", "UPS-10")]
    public async Task An_undeclared_name_fails_a_model_but_not_a_tool_until_an_operator_declares_it()
    {
        var version = "gpt-4.1-2025-04-14";
        await using var provider = ScriptedProvider.Start(_ => Reply.Text("answer") with { Model = version });
        await using var worker = await Fleet.StartAsync();
        var model = provider.Client(WireFormat.OpenAIChat).AtBackend("mian");

        var end = await worker.EndAsync(await worker.AskAsync(provider.Client(WireFormat.Anthropic).Or(model)));
        end.Detail!.ShouldContain("services.AddBackend(\"mian\")");
        await worker.OutputAsync(
            await worker.SubmitAsync(context => context.Read(Lookup with { Backend = "mian" }, null, _ => Task.FromResult("")))
        );
        (await worker.BackendsAsync()).ShouldBeEmpty();

        await worker.ChangeAsync((admin, work) => admin.SetAsync(work, "mian", settings => settings, "ada", CancellationToken.None));
        (await worker.AnswerOfAsync(model)).ShouldBe("answer");
        await VersionAsync(previous: null);
        version = "gpt-4.1-2026-01-01";
        await worker.AnswerOfAsync(model);
        await VersionAsync(previous: "gpt-4.1-2025-04-14");

        Task VersionAsync(string? previous) =>
            Eventually.Until(
                async () =>
                    (await worker.BackendsAsync())[0].Versions.GetValueOrDefault("gpt-4.1") is { } seen
                    && (seen.Name, seen.Previous) == (version, previous),
                Embedded.MaxWait,
                $"version {version}"
            );
    }
}
