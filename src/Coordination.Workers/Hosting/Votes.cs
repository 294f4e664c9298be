using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>Converts a ballot's request into a voter's question, and the voter's answer into a vote.</summary>
internal static class Votes
{
    private const int MaxText = 2_000;
    private const int MaxEvidence = 50;
    private const int MaxReference = 500;
    private const int MaxModelLength = 200;

    /// <summary>Asks the voter.</summary>
    /// <exception cref="PermanentFailure">The request is for another voter, or the answer is null or invalid.</exception>
    public static async Task<VoteAnswer> AskAsync(
        AgentRegistration agent,
        VoteCommand command,
        IServiceProvider services,
        AgentContext context,
        CancellationToken cancellationToken
    )
    {
        var request = command.Request;
        if (!string.Equals(request.Voter, agent.Type, StringComparison.Ordinal))
        {
            throw new PermanentFailure(
                $"The request is for another voter, but was delivered to '{agent.Type}'.",
                ReasonCode.ContractInvalid
            );
        }

        var answer = await agent.Adapter.VoteAsync(services, agent.Class, VoteQuestion.Of(request), context, cancellationToken);
        if (answer is { Chooses: true } && request.Options.All(option => option.Name != answer.Choice))
        {
            context.Logger.VoteHasNoOption(agent.Type, command.BallotId, string.Join(", ", request.Options.Select(option => option.Name)));
            throw new PermanentFailure("The voter chose none of the options.", ReasonCode.ContractInvalid);
        }

        return answer is null ? throw new PermanentFailure("The voter returned null.", ReasonCode.ContractInvalid)
            // A vote that violates the contract would not arrive. Check it here, where the worker can still report a failure instead.
            : ContractRules.Check(Of(agent, command, answer)) is [var problem, ..]
                ? throw new PermanentFailure($"The voter returned an invalid vote: {problem.Message}", ReasonCode.ContractInvalid)
            : answer;
    }

    /// <summary>Builds the unsigned vote message.</summary>
    public static CastVote Of(AgentRegistration agent, VoteCommand command, VoteAnswer answer)
    {
        return new CastVote
        {
            BallotId = command.RunId,
            VoteId = Guid.CreateVersion7(),
            Round = command.Round,
            Voter = agent.Type,
            Choice = answer.Choice,
            Confidence = answer.Confidence,
            Rationale = Words(answer.Rationale, MaxText),
            Evidence =
                answer.Evidence.Count == 0
                    ? null
                    :
                    [
                        .. answer
                            .Evidence.Where(reference => !string.IsNullOrWhiteSpace(reference))
                            .Take(MaxEvidence)
                            .Select(reference => Text.Bounded(reference, MaxReference)),
                    ],
            Veto = answer.Veto is { } veto
                ? new VoteVeto { Reason = Words(veto.Reason, MaxText), Evidence = Words(veto.Evidence, MaxText) }
                : null,
            QuestionHash = QuestionHash.Of(command.Request),
            Model = answer.Model,
            PromptHash = answer.PromptHash,
        };
    }

    public static CastVote Signed(AgentRegistration agent, CastVote vote) => agent.Options.VotingKey?.Sign(vote) ?? vote;

    /// <summary>Leaves the vote unsigned if signing fails. The ballot decides whether an unsigned failure counts.</summary>
    public static CastVote SignedIfPossible(AgentRegistration agent, CastVote vote)
    {
        try
        {
            return Signed(agent, vote);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return vote;
        }
    }

    /// <summary>Returns a provider's name of a model as a vote can carry it; null if the provider has named none.</summary>
    public static string? ModelName(string? reported) =>
        string.IsNullOrWhiteSpace(reported)
            ? null
            : string.Concat(reported.Trim().TakeLast(MaxModelLength).Select(letter => letter is > ' ' and <= '~' ? letter : '_'));

    private static string? Words(string? text, int max) => string.IsNullOrWhiteSpace(text) ? null : Text.Bounded(text, max);
}

/// <summary>The adapter for a class that only votes and executes no steps.</summary>
internal sealed class NoAgent : AgentAdapter
{
    public override bool Compensates => false;

    public override Task<JsonElement> ExecuteAsync(
        IServiceProvider services,
        JsonElement input,
        AgentContext context,
        CancellationToken cancellationToken
    ) => throw Refusal(context);

    public override Task CompensateAsync(
        IServiceProvider services,
        JsonElement input,
        JsonElement output,
        AgentContext context,
        CancellationToken cancellationToken
    ) => throw Refusal(context);

    private static PermanentFailure Refusal(AgentContext context) =>
        new($"'{context.AgentType}' was added with AddVoter, so it can vote but cannot execute steps.", ReasonCode.NonRetryable);
}
