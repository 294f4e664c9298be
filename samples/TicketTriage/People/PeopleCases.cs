using TicketTriage.Ballots;
using TicketTriage.Tickets;

namespace TicketTriage.People;

/// <summary>Work that ends up with a person, for the monitor to show: disputed refunds, a transfer whose outcome is unknown, and a question.</summary>
public static class PeopleCases
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromDays(1);

    public static IReadOnlyList<string> AgentTypes { get; } = [.. RefundBallot.AgentTypes, "transfer", "voucher"];

    public static void AddAgents(IServiceCollection services)
    {
        RefundBallot.AddAgents(services);
        services.AddAgent<TransferAgent>(TransferAgent.Contract).AddAgent<VoucherAgent>(VoucherAgent.Contract);
    }

    /// <summary>Submits them; the same ones again join those that are there.</summary>
    public static async Task SubmitAsync(RunClient runs, IReadOnlyList<Ticket> tickets, CancellationToken stop)
    {
        await Fleet.WaitAsync(runs, AgentTypes, stop);
        foreach (var ticket in RefundBallot.Disputed(tickets))
        {
            await runs.SubmitOrJoinAsync(
                RefundBallot.PlanFor(ticket, withConsensus: true, MaxWait),
                Named($"{ticket.Id}/people", $"{ticket.About}, disputed"),
                stop
            );
        }

        var of = tickets is [var first, ..] ? first.Id : "none";
        var transfer = Plan.Named("supplier-payment").Within(MaxWait);
        transfer.AddStep("transfer", TransferAgent.Contract, new("Paper & Sons", "LOST-4711", 129_900));
        await runs.SubmitOrJoinAsync(transfer, Named($"{of}/transfer", "LOST-4711 of Paper & Sons"), stop);

        var voucher = Plan.Named("goodwill").Within(MaxWait);
        voucher.AddStep("voucher", VoucherAgent.Contract, new("LATE-0815", 1_500));
        await runs.SubmitOrJoinAsync(voucher, Named($"{of}/voucher", "a late delivery"), stop);
    }

    private static SubmitOptions Named(string id, string about) =>
        new()
        {
            RunId = RunIds.Of(id),
            Requester = "ticket-triage",
            BusinessScope = about,
        };
}
