using Claims.Contracts;
using Microsoft.Extensions.AI;

namespace Claims.Assessment;

/// <summary>Takes a claim from its documents to its payout. After a wait or a crash it replays, and its calls return their recorded results.</summary>
public sealed class ClaimAgent(IChatClient model, IMail mail) : IAgent<Claim, ClaimResult>
{
    private const long MaxCentsWithoutApproval = 50_000;

    public async Task<ClaimResult> ExecuteAsync(Claim claim, AgentContext context, CancellationToken cancellationToken)
    {
        var facts = await Task.WhenAll(
            claim.Documents.Select((document, i) => context.CallAsync($"doc:{i}", Agents.Reader, document, cancellationToken))
        );
        var review = await context.Ask<Review>(model, Prompts.Assess(facts));
        if (
            review.Cents <= 0
            || (review.Cents > MaxCentsWithoutApproval && !await ApproveAsync(claim.Id, review, context, cancellationToken))
        )
        {
            context.Emit(new ClaimFinished(claim.Id, "denied"));
            return new(claim.Id, "denied", 0);
        }

        // If the booking fails, the payout is reversed.
        var settle = Plan.Named("settle");
        var pay = settle.AddStep("pay", Agents.Payer, new(claim.Id, claim.Customer, review.Cents), new() { Compensate = true });
        settle.AddStep("book", Agents.Ledger, () => new(claim.Id, review.Cents, pay.Output.Id));
        await context.CallAsync("settle", settle, cancellationToken);

        context.Emit(new ClaimFinished(claim.Id, "paid"));
        return new(claim.Id, "paid", review.Cents);
    }

    /// <summary>Asks the reviewers, and then an adjuster. The step holds no thread or slot while it waits.</summary>
    public async Task<bool> ApproveAsync(string claimId, Review review, AgentContext context, CancellationToken cancellationToken)
    {
        var vote = await context.VoteAsync<Verdict>("vote", policy: "claims", $"Pay claim {claimId}?", review, cancellationToken);
        if (vote.Choice is not Verdict.Pay)
            return false;

        var question = new PersonQuestion<bool>($"Pay claim {claimId}?")
        {
            Subject = review,
            Assignee = "adjusters",
            Reminder = (TimeSpan.FromDays(3), _ => RemindAsync()),
            Default = (TimeSpan.FromDays(10), false),
        };
        return await context.AskPersonAsync("approve", question, cancellationToken);

        Task RemindAsync() =>
            context.Effect(
                "remind",
                EffectClass.Keyed,
                claimId,
                (key, token) => mail.SendAsync(key, "adjusters", $"Claim {claimId} is waiting.", token)
            );
    }
}
