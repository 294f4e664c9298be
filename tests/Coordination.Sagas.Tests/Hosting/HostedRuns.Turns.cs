using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Claims;
using Coordination.Sagas.Tests.Runs;
using Coordination.Testing;

namespace Coordination.Sagas.Tests.Hosting;

// Priority and fairness keys on the host's side.
public abstract partial class HostedRuns
{
    [Fact]
    [Trait("req", "BKP-09")]
    public async Task Held_commands_go_to_lock_holders_first_and_then_by_priority_and_in_turns()
    {
        await using var host = await StartAsync();
        var (window, cancel) = (new CommandWindow(host.Units), TestContext.Current.CancellationToken);
        var attempts = new Queue<AttemptKey>();
        await HoldAsync(new Lane(2, "large", ""), 4);
        await HoldAsync(new Lane(3, "low", ""), 1);
        await HoldAsync(new Lane(2, "large", ""), 6);
        await HoldAsync(new Lane(2, "small", "a"), 3);
        await HoldAsync(new Lane(2, "small", "b"), 1);
        await HoldAsync(new Lane(1, "high", ""), 1);
        await HoldAsync(new Lane(0, "locked", ""), 1);

        // The window starts four wide. Each fast reply after the first widens it by one, and so releases two commands.
        // The fourth pick belongs to a lower rank.
        List<string[]> released = [];
        for (var reply = 0; reply < 4; reply++)
        {
            var before = await SentAsync();
            await using var work = host.Units.Create();
            await window.OverAsync(work, attempts.Dequeue(), TimeProvider.System.GetUtcNow(), cancel);
            await work.CommitAsync(cancel);
            released.Add([.. (await SentAsync()).Except(before).Select(row => row.Lane).Order(StringComparer.Ordinal)]);
        }

        released.Select(lanes => string.Join(' ', lanes)).ShouldBe(["locked", "high large", "low smalla", "large smallb"]);

        async Task HoldAsync(Lane lane, int count)
        {
            for (var i = 0; i < count; i++)
            {
                var attempt = new AttemptKey(Guid.CreateVersion7(), "a", 1, Compensating: false, "outside", lane.Tenant);
                var message = await host.SendAsync(attempt.RunId, Command(attempt), endpoint: Wire.AgentEndpoint("worker"));
                await using var work = host.Units.Create();
                await window.SendAsync(work, message, attempt, lane, TimeSpan.FromHours(1), TimeSpan.FromHours(1), cancel);
                await work.CommitAsync(cancel);
                attempts.Enqueue(attempt);
            }
        }

        static CancelStep Command(AttemptKey attempt) =>
            new()
            {
                RunId = attempt.RunId,
                StepId = attempt.StepId,
                Attempt = attempt.Number,
            };

        Task<IReadOnlyList<(Guid Token, string Lane)>> SentAsync() =>
            host.Units.QueryAsync(
                new Statement(
                    $"SELECT token, tenant || fairness_key FROM {host.Units.Dialect.Table("agent_order")} WHERE sent_at IS NOT NULL"
                ),
                row => (host.Units.Dialect.ReadGuid(row, 0), row.GetString(1)),
                cancel
            );
    }

    [Theory, InlineData(false), InlineData(true)]
    [Trait("req", "BKP-09")]
    public async Task A_child_or_detached_run_waits_in_the_lane_of_its_caller_unless_it_names_its_own(bool isDetached)
    {
        await using var host = await StartAsync();
        host.Agent.Answer = _ => null;

        var parent = await StartRunAsync(null, "high", "acme");
        await StartRunAsync(parent, null, null);
        await StartRunAsync(parent, "low", "other");

        host.Agent.Orders.Select(order => (order.Step.Priority, order.Step.FairnessKey))
            .ShouldBe([("high", "acme"), ("high", "acme"), ("low", "other")]);
        var lanes = await host.Units.QueryAsync(
            new Statement($"SELECT turn_rank, tenant, fairness_key FROM {host.Units.Dialect.Table("agent_order")}"),
            row => new Lane(row.GetInt32(0), row.GetString(1), row.GetString(2)),
            TestContext.Current.CancellationToken
        );
        lanes.ShouldBe([new(1, "default", "acme"), new(1, "default", "acme"), new(3, "default", "other")], ignoreOrder: true);

        async Task<Guid> StartRunAsync(Guid? caller, string? priority, string? key)
        {
            var id = Guid.CreateVersion7();
            var submission = new SubmitRun
            {
                RunId = id,
                Plan = Plans.Of(Plans.Step("a")),
                Requester = "tester",
                Parent = !isDetached && caller is { } run ? new RunParent { RunId = run, StepId = "a" } : null,
                Origin = isDetached && caller is { } origin ? new RunOrigin { RunId = origin, StepId = "a" } : null,
                Priority = priority,
                FairnessKey = key,
            };
            await host.SendAsync(id, submission);
            await Eventually.Until(() => host.Agent.Orders.Any(order => order.Step.RunId == id), MaxWait, "the run's command");
            return id;
        }
    }
}
