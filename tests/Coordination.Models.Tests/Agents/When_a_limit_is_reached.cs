using Coordination.Contracts.V1;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Agents;

public sealed class When_a_limit_is_reached
{
    [Fact]
    public async Task The_run_s_detail_names_the_limit_its_value_and_its_setting()
    {
        await using var host = await Embedded.StartAsync();
        var asking = PlanOf(context => Task.FromResult(context.AskPerson<string>("q", "Go on?")));
        var impatient = PlanOf(context => Task.FromResult(context.AskPerson<string>("q", "Go on?", TimeSpan.FromMilliseconds(100))));
        var failing = PlanOf(_ => throw new TransientFailure("The shop is closed."));
        var hanging = PlanOf(context => context.Read("wait", 1, HangAsync));
        (RunPlan Plan, string Detail)[] cases =
        [
            (
                With(failing, step => step with { Retry = new() { MaxAttempts = 2 } }),
                "The shop is closed. The step reached its limit of 2 failed attempts (the step's retry.maxAttempts)."
            ),
            (
                With(
                    hanging,
                    step =>
                        step with
                        {
                            TimeoutMs = 1_500,
                            Retry = new() { MaxAttempts = 1 },
                        }
                ),
                "timeout is 1.5 s (the step's timeoutMs)"
            ),
            (With(asking, step => step with { Locks = ["a"], HoldMs = 2_000 }), "(2 s; HoldLimit, the step's holdMs)"),
            (asking with { Locks = ["b"], HoldMs = 1_000 }, "hold limit (RunHoldLimit, the plan's holdMs)"),
            (asking with { DeadlineMs = 1_000 }, "Z (the plan's deadlineMs or Coordination:Runs:DefaultDeadline"),
            (impatient, "its limit is 0.1 s (openFor"),
        ];

        var ends = await Task.WhenAll(cases.Select(async one => await host.EndAsync(await host.Runs.SubmitAsync(one.Plan))));

        cases
            .Zip(ends)
            .Where(pair => pair.Second.Detail?.Contains(pair.First.Detail, StringComparison.Ordinal) is not true)
            .Select(pair => $"{pair.Second.Reason}: '{pair.Second.Detail}' lacks '{pair.First.Detail}'")
            .ShouldBeEmpty();

        RunPlan PlanOf(Func<AgentContext, Task<string>> code) => Embedded.PlanOf(host.Define(code));

        static RunPlan With(RunPlan plan, Func<PlanStep, PlanStep> change) => plan with { Steps = [change(plan.Steps[0])] };

        static async Task<string> HangAsync(CancellationToken token)
        {
            await Task.Delay(Timeout.Infinite, token);
            return "";
        }
    }

    [Fact]
    public async Task An_agent_sees_an_expired_child_run_as_in_earlier_releases()
    {
        await using var host = await Embedded.StartAsync();
        var child = Embedded.PlanOf(host.Define(context => Task.FromResult(context.AskPerson<string>("q", "Go on?")))) with
        {
            DeadlineMs = 300,
        };

        var run = await host.SubmitAsync(async context => (await context.CallAsync("child", child)).Status);

        (await host.EndAsync(run)).Detail.ShouldEndWith("is expired: DEADLINE_EXCEEDED");
    }

    [Fact]
    public async Task The_gap_after_too_many_texts_names_the_limit()
    {
        await using var host = await Embedded.StartAsync();

        var run = await host.SubmitAsync(context =>
        {
            Enumerable.Range(0, 101).ToList().ForEach(number => context.Publish("Hello", $"reply-{number}"));
            return Task.FromResult("done");
        });

        await host.OutputAsync(run);
        var gap = await host.Runs.WatchAsync(run).SingleAsync(item => item.Kind == FeedEventKind.Gap);
        gap.Text.ShouldNotBeNull().ShouldContain("more than 100 named texts");
    }

    [Theory]
    [InlineData("loop", 2), InlineData("loop", 3), InlineData("stream", 3), InlineData("framework", 3)]
    public async Task A_tool_loop_completes_and_is_marked_only_if_it_was_cut_off_also_after_a_replay(string form, int calls)
    {
        await using var provider = ScriptedProvider.Start(request =>
            request.ToolCalls.Count < calls ? Reply.ToolCall("find") : Reply.Text("Nothing so far.")
        );
        await using var host = await Embedded.StartAsync();
        var run = await host.SubmitAsync(async context =>
        {
            var model = provider.Client(WireFormat.OpenAIChat);
            var options = new ChatOptions { Tools = [context.ReadTool(() => "nothing", "find")] };
            var agent = new ChatClientAgent(context.Model(model), tools: options.Tools);
            var loop = form == "framework" ? agent.GetService<FunctionInvokingChatClient>()! : context.ToolLoop(model);
            loop.MaximumIterationsPerRequest = 3;
            var text = form switch
            {
                "framework" => (await agent.RunAsync("Search.")).Text,
                "stream" => (await loop.GetStreamingResponseAsync("Search.", options).ToChatResponseAsync()).Text,
                _ => (await loop.GetResponseAsync("Search.", options)).Text,
            };
            await context.AskPersonAsync<bool>("send", new("Send it?"));
            return text;
        });

        await host.AnswerAsync(run, true);

        (await host.OutputAsync(run)).ShouldBe("Nothing so far.");
        provider.Requests.Count.ShouldBe(calls + 1);
        var missing = (await host.EndAsync(run)).Missing;
        missing.Count.ShouldBe(calls == 3 ? 1 : 0);
        missing.ShouldAllBe(text => text.Contains("iteration limit of 3 (MaximumIterationsPerRequest)", StringComparison.Ordinal));
    }
}
