using Coordination.Contracts;
using Coordination.EndToEnd.Tests.Guest;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.EndToEnd.Tests.Manual;

/// <summary>The code of docs/guides/contracts.md, docs/guides/runs.md and docs/reference/plans.md, as the pages have it.</summary>
public sealed class The_page_about_contracts
{
    [Fact]
    public async Task Pays_and_books_a_claim()
    {
        await using var service = new Service();
        service.AddCoordination();
        var services = service.Services.AddAgent<ClaimAgent>(Agents.Claim).AddAgent<Reader>(Agents.Reader).AddAgent<Ledger>(Agents.Ledger);
        services.AddAgent<Payer>(Agents.Payer); // Payer implements IAgent<Payout, Receipt> or ICompensatingAgent<Payout, Receipt>

        await service.StartAsync();
        var (runs, claim) = (service.Runs, new Claim("c1", new("1250")));

        RunHandle<ClaimResult> run = await runs.SubmitAsync(
            Agents.Claim,
            claim,
            new() { IdempotencyKey = claim.Id },
            plan => plan.Within(TimeSpan.FromDays(30)).Budget(usd: 5)
        );
        ClaimResult result = (await runs.WaitAsync(run, TimeSpan.FromMinutes(1))).Value;

        result.ShouldBe(new("paid", 1_250));
    }

    [Fact]
    public void Registers_two_versions_of_the_payer()
    {
        var services = new ServiceCollection();

        services.AddAgent<Payer>(Agents.Payer).AddAgent<EuroPayer>(Agents.PayerV2);

        services
            .Select(service => service.ImplementationInstance)
            .OfType<AgentRegistration>()
            .Select(agent => agent.Contract)
            .ShouldBe(["payer.v1", "payer.v2"]);
    }

    public static class Agents
    {
        public static AgentContract<Claim, ClaimResult> Claim { get; } = new("claim");
        public static AgentContract<Document, Facts> Reader { get; } = new("reader");
        public static AgentContract<Payout, Receipt> Payer { get; } = new("payer"); // payer.v1
        public static AgentContract<Booking, Booked> Ledger { get; } = new("ledger");
        public static AgentContract<PayoutV2, Receipt> PayerV2 { get; } = new("payer", version: 2);
    }

    public sealed record Claim(string Id, Document Invoice);

    public sealed record ClaimResult(string Outcome, long Cents);

    public sealed record Document(string Text);

    public sealed record Facts(long Cents);

    public sealed record Payout(string ClaimId, long Cents);

    public sealed record PayoutV2(string ClaimId, decimal Euros);

    public sealed record Receipt(string Id);

    public sealed record Booking(string ClaimId, long Cents, string ReceiptId);

    public sealed record Booked(Guid EntryId);

    public sealed class ClaimAgent : IAgent<Claim, ClaimResult>
    {
        public async Task<ClaimResult> ExecuteAsync(Claim claim, AgentContext context, CancellationToken cancellationToken)
        {
            Facts facts = await context.CallAsync("invoice", Agents.Reader, claim.Invoice, cancellationToken);

            var settle = Plan.Named("settle");
            var pay = settle.AddStep("pay", Agents.Payer, new(claim.Id, facts.Cents), new() { Compensate = true });
            settle.AddStep("book", Agents.Ledger, () => new(claim.Id, facts.Cents, pay.Output.Id));
            await context.CallAsync("settle", settle, cancellationToken);
            return new("paid", facts.Cents);
        }
    }

    private sealed class Reader : IAgent<Document, Facts>
    {
        public Task<Facts> ExecuteAsync(Document input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(new Facts(long.Parse(input.Text, System.Globalization.CultureInfo.InvariantCulture)));
    }

    private sealed class Payer : ICompensatingAgent<Payout, Receipt>
    {
        public Task<Receipt> ExecuteAsync(Payout input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(new Receipt("r1"));

        public Task CompensateAsync(Payout input, Receipt output, AgentContext context, CancellationToken cancellationToken) =>
            Task.CompletedTask;
    }

    private sealed class EuroPayer : IAgent<PayoutV2, Receipt>
    {
        public Task<Receipt> ExecuteAsync(PayoutV2 input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(new Receipt("r2"));
    }

    private sealed class Ledger : IAgent<Booking, Booked>
    {
        public Task<Booked> ExecuteAsync(Booking input, AgentContext context, CancellationToken cancellationToken) =>
            input == new Booking("c1", 1_250, "r1")
                ? Task.FromResult(new Booked(context.NewId()))
                : throw new PermanentFailure("Wrong booking.");
    }
}
