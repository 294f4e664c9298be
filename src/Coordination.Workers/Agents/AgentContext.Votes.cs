using Coordination.Contracts;

namespace Coordination.Workers;

// Votes that an agent awaits.
public abstract partial class AgentContext
{
    /// <summary>
    /// Asks the voters of a policy, and waits durably for the ballot to end, also while people decide it. The vote is a child run, so it waits as
    /// <see cref="CallAsync(string, Contracts.V1.RunPlan, CancellationToken)"/> does, shares the run's deadline and budgets, and is cancelled with the step.
    /// </summary>
    /// <typeparam name="T">An enum of 2 to 21 values. The voters get their names as options, spelled as <see cref="Enum.ToString()"/> returns them.</typeparam>
    /// <param name="name">Identifies the vote among the step's child runs: 1 to 100 characters without spaces.</param>
    /// <param name="policy">The name of the host's ballot policy.</param>
    /// <param name="question">What the voters are asked, up to 2,000 characters.</param>
    /// <param name="subject">What the question is about, up to 176 KB of JSON. Voters read it with <c>ReadSubject</c>.</param>
    /// <param name="cancellationToken">Stops waiting; the ballot goes on.</param>
    /// <returns>The result, whose choice is null if the ballot ended without a decision.</returns>
    /// <exception cref="RunFailure">The host refused the ballot, for example because it does not know the policy.</exception>
    /// <exception cref="ArgumentException">An argument or the enum is outside its limits.</exception>
    public Task<BallotChoice<T>> VoteAsync<T>(
        string name,
        string policy,
        string question,
        object? subject,
        CancellationToken cancellationToken = default
    )
        where T : struct, Enum
    {
        ArgumentNullException.ThrowIfNull(policy);
        ArgumentNullException.ThrowIfNull(question);
        // Two names of one value are one option; otherwise they would split the votes.
        string[] options = [.. Enum.GetValues<T>().Distinct().Select(value => value.ToString())];
        return ChoiceAsync<T>(name, VoteAsync(name, policy, question, subject, options, cancellationToken));
    }

    /// <summary>Asks the voters to choose among options that are given by name.</summary>
    internal Task<VoteOutput> VoteAsync(
        string name,
        string policy,
        string question,
        object? subject,
        string[] options,
        CancellationToken cancellationToken
    )
    {
        _ = StoredValue.Write(subject, "The vote's subject", WarnOrRefuse);
        var plan = VotePlan.Of(AgentType, policy, question, subject, options);
        var identity = new
        {
            policy,
            question,
            subject,
            options,
        };
        return ResultOfVoteAsync(name, CallChildAsync(name, plan, identity, cancellationToken, isVote: true));
    }

    private async Task<VoteOutput> ResultOfVoteAsync(string name, Task<RunInfo> child)
    {
        var output = await OutputAsync<VoteOutput>(name, child);
        Session.Failures.Inherit(name, (await child).Missing);
        return output;
    }

    private static async Task<BallotChoice<T>> ChoiceAsync<T>(string name, Task<VoteOutput> vote)
        where T : struct, Enum
    {
        var output = await vote;
        return new BallotChoice<T>
        {
            Choice =
                output.Option is null ? null
                : Enum.TryParse<T>(output.Option, out var choice) ? choice
                : throw EffectScope.Nested(
                    new PermanentFailure(
                        $"Vote '{name}' chose '{output.Option}', which is not a member of {typeof(T).Name}.",
                        ReasonCode.ContractInvalid
                    )
                ),
            Outcome = output.Outcome,
            BallotId = output.BallotId,
        };
    }
}
