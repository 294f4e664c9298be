using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Consensus;

namespace Coordination.Sagas.Runs;

// Ballots: voters choose between different outputs of one step, decide whether a step may run at all, or answer an agent's vote.
internal sealed partial class RunDecider
{
    public bool IsVotedOn(RunBallotDecided decided) =>
        !run.IsTerminal
        && run.Find(decided.StepId) is { Status: StepStatus.BallotWait } step
        && step.BallotId == decided.BallotId
        // Another sender may have opened a ballot with this id. A decision without an option authorizes nothing, so it needs no hash check.
        && (decided.Option is null || decided.OpeningHash == step.BallotHash || IsHashOfBallot(decided.OpeningHash, step));

    /// <summary>Compares the outputs once all agents of a step have finished. Equal outputs are accepted, and different ones go to a ballot.</summary>
    private void Compare(string id)
    {
        var step = plan[id];
        var answers = AnswersTo(id);
        if (answers.Length < SeveralAgents.Needed(step))
        {
            var asked = SeveralAgents.AgentTypes(step).Count;
            Fail(id, ReasonCode.NoQuorum, $"{answers.Length} of {asked} agents answered; {SeveralAgents.Needed(step)} are needed", null);
            return;
        }
        var kinds = AnswerComparison.Distinct(answers, step.Agreement!);
        if (kinds.Count == 1)
        {
            Record(HistoryEvents.AgentsAgree, id, data: [("agents", $"{answers.Length}")]);
            Settle(id, kinds[0], decision: null);
            return;
        }
        Record(HistoryEvents.AgentsDiffer, id, data: [("agents", $"{answers.Length}"), ("answers", $"{kinds.Count}")]);
        OpenBallot(id, BetweenAnswers(id, answers.Length, kinds));
    }

    private JsonElement[] AnswersTo(string id) =>
        [.. DependenciesOf(At(id)).Where(s => s.Status == StepStatus.Done).Select(s => s.Output!.Value)];

    private OpenBallot BetweenAnswers(string id, int answers, IReadOnlyList<JsonElement> kinds)
    {
        var names = kinds.Select((_, i) => $"answer-{i + 1}").ToArray();
        return new OpenBallot
        {
            BallotId = Guid.Empty,
            Policy = plan[id].Agreement!.Policy,
            Question = $"{answers} agents answered step '{id}' of {run.Plan.Name} in {kinds.Count} ways. Which answer is right?",
            Subject = JsonSerializer.SerializeToElement(
                names.Zip(kinds).ToDictionary(pair => pair.First, pair => pair.Second, StringComparer.Ordinal),
                RunJson.Default.DictionaryStringJsonElement
            ),
            Options = [.. names.Select(name => new BallotOption { Name = name })],
            Requester = run.Requester,
        };
    }

    /// <summary>Resends the ballot request, because it or its decision may be lost. A decided ballot responds by repeating its decision.</summary>
    private void AskForBallotAgain(string id)
    {
        var step = At(id);
        if (BallotOf(step) is { } ballot)
            actions.Add(new RunAction.OpenBallot(ballot));
        SchedulePoll(step, Earlier(context.Now + context.Limits.PollInterval, run.DeadlineAt));
    }

    private bool IsHashOfBallot(string? hash, StepState step) =>
        BallotOf(step) is { } ballot && OpeningCheck.HashesOf(ballot).Contains(hash ?? "");

    /// <summary>Rebuilds the request that opened the step's ballot; null if it no longer matches the stored hash.</summary>
    private OpenBallot? BallotOf(StepState step) =>
        AsOpened(
            step,
            plan[step.Id].Decision is { } decision
                ? BeforeTheStep(decision, Input(step.Id).Input!.Value)
                : BetweenAnswers(step.Id, AnswersTo(step.Id).Length, AnswersOnBallot(step.Id))
        );

    /// <summary>The answers as the ballot numbers them. A host of 0.3 without ICU listed two spellings of one text as two answers.</summary>
    private IReadOnlyList<JsonElement> AnswersOnBallot(string id)
    {
        var answers = AnswersTo(id);
        var kinds = AnswerComparison.Distinct(answers, plan[id].Agreement!);
        var verbatim = AnswerComparison.Distinct(answers, plan[id].Agreement!, verbatim: true);
        return AsOpened(At(id), BetweenAnswers(id, answers.Length, verbatim)) is null ? kinds : verbatim;
    }

    private OpenBallot? AsOpened(StepState step, OpenBallot ballot)
    {
        var message = OfStep(ballot, step.Id, step.BallotId!.Value);
        return OpeningCheck.HashesOf(message).Contains(step.BallotHash ?? "") ? message : null;
    }

    private OpenBallot OfStep(OpenBallot ballot, string id, Guid ballotId) =>
        ballot with
        {
            BallotId = ballotId,
            RunId = run.RunId,
            StepId = id,
        };

    /// <summary>Asks the voters whether a step may be done with exactly this input.</summary>
    private void AskForDecision(string id, DecisionPlan decision, JsonElement input) => OpenBallot(id, BeforeTheStep(decision, input));

    private bool IsVote => VotePlan.Is(run.Plan);

    // No option of an agent's vote has arguments, so its decision authorizes no effect.
    private OpenBallot BeforeTheStep(DecisionPlan decision, JsonElement input) =>
        new()
        {
            BallotId = Guid.Empty,
            Policy = decision.Policy,
            Tier = decision.Tier,
            Question = decision.Question,
            Subject = IsVote ? VotePlan.SubjectOf(input) : input,
            Options =
            [
                new BallotOption { Name = decision.Allow, Arguments = IsVote ? null : input },
                .. decision.Others.Select(name => new BallotOption { Name = name }),
            ],
            SafeOption = decision.SafeOption,
            Flags = decision.Flags,
            Evidence = decision.Evidence,
            Requester = run.Requester,
        };

    public void BallotDecided(RunBallotDecided decided)
    {
        var step = plan[decided.StepId];
        var isApproved = !IsVote && step.Decision is { Allow: var allow } && decided.Option == allow;
        Record(
            HistoryEvents.BallotDecided,
            decided.StepId,
            data:
            [
                ("ballot", $"{decided.BallotId}"),
                ("outcome", decided.Outcome),
                ("option", decided.Option),
                ("approved", isApproved ? "true" : null),
                ("missing", decided.Missing is { } votes ? Text.Bounded(string.Join("; ", votes), 500) : null),
            ]
        );
        if (decided.Missing is { } missing)
            Update(step.Id, s => s with { Missing = [.. missing] });
        // A ballot that was never opened has no hash. Its refusal fails the step below.
        if (IsVote && decided.OpeningHash is not null)
            Settle(step.Id, WholeJson.Of(new VoteOutput(decided.BallotId, decided.Outcome, decided.Option)), decision: null);
        else if (step.Decision is { } decision)
        {
            if (decided.Option == decision.Allow)
            {
                Update(
                    step.Id,
                    s =>
                        s with
                        {
                            Decision = new StepDecision { BallotId = decided.BallotId, Option = decision.Allow },
                            WaitEndsAt = null,
                        }
                );
                Dispatch(step.Id);
            }
            else
            {
                Fail(
                    step.Id,
                    ReasonOf(decided),
                    decided.Option is { } other ? $"the ballot decided: {other}" : decided.Detail,
                    incidentId: null
                );
            }
        }
        else
        {
            var kinds = AnswersOnBallot(step.Id);
            var chosen = decided.Option is null
                ? -1
                : Enumerable.Range(0, kinds.Count).FirstOrDefault(i => $"answer-{i + 1}" == decided.Option, -1);
            if (chosen >= 0)
                Settle(step.Id, kinds[chosen], new StepDecision { BallotId = decided.BallotId, Option = decided.Option! });
            else
                Fail(step.Id, ReasonOf(decided), decided.Detail ?? "the voters did not decide between the answers", incidentId: null);
        }
        Advance();
    }

    // A message may have 256 KB, and the ballot's requests to its voters are slightly larger than its opening request.
    private const int MaxBallotBytes = 220 * 1024;

    private void OpenBallot(string id, OpenBallot ballot)
    {
        // Derived, so that a decision made twice from the same state opens the same ballot.
        var ballots = At(id).Ballots + 1;
        var ballotId = new Guid(SHA256.HashData(Encoding.UTF8.GetBytes($"{run.RunId:N}/{id}/ballot/{ballots}")).AsSpan(0, 16));
        var message = OfStep(ballot, id, ballotId);
        // Voters receive only the message, so they cannot resolve body references.
        if (ContractJson.Serialize(message).Length > MaxBallotBytes || BodyReference.IsIn(message.Subject))
        {
            Fail(
                id,
                ReasonCode.ContractInvalid,
                "the ballot's subject is too large for a message: pass references instead",
                incidentId: null
            );
            return;
        }
        Update(
            id,
            s =>
                s with
                {
                    Status = StepStatus.BallotWait,
                    BallotId = ballotId,
                    Ballots = ballots,
                    BallotHash = OpeningCheck.HashOf(message),
                    StartedAt = s.StartedAt ?? context.Now,
                    WaitEndsAt = run.DeadlineAt,
                    LookAt = Earlier(context.Now + context.Limits.PollInterval, run.DeadlineAt),
                }
        );
        actions.Add(new RunAction.OpenBallot(message));
        Record(HistoryEvents.BallotOpened, id, data: [("ballot", $"{ballotId}"), ("policy", ballot.Policy)]);
    }

    /// <summary>Completes a step with the agreed output, without dispatching it to an agent.</summary>
    private void Settle(string id, JsonElement output, StepDecision? decision)
    {
        var position = 1 + run.Steps.Max(s => s.CompletedAs ?? 0);
        Update(
            id,
            s =>
                s with
                {
                    Status = StepStatus.Done,
                    Output = output,
                    StoredBytes = JsonSize.Of(output),
                    CompletedAs = position,
                    Decision = decision,
                    Reason = s.Missing is null ? s.Reason : ReasonCode.Degraded,
                    Detail = s.Missing is { } votes ? JournalKind.MissingParts(votes) : s.Detail,
                    StartedAt = s.StartedAt ?? context.Now,
                    WaitEndsAt = null,
                    EndedAt = context.Now,
                }
        );
        Record(HistoryEvents.StepCompleted, id);
    }

    private static string ReasonOf(RunBallotDecided decided) =>
        decided.Outcome == BallotOutcomes.Decided ? ReasonCode.AdmissionDenied : decided.Outcome;

    private bool IsAskedOfSeveral(string id) => plan[id] is var step && SeveralAgents.AreAsked(step);

    /// <summary>Whether the step was generated for one of several agents. Its failure alone does not make the run partial.</summary>
    private bool IsOneOfSeveral(StepState step) =>
        run.Plan.Steps.Any(p => SeveralAgents.AreAsked(p) && (p.DependsOn?.Contains(step.Id, StringComparer.Ordinal) ?? false));
}
