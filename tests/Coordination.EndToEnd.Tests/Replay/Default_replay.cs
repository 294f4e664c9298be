using Coordination.Workers;

namespace Coordination.EndToEnd.Tests.Replay;

public sealed class DefaultReplayHost() : ReplayHost(onServers: false, strictReplay: false);

/// <summary>Without strict replay, a step is held only on evidence. Otherwise it goes on, and its journal reports the difference.</summary>
[Trait("tier", "ci")]
[Trait("tier", "wide")]
public sealed partial class Default_replay(DefaultReplayHost host) : ReplayContract(host.Fleet), IClassFixture<DefaultReplayHost>
{
    private const string Differences = "coord_v1_journal WHERE run_id = @run AND tool = 'divergence'";

    [Fact]
    public async Task Keeps_the_ids_sleeps_messages_and_answers_after_a_prompt_that_always_changes()
    {
        var run = await Fleet.SubmitAsync(
            async (context, token) =>
            {
                await EchoAsync(context, $"{Guid.NewGuid()}");
                await context.Read("clock", new { at = Guid.NewGuid() }, _ => Task.FromResult(1));
                await ActAsync(context, $"{context.NewId()}");
                await context.SleepAsync(Short, token);
                return $"{context.AskPerson<bool>("go", "Go?")} {await NextAsync(context)} {await NextAsync(context)}";
            }
        );
        await AnswerAsync(run, true);
        await ChatAsync(run, "a", "b");

        (await Fleet.OutputAsync(run)).ShouldBe("True a b");
        Acts.ShouldHaveSingleItem();
        (await Fleet.CountAsync(Differences, run)).ShouldBePositive();
    }

    [Fact]
    public async Task Keeps_the_answer_to_a_text_that_changed_for_no_known_reason()
    {
        var run = await Fleet.SubmitAsync((context, _) => Task.FromResult(context.AskPerson<string>("name", $"Who? ({Guid.NewGuid()})")));
        await AnswerAsync(run, "Ann");

        (await Fleet.OutputAsync(run)).ShouldBe("Ann");
        (await Fleet.CountAsync(Differences, run)).ShouldBe(1);
    }

    [Fact]
    public async Task Lets_an_agent_skip_work_that_its_own_database_shows_as_done()
    {
        // Later defaults have strict checks, which refuse the unused answers.
        await using var older = Fleet = await Messages.Listeners.CreateAsync(onServers: false, defaults: "0.5");
        var run = await Fleet.SubmitAsync(
            async (context, _) =>
            {
                await Task.Yield();
                foreach (var item in ((string[])["a", "b", "c"]).Except(Acts).ToList())
                {
                    await ActAsync(context, item);
                    context.AskPerson<bool>(item, "Go on?");
                }

                return "";
            }
        );
        foreach (var _ in Enumerable.Range(0, 3))
            await AnswerAsync(run, true);

        await Fleet.OutputAsync(run);
        Acts.ShouldBe(["a", "b", "c"]);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Keeps_the_unrecorded_values_that_parallel_branches_have_saved_as_checkpoints(bool awaits)
    {
        var run = await Fleet.SubmitAsync(
            async (context, _) =>
            {
                await ActAsync(context, string.Concat(await Task.WhenAll(OnceAsync(context, "a"), OnceAsync(context, "b"))));
                return await NextAsync(context);
            }
        );
        await ChatAsync(run, "");

        await Fleet.OutputAsync(run);
        Acts.ShouldHaveSingleItem();

        async Task<string> OnceAsync(AgentContext context, string name)
        {
            if (context.Kept<string?>(name, null) is not { } value)
            {
                await Task.Delay(awaits ? 5 : 0, Token);
                await context.KeepAsync(name, value = $"{Guid.NewGuid()}");
            }

            return value;
        }
    }

    [Fact]
    public async Task Pays_for_no_model_call_while_a_step_is_held()
    {
        // A prompt that differs only in a UUID would keep its answer.
        var executions = 0;
        var run = await Fleet.SubmitAsync(
            async (context, _) => await ActAsync(context, "", tool: await EchoAsync(context, $"t{++executions}")) + await NextAsync(context)
        );
        await ChatAsync(run, "");
        await AnswerAsync(run, "retry");
        await AnswerAsync(run, "keep-answers");

        await Fleet.OutputAsync(run);
        Acts.ShouldHaveSingleItem();
        (await Fleet.CountAsync("coord_v1_journal WHERE run_id = @run AND tool = 'model@1' AND kind = 'intent'", run)).ShouldBe(2);
    }

    [Fact]
    public async Task Repeats_an_irreversible_call_whose_wait_does_not_fit_its_timeout_and_reports_that()
    {
        // Later defaults leave the call in doubt.
        await using var older = Fleet = await Messages.Listeners.CreateAsync(onServers: false, defaults: "0.6");
        var mail = new EffectTool("mail", EffectClass.Irreversible) { Timeout = TimeSpan.FromSeconds(10) };
        var run = await Fleet.SubmitAsync((context, _) => context.Effect(mail, null, async (_, _) => Log(await NextAsync(context))));
        await ChatAsync(run, "hello");

        await Fleet.OutputAsync(run);
        Acts.ShouldBe(["hello"]);
        (await Fleet.CountAsync(Differences, run)).ShouldBePositive();
    }
}
