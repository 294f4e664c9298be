using System.Text.Json;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using static Coordination.Monitor.Tests.Runs.ClerkFixture;

namespace Coordination.Monitor.Tests.Runs;

[Trait("req", "TRC-08")]
public abstract class When_trouble_is_silent(ClerkFixture shared)
{
    private static readonly EffectTool Mail = new("mail", EffectClass.Keyed) { Scope = ["to"] };

    private ClerkFixture clerk = shared;

    private MonitorHost Host => clerk.Host;

    [Fact]
    public async Task Truncated_and_empty_answers_are_marked_and_the_good_run_is_the_newest_without_marks_of_the_same_tenant()
    {
        var cut = ClerkScript.Says("The refund is");
        cut.FinishReason = ChatFinishReason.Length;
        var good = await AskAsync("answers", ClerkScript.Says(new FunctionCallContent("1", "lookup")));
        var truncated = await AskAsync("answers", cut);
        var empty = await AskAsync("answers", ClerkScript.Says(new TextReasoningContent("Let me think.")));
        var foreign = await Host.RunAsync(Support("answers"), new SubmitOptions { Tenant = "other" });

        (await MarksAsync(truncated)).ShouldBe([
            "truncated support: 1 of 1 model answers was cut off by the token limit or a content filter.",
        ]);
        (await MarksAsync(empty)).ShouldBe(["empty support: 1 of 1 model answers was empty."]);
        (await FoundAsync("name:answers mark:truncated")).ShouldBe([truncated]);
        (await FoundAsync("name:answers tenant:default mark:any")).ShouldBe([empty, truncated]);
        (await FoundAsync("name:answers -mark:any")).ShouldBe([good]);
        (await Host.GetAsync($"runs/{empty}")).GetProperty("goodRunId").GetGuid().ShouldBe(good);
        foreach (var alone in new[] { good, foreign })
            (await Host.GetAsync($"runs/{alone}")).GetProperty("goodRunId").ValueKind.ShouldBe(JsonValueKind.Null);
    }

    [Fact]
    public async Task A_replay_is_marked_only_if_it_leaves_its_recorded_course()
    {
        await using var older = clerk = await clerk.WithDefaultsAsync("0.5");
        clerk.Script.Answer = _ => ClerkScript.Says("Done");
        var clock = await TwiceAsync(
            (context, model) => context.Ask(model, [new(ChatRole.User, $"It is {TimeProvider.System.GetUtcNow():O}.")])
        );
        var forgetful = await TwiceAsync(
            (context, _) =>
                context.Attempt == 1 ? context.Effect(Mail, new { to = "ann" }, (_, _) => Task.FromResult(1)) : Task.CompletedTask
        );
        var hasty = await TwiceAsync(
            async (context, _) =>
            {
                await context.Read("rate", new { context.Attempt }, _ => Task.FromResult(1));
                await context.Effect(Mail, new { to = "ann" }, (_, _) => Task.FromResult(1));
            }
        );
        var faithful = await TwiceAsync(
            async (context, model) =>
            {
                if (!context.Kept("planned", false))
                {
                    await context.Ask(model, [new(ChatRole.User, "Plan it.")]);
                    await context.KeepAsync("planned", true);
                }
                await context.Effect(
                    Mail,
                    new { to = "ann" },
                    async (_, _) => (await context.Ask(model, [new(ChatRole.User, "Write.")])).Text
                );
                await context.Ask(model, [new(ChatRole.User, "Check it.")]);
                if (context.Attempt == 2)
                    await context.Ask(model, [new(ChatRole.User, "Sum it up.")]);
            }
        );

        (await MarksAsync(clock)).ShouldHaveSingleItem().ShouldStartWith("diverged support: The step resumed with another prompt");
        (await MarksAsync(forgetful)).ShouldHaveSingleItem().ShouldContain("did not request these earlier effects: mail@1");
        (await MarksAsync(hasty)).ShouldBe(["diverged support: The replay left out request 1, the read 'rate@1'."]);
        (await MarksAsync(faithful)).ShouldBeEmpty();
        (await FoundAsync("mark:diverged")).ShouldBe([hasty, forgetful, clock]);
    }

    [Fact]
    public async Task Ten_times_the_usual_tokens_and_an_unusual_empty_output_are_marked()
    {
        await AskAsync("usual", ClerkScript.Says("Done"));
        await Task.WhenAll(Enumerable.Range(0, 9).Select(_ => Host.RunAsync(Support("usual"))));
        var costly = await AskAsync("usual", ClerkScript.Says("Done", tokens: 10_000));
        var blank = await AskAsync("usual", ClerkScript.Says("Done"), output: " ");
        var brief = await AskAsync("usual", ClerkScript.Says("Done", tokens: 9_999), output: "ok");

        (await MarksAsync(costly)).ShouldBe(["tokens support: It used 10,000 tokens; 1,000 are usual."]);
        (await MarksAsync(blank)).ShouldBe(["empty support: Its output is empty, although it usually has content."]);
        (await FoundAsync("name:usual mark:tokens,empty")).ShouldBe([blank, costly]);
        (await MarksAsync(brief)).ShouldBeEmpty();
    }

    [Fact]
    public async Task What_strict_checks_would_refuse_is_marked_as_a_warning()
    {
        await using var older = clerk = await clerk.WithDefaultsAsync("0.5");
        clerk.Script.Work = (context, _) =>
        {
            context.Session.WarnOrRefuse("Something is doubtful.");
            return Task.FromResult<object>(new { done = true });
        };

        var run = await Host.RunAsync(Support("doubtful"));

        (await MarksAsync(run)).ShouldBe(["warning support: Something is doubtful."]);
        (await FoundAsync("mark:warning")).ShouldBe([run]);
    }

    [Fact]
    public async Task Sleeping_is_not_run_time()
    {
        clerk.Script.Work = async (context, _) =>
        {
            await context.SleepAsync(TimeSpan.FromMilliseconds(300));
            return new { done = true };
        };
        var run = await Host.RunAsync(Support("sleeper"));

        var (reads, stop) = (Host.Get<Reads>(), TestContext.Current.CancellationToken);
        var steps = (await new ProjectionReads(reads).SourcesAsync([run], stop))[0].Steps;
        var used = MarkRules.UsageOf(steps, (await StepActivity.ReadAsync(reads, [run], stop))[run]);
        steps[0].WorkedMs.ShouldNotBeNull().ShouldBeGreaterThan(250);
        used[0].WorkedMs.ShouldNotBeNull().ShouldBeLessThan(steps[0].WorkedMs!.Value - 250);
    }

    private Task<Guid> AskAsync(string name, ChatResponse answer, string output = "The order is refunded.")
    {
        clerk.Script.Answer = _ => answer;
        clerk.Script.Work = async (context, model) =>
        {
            await context.Ask(model, [new(ChatRole.User, "Go")]);
            return new { said = output };
        };
        return Host.RunAsync(Support(name));
    }

    private Task<Guid> TwiceAsync(Func<AgentContext, IChatClient, Task> work)
    {
        clerk.Script.Work = async (context, model) =>
        {
            await work(context, model);
            return context.Attempt == 1
                ? throw new TransientFailure("busy") { RetryAfter = TimeSpan.FromMilliseconds(1) }
                : new { done = true };
        };
        return Host.RunAsync(Support("replay"));
    }

    /// <summary>The marks of a completed run, on which its page and the list agree.</summary>
    private async Task<List<string>> MarksAsync(Guid run)
    {
        var shown = (await Host.GetAsync($"runs/{run}")).GetProperty("run");
        Text(shown, "status").ShouldBe("completed");
        Marks(Items(await Host.ListedAsync(run), "rows").Single()).ShouldBe(Marks(shown));
        return Marks(shown);

        static List<string> Marks(JsonElement run) =>
            [.. Items(run, "marks").Select(mark => $"{Text(mark, "kind")} {Text(mark, "stepId")}: {Text(mark, "reason")}")];
    }

    private async Task<IEnumerable<Guid>> FoundAsync(string query) =>
        Items(await Host.GetAsync($"runs?q={Uri.EscapeDataString(query)}"), "rows").Select(row => row.GetProperty("runId").GetGuid());
}

public sealed class When_trouble_is_silent_on_SQLite(ClerkOnSqlite clerk) : When_trouble_is_silent(clerk), IClassFixture<ClerkOnSqlite>;

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class When_trouble_is_silent_on_servers(ClerkOnServers clerk) : When_trouble_is_silent(clerk), IClassFixture<ClerkOnServers>;
