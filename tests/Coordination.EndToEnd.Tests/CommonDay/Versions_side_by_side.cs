using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.EndToEnd.Tests.CommonDay;

/// <summary>A deployment: workers of two versions of one agent at the same time.</summary>
[Trait("needs", "servers"), Trait("req", "BKP-01"), Trait("tier", "wide")]
public sealed class Versions_side_by_side
{
    [Fact]
    public async Task Take_each_the_steps_of_its_contract()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        var (old, current) = (new Bank(), new Bank());
        await fleet.WorkAsync(Payer.With(old, agent => agent.Contract = "payer.v1"), "payer");
        await fleet.WorkAsync(Payer.With(current, agent => agent.Contract = "payer.v2"), "payer");
        await fleet.UntilAsync(2, "coord_v1_agents", "agent_type = 'payer'");
        var runs = new List<Guid>();
        for (var i = 0; i < 24; i++)
        {
            var contract = i % 2 == 0 ? "payer.v1" : "payer.v2";
            runs.Add(await fleet.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill($"{i}"), contract: contract)));
        }

        (await fleet.EndsAsync(runs)).ShouldAllBe(run => run.Status == "completed");
        old.Payments.Select(int.Parse).Order().ShouldBe(Enumerable.Range(0, 12).Select(i => 2 * i));
        current.Payments.Select(int.Parse).Order().ShouldBe(Enumerable.Range(0, 12).Select(i => (2 * i) + 1));
        (await fleet.CountAsync("coord_v1_steps", "attempt <> 1")).ShouldBe(0);
    }

    [Fact]
    public async Task Leave_a_step_to_the_one_that_began_it()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        var (old, current) = (new Bank(), new Bank());
        old.After = attempt =>
        {
            if (attempt == 1)
                throw new TransientFailure("later") { RetryAfter = TimeSpan.FromSeconds(1) };
        };
        var worker = await fleet.WorkAsync(Payer.With(old, agent => agent.Definition = "a"), "payer");
        var run = await fleet.SubmitAsync(Plan.Named("order").Step("pay", "payer", new Bill("x")));
        await fleet.UntilAsync(1, "coord_v1_steps", "status = 'retry-wait'");
        await worker.StopAsync(ct);

        await fleet.WorkAsync(Payer.With(current, agent => agent.Definition = "b"), "payer");
        await fleet.UntilAsync(
            1,
            "step_claim",
            $"needs_definition = 'a~defaults-{TestDefaults.Newest}' AND state = 'open' AND owner IS NULL"
        );
        await fleet.WorkAsync(Payer.With(old, agent => agent.Definition = "a"), "payer");

        (await fleet.Runs.WaitAsync(run, Fleet.Soon, ct)).Status.ShouldBe("completed");
        old.Payments.ShouldBe(["x"]);
        current.Begun.ShouldBeEmpty();
    }

    [Fact]
    public async Task Take_what_they_can_read_where_the_plan_names_no_contract()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        var (old, current) = (new Bank(), new Bank());
        await fleet.WorkAsync(Payer.With(old, agent => agent.Contract = "payer.v1"), "payer");
        await fleet.WorkAsync(
            services => services.AddSingleton(current).AddAgent<NewPayer>("payer", agent => agent.Contract = "payer.v2"),
            "payer"
        );
        await fleet.UntilAsync(2, "agent_contract", "agent_type = 'payer'");
        var runs = new List<Guid>();
        for (var i = 0; i < 8; i++)
            runs.Add(await fleet.SubmitAsync(Plan.Named("bill").Step("pay", "payer", i % 2 == 0 ? new Bill($"{i}") : new Invoice(i))));
        var wrong = await fleet.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new { what = "nothing" }));

        (await fleet.EndsAsync(runs)).ShouldAllBe(run => run.Status == "completed");
        (old.Payments.Count, current.Payments.Count).ShouldBe((4, 4));
        (await fleet.Runs.WaitAsync(wrong, Fleet.Soon, ct)).Reason.ShouldBe(ReasonCode.ContractInvalid);
    }

    public sealed record Invoice(int Number);

    private sealed class NewPayer(Bank bank) : IAgent<Invoice, Paid>
    {
        public Task<Paid> ExecuteAsync(Invoice input, AgentContext context, CancellationToken cancellationToken)
        {
            bank.Payments.Enqueue($"{input.Number}");
            return Task.FromResult(new Paid($"{input.Number}"));
        }
    }

    [Fact]
    public async Task Let_a_step_wait_for_a_contract_that_is_away_and_refuse_one_that_never_was()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        var (old, current) = (new Bank(), new Bank());
        var worker = await fleet.WorkAsync(Payer.With(old, agent => agent.Contract = "payer.v1"), "payer");
        await worker.StopAsync(ct);
        await fleet.WorkAsync(Payer.With(current, agent => agent.Contract = "payer.v2"), "payer");
        await fleet.UntilAsync(2, "agent_contract", "agent_type = 'payer'");
        var waits = await fleet.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill("a"), contract: "payer.v1"));
        var refused = await fleet.SubmitAsync(Plan.Named("bill").Step("pay", "payer", new Bill("b"), contract: "payer.v3"));

        var info = await fleet.Runs.WaitAsync(refused, Fleet.Soon, ct);
        info.Status.ShouldBe("rejected");
        info.Problems!.Value.GetRawText().ShouldContain("payer.v1, payer.v2");
        await fleet.UntilAsync(1, "step_claim", "needs_contract = 'payer.v1' AND state = 'open'");
        await fleet.WorkAsync(Payer.With(old, agent => agent.Contract = "payer.v1"), "payer");

        (await fleet.Runs.WaitAsync(waits, Fleet.Soon, ct)).Status.ShouldBe("completed");
        (old.Payments.Count, current.Payments.Count).ShouldBe((1, 0));
    }
}
