using System.Text.Json;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Runs;

[Trait("req", "OPS-01")]
public sealed class When_a_step_has_several_agents
{
    private const string Reader = "viewer,payload-reader";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public Task The_transcript_and_the_timeline_of_a_file_name_the_agent_of_each_call() => NamesEachCallAsync(MonitorHost.EmbeddedAsync);

    [Fact, Trait("needs", "servers")]
    public Task The_transcript_and_the_timeline_of_servers_name_the_agent_of_each_call() =>
        NamesEachCallAsync(set => MonitorHost.OnServersAsync(Cancel, set));

    [Fact]
    public async Task A_sub_agent_points_to_the_call_that_follows_and_every_language_is_told_how_to_keep_prompts()
    {
        await using var provider = ScriptedProvider.Start(DeskAgent.Script);
        await using var host = await MonitorHost.EmbeddedAsync(setting => setting.Services = all => DeskAgent.AddTo(all, provider));
        var run = await host.RunAsync(Plan.Named("desk").Step("one", "desk", new Ticket("Refund me.")));

        var call = (await EntriesAsync(host, run))[0].GetProperty("call");
        var tool = call.GetProperty("answer")[0].GetProperty("parts")[0].GetProperty("tool");
        (tool.GetProperty("name").GetString(), tool.GetProperty("followedBy").GetInt32()).ShouldBe(("ask_billing", 2));
        call.GetProperty("promptNote").GetString().ShouldNotBeNull().ShouldMatch("KeepPrompts.*keep_prompts.*keepPrompts");
    }

    [Fact]
    public void A_name_from_a_team_s_journal_is_bounded_and_garbage_is_ignored() =>
        CallAgentReads
            .NamesIn(
                new[]
                {
                    "{",
                    "7",
                    """[null,{"key":1,"agent":"a"},{"key":"j","agent":[]}]""",
                    $$"""[{"key":"k","agent":"a\n{{new string('b', 500)}}"}]""",
                }.Select(System.Text.Encoding.UTF8.GetBytes)
            )
            .ShouldBe([KeyValuePair.Create("k", $"a {new string('b', 97)}…")]);

    [Fact, Trait("needs", "servers")]
    public async Task The_work_of_a_worker_that_is_gone_is_not_drawn_as_time_in_the_queue()
    {
        var database = await (await Testing.TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
        var broker = $"{await (await Testing.TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel)}";
        var hangs = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Guid run;
        await using (var first = await StartAsync(hangs))
        {
            run = await first.Runs.SubmitAsync(Plan.Named("long").Step("one", "slow", new Ticket("Go.")), cancellationToken: Cancel);
            await hangs.Task.WaitAsync(Cancel);
        }
        await using var second = await StartAsync(null);

        var timeline = await second.UntilAsync($"runs/{run}/timeline", one => one.GetProperty("ended").GetBoolean());

        var bars = timeline.GetProperty("lanes")[0].GetProperty("bars").Deserialize<TimelineBar[]>(JsonSerializerOptions.Web)!;
        var work = bars.Where(bar => bar.Kind == "work").ToList();
        work.Select(bar => bar.Outcome).ShouldBe(["stopped", "done"], $"{timeline}");
        (work[0].To!.Value - work[0].From).ShouldBeGreaterThan(Slow.FirstCall * 0.9);
        bars.Skip(1).Select(bar => bar.From).ShouldBe(bars.SkipLast(1).Select(bar => bar.To!.Value));

        Task<MonitorHost> StartAsync(TaskCompletionSource? signal) =>
            MonitorHost.OverAsync(
                database,
                broker,
                setting =>
                    setting.Services = all =>
                        all.AddSingleton(new Hang(signal))
                            .ConfigureWorkers(workers => workers.ShutdownGrace = TimeSpan.FromMilliseconds(100))
                            .AddAgent<Slow>("slow")
            );
    }

    [Fact]
    public void An_execution_that_was_suspended_is_not_taken_for_an_interrupted_one()
    {
        static DateTimeOffset At(int second) => DateTimeOffset.UnixEpoch.AddSeconds(second);
        static TimelineBar Bar(string kind, int from, int to) => new(kind, At(from), At(to), 1, "done", 1, null, null);
        List<TimelineBar> bars = [Bar("queue", 0, 5), Bar("work", 5, 6), Bar("suspended", 6, 20), Bar("work", 20, 21)];

        // The report of the suspension came late, so the records precede the bar of their work.
        InterruptedWork.Show(bars, [new("one", false, 1, 1, At(1), At(2)), new("one", false, 1, 2, At(20), At(21))]).ShouldBe(bars);
    }

    private static async Task NamesEachCallAsync(Func<Action<HostSetting>, Task<MonitorHost>> start)
    {
        await using var provider = ScriptedProvider.Start(DeskAgent.Script);
        await using var host = await start(setting => setting.Services = all => DeskAgent.AddTo(all, provider));
        var run = await host.RunAsync(Plan.Named("desk").Step("one", "desk", new Ticket("Refund me.")));

        (await EntriesAsync(host, run))
            .Select(entry => entry.GetProperty(entry.GetProperty("call").ValueKind == JsonValueKind.Null ? "tool" : "call"))
            .Select(call => call.GetProperty("agent").GetString())
            .ShouldBe(["Triage", "Billing", "Billing", "Billing", "Triage", null]);
        (await host.GetAsync($"runs/{run}/timeline"))
            .GetProperty("calls")[0]
            .GetProperty("agents")
            .EnumerateArray()
            .Select(agent => $"{agent.GetProperty("name")}: {agent.GetProperty("calls").GetArrayLength()}")
            .ShouldBe(["Triage: 2", "Billing: 3", ": 1"]);
        (await host.GetAsync($"runs/{run}/steps/one/calls")).GetProperty("agents").EnumerateObject().Count().ShouldBe(5);
    }

    private static async Task<JsonElement[]> EntriesAsync(MonitorHost host, Guid run) =>
        [.. (await host.GetAsync($"runs/{run}/transcript", Reader)).GetProperty("rows")[0].GetProperty("entries").EnumerateArray()];

    /// <summary>Makes the second call hang, and signals that.</summary>
    private sealed record Hang(TaskCompletionSource? Signal);

    private sealed class Slow(Hang hang) : IAgent<Ticket, Ticket>
    {
        /// <summary>Longer than the shortest time that the timeline draws as a queue.</summary>
        public static readonly TimeSpan FirstCall = TimeSpan.FromMilliseconds(400);

        public async Task<Ticket> ExecuteAsync(Ticket input, AgentContext context, CancellationToken cancellationToken)
        {
            await context.Effect("first", EffectClass.Idempotent, new { }, (_, token) => AfterAsync(FirstCall, token));
            await context.Effect(
                "second",
                EffectClass.Idempotent,
                new { },
                (_, token) => AfterAsync(hang.Signal?.TrySetResult() is null ? TimeSpan.Zero : Timeout.InfiniteTimeSpan, token)
            );
            return input;
        }

        private static async Task<string> AfterAsync(TimeSpan time, CancellationToken token)
        {
            await Task.Delay(time, token);
            return "done";
        }
    }
}
