using Microsoft.Extensions.AI;

namespace Claims.Assessment;

/// <summary>Votes on a claim, from the point of view that its agent type names. The policy is in <c>consensus.json</c>.</summary>
public sealed class Reviewer(IChatClient model) : IVoter
{
    public async Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken)
    {
        var opinion = await context.Ask<Opinion>(model, Prompts.Vote(context.AgentType, question.ReadSubject<Review>()));
        return VoteAnswer.For(opinion.Verdict.ToString(), rationale: opinion.Reason);
    }
}
