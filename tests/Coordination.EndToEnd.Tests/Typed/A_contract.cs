using Coordination.Contracts;
using Coordination.EndToEnd.Tests.CommonDay;
using Coordination.EndToEnd.Tests.Guest;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.EndToEnd.Tests.Typed;

public sealed class A_contract
{
    private static readonly AgentContract<Payout, Settled> Settler = new("settler");

    [Fact]
    public async Task Submits_calls_and_wires_agents_whose_child_runs_inherit_the_deadline()
    {
        await using var service = await StartAsync();

        var run = await service.Runs.SubmitAsync(Settler, new("c1", 500), plan: plan => plan.Within(TimeSpan.FromDays(30)));
        var (settled, info) = await service.Runs.WaitAsync(run, Fleet.Soon);

        settled.Booking.ShouldBe(new("c1", 500, "r-c1"));
        settled.Note.ShouldBeNull();
        settled.ChildDeadline.ShouldBe(info.DeadlineAt!.Value, tolerance: TimeSpan.FromSeconds(1));
        (await service.Runs.GetAsync(run))!.Output<Settled>("settler").ShouldBe(settled);
        Should.Throw<InvalidOperationException>(() => info.Output<Receipt>("settler")).Message.ShouldContain("is not a Receipt");
        Should.Throw<InvalidOperationException>(() => info.Output<Receipt>("pay")).Message.ShouldContain("final steps");

        var refused = await service.Runs.SubmitAsync(Agents.Payer, new("c2", -1));
        (await Should.ThrowAsync<RunFailure>(service.Runs.WaitAsync(refused, Fleet.Soon))).Message.ShouldContain("Nothing to pay");
        var misused = await service.Runs.SubmitAsync(Settler, new("not valid", 1));
        (await Should.ThrowAsync<RunFailure>(service.Runs.WaitAsync(misused, Fleet.Soon))).Message.ShouldContain("without spaces");
        (await service.Runs.WaitAsync(await service.Runs.SubmitAsync(Agents.Clerk, new("c3", 1)), Fleet.Soon)).Value.ShouldBeNull();
    }

    [Fact]
    public void Gives_its_agent_strict_replay_and_64_slots()
    {
        var agents = new ServiceCollection()
            .AddAgent<Payer>(Agents.Payer)
            .AddAgent<Ledger>(Agents.Ledger, agent => agent.Inline = true)
            .AddAgent<Clerk>("clerk")
            .Select(service => service.ImplementationInstance)
            .OfType<AgentRegistration>();

        agents.Select(agent => (agent.Options.StrictReplay, agent.Slots.Count)).ShouldBe([(true, 64), (true, 8), (false, 8)]);
    }

    [Fact]
    public void Refuses_a_class_of_other_types_and_an_invalid_name()
    {
        var services = new ServiceCollection();

        Should
            .Throw<ArgumentException>(() => services.AddAgent<Ledger>(Agents.Payer))
            .Message.ShouldMatch("Ledger cannot serve the contract payer.v1: it implements IAgent<.*Booking.*needs IAgent<.*Payout");
        Should.Throw<ArgumentException>(() => services.AddAgent<Payer>(Agents.Payer, agent => agent.Contract = "payer.v2"));
        Should.Throw<ArgumentException>(() => new AgentContract<Payout, Receipt>("Payer")).Message.ShouldContain("a-z");
        Should.Throw<ArgumentException>(() => new AgentContract<Payout, Receipt>("payer") { Name = "payer" });
        services.ShouldBeEmpty();
    }

    private static async Task<Service> StartAsync()
    {
        var service = new Service();
        service.AddCoordination();
        service
            .Services.AddAgent<Payer>(Agents.Payer)
            .AddAgent<Ledger>(Agents.Ledger)
            .AddAgent<Clerk>(Agents.Clerk)
            .AddAgent<Settle>(Settler);
        await service.StartAsync();
        return service;
    }

    public sealed record Settled(Booking Booking, string? Note, DateTimeOffset ChildDeadline);

    private sealed class Settle : IAgent<Payout, Settled>
    {
        public async Task<Settled> ExecuteAsync(Payout input, AgentContext context, CancellationToken cancellationToken)
        {
            var note = await context.CallAsync(input.Claim, Agents.Clerk, input, cancellationToken);
            var plan = Plan.Named("settle");
            var pay = plan.AddStep("pay", Agents.Payer, input);
            var book = plan.AddStep("book", Agents.Ledger, () => new(input.Claim, pay.Output.Cents, pay.Output.Id));
            var child = await context.CallAsync("settle", plan, cancellationToken);
            return new(child.Output(book), note, child.DeadlineAt!.Value);
        }
    }

    private sealed class Payer : IAgent<Payout, Receipt>
    {
        public Task<Receipt> ExecuteAsync(Payout input, AgentContext context, CancellationToken cancellationToken) =>
            input.Cents > 0
                ? Task.FromResult(new Receipt($"r-{input.Claim}", (int)input.Cents, []))
                : throw new PermanentFailure("Nothing to pay.");
    }

    private sealed class Ledger : IAgent<Booking, Booking>
    {
        public Task<Booking> ExecuteAsync(Booking input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(input);
    }

    private sealed class Clerk : IAgent<Payout, string?>
    {
        public Task<string?> ExecuteAsync(Payout input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(input.Note);
    }
}
