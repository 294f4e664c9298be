using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>
/// Finds, awaits and answers everything that needs a person: the questions of agents, and the ballots that have gone to people. Resolve it from the
/// container, beside <see cref="RunClient"/>. A team's login may use it only if the team acts for people.
/// </summary>
public sealed class PeopleInbox
{
    private const int MaxBallots = 1_000;

    private readonly IUnitOfWorkFactory units;
    private readonly RunClient runs;
    private readonly BallotClient ballots;
    private readonly TimeProvider time;
    private readonly RunQueries runQueries;
    private readonly BallotQueries ballotQueries;

    internal PeopleInbox(IUnitOfWorkFactory units, RunClient runs, BallotClient ballots, TimeProvider time)
    {
        (this.units, this.runs, this.ballots, this.time) = (units, runs, ballots, time);
        (runQueries, ballotQueries) = (new RunQueries(units), new BallotQueries(units));
    }

    /// <summary>Returns up to 1,000 open questions, followed by up to 1,000 ballots.</summary>
    /// <param name="runId">A run, whose descendants are included. Null means all runs, and the ballots that belong to none.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public async Task<IReadOnlyList<PeopleInboxItem>> GetAsync(Guid? runId = null, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        await PeopleRight.RequireAsync(units, cancellationToken);
        var tree = await TreeAsync(runId, cancellationToken);
        var questions = await ItemsAsync(await runQueries.QuestionsOfAsync(tree, cancellationToken), cancellationToken);
        return [.. questions, .. await BallotsAsync(tree, cancellationToken)];
    }

    /// <summary>Waits until a run or one of its descendants needs a person, or until the run ends.</summary>
    /// <param name="runId">The run, which may be a conversation's turn.</param>
    /// <param name="timeout">How long to wait.</param>
    /// <param name="person">Skips the ballots that this person has answered, and that await a second one.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <returns>An open question or ballot; null if the run has ended, whatever its status.</returns>
    /// <exception cref="TimeoutException">The timeout elapsed, or the run cannot start because its submission is a dead letter.</exception>
    public async Task<PeopleInboxItem?> WaitAsync(
        Guid runId,
        TimeSpan timeout,
        string? person = null,
        CancellationToken cancellationToken = default
    )
    {
        await CallerContext.Leave();
        await PeopleRight.RequireAsync(units, cancellationToken);
        return await runs.QuestionWaits.WaitAsync(runId, timeout, FindAsync, cancellationToken);

        async Task<PeopleInboxItem?> FindAsync() =>
            await runs.QuestionWaits.FindAsync(runId, cancellationToken) is { } question
                ? (await ItemsAsync([question], cancellationToken)).Single()
                : (await BallotsOfAsync(runId, cancellationToken)).FirstOrDefault(item => !item.IsAnsweredBy(person));
    }

    /// <summary>Answers an item, and waits until a host has counted the answer. Repeating a counted answer succeeds.</summary>
    /// <param name="item">The question or the ballot.</param>
    /// <param name="answer">For a ballot, an option as its name or as a member of an enum, or null to reject all options.</param>
    /// <param name="answeredBy">Who answers, for the record.</param>
    /// <param name="cancellationToken">Stops waiting. An answer that is already stored may still count.</param>
    /// <exception cref="ArgumentException">The answer does not fit the item, which stays open.</exception>
    /// <exception cref="InvalidOperationException">The answer does not count, for example because another person has just answered.</exception>
    /// <exception cref="TimeoutException">No host has handled the answer within 30 seconds.</exception>
    public async Task AnswerAsync(PeopleInboxItem item, object? answer, string answeredBy, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(item);
        var isHandled = item.Ballot is { } ballot
            ? await AnswerAsync(ballot, answer, answeredBy, cancellationToken)
            : await AnswerAsync(
                item.Question!,
                item.Attempt,
                answer ?? throw new ArgumentNullException(nameof(answer)),
                answeredBy,
                cancellationToken
            );
        if (!isHandled)
        {
            throw new TimeoutException(Confirmation.Missing(item.Question is { } open ? NameOf(open) : $"ballot {item.Ballot!.BallotId}"));
        }
    }

    /// <summary>Returns the ballots of a run and its descendants that await people.</summary>
    internal async Task<List<PeopleInboxItem>> BallotsOfAsync(Guid runId, CancellationToken cancellationToken) =>
        await BallotsAsync(await TreeAsync(runId, cancellationToken), cancellationToken);

    private Task<bool> AnswerAsync(BallotInfo ballot, object? answer, string answeredBy, CancellationToken cancellationToken)
    {
        var message = new AnswerBallot
        {
            BallotId = ballot.BallotId,
            AnsweredBy = answeredBy,
            Option = answer is null or string or Enum
                ? answer?.ToString()
                : throw new ArgumentException(
                    $"This item is a ballot, whose answer is null or one of its options: {string.Join(", ", ballot.Options)}.",
                    nameof(answer)
                ),
        };
        return ballots.TryAnswerAsync(message, ballot.Tenant, Confirmation.Required, alongside: null, cancellationToken);
    }

    private async Task<bool> AnswerAsync(
        OpenQuestion question,
        int? attempt,
        object answer,
        string answeredBy,
        CancellationToken cancellationToken
    )
    {
        var (runId, stepId, questionId) = (question.RunId, question.StepId, question.QuestionId);
        // The resolution of an effect in doubt has its own check for a second answer, and a run that has ended does not store it as an answer.
        var isResolution = questionId.StartsWith(InputRequired.EffectQuestion, StringComparison.Ordinal);
        if (isResolution || await IsOpenAsync())
        {
            await runs.AnswerAsync(runId, stepId, questionId, answer, answeredBy, cancellationToken);
        }

        return isResolution || await Confirmation.WaitAsync(CountsAsync, Confirmation.Required, time, cancellationToken);

        async Task<bool> IsOpenAsync() =>
            (await runQueries.AskedAsync([runId], cancellationToken)).GetValueOrDefault((runId, stepId, questionId)) is { } asked
            && asked.Attempt == attempt;

        async Task<bool> CountsAsync()
        {
            if (await IsOpenAsync())
            {
                return false;
            }

            var counted = await runQueries.AnswerAsync(runId, stepId, questionId, cancellationToken);
            var why = counted is null
                ? "It is no longer open, because its time was over or its run has ended."
                : "Another answer came first.";
            return counted is { } value && JsonElement.DeepEquals(value, WholeJson.Of(answer))
                ? true
                : throw new InvalidOperationException($"The answer to {NameOf(question)} does not count. {why}");
        }
    }

    private static string NameOf(OpenQuestion question) => $"question '{question.QuestionId}' of run {question.RunId}";

    private async Task<Guid[]?> TreeAsync(Guid? runId, CancellationToken cancellationToken) =>
        runId is { } id ? await runQueries.TreeAsync(id, cancellationToken) : null;

    private async Task<List<PeopleInboxItem>> ItemsAsync(IReadOnlyList<OpenQuestion> questions, CancellationToken cancellationToken)
    {
        if (questions.Count == 0)
        {
            return [];
        }

        var asked = await runQueries.AskedAsync([.. questions.Select(question => question.RunId).Distinct()], cancellationToken);
        return
        [
            .. questions.Select(question => new PeopleInboxItem
            {
                Question = question,
                Subject = question.Subject,
                Attempt = asked.GetValueOrDefault((question.RunId, question.StepId, question.QuestionId))?.Attempt,
            }),
        ];
    }

    private async Task<List<PeopleInboxItem>> BallotsAsync(Guid[]? runIds, CancellationToken cancellationToken)
    {
        var open = await ballotQueries.ForPeopleAsync(runIds, MaxBallots, cancellationToken);
        if (open.Count == 0)
        {
            return [];
        }

        Guid[] ids = [.. open.Select(ballot => ballot.BallotId)];
        var records = (await ballotQueries.LinesAsync(ids, ["opened", "people", "answer"], cancellationToken)).ToLookup(line =>
            line.BallotId
        );
        return [.. open.Select(ballot => ItemOf(ballot, records[ballot.BallotId]))];
    }

    private static PeopleInboxItem ItemOf(BallotInfo ballot, IEnumerable<BallotLine> record)
    {
        var opening = JsonElement.Parse(record.FirstOrDefault()?.Line ?? "{}").At("opening");
        return new PeopleInboxItem
        {
            Ballot = ballot,
            Subject = IfPresent(opening.At("subject")),
            Options =
            [
                .. opening
                    .At("options")
                    .AsItems()
                    .Select(option => new BallotOption
                    {
                        Name = option.At("name").AsString()!,
                        Arguments = IfPresent(option.At("arguments")),
                    }),
            ],
            AnsweredBy = new BallotAnswers(ballot, record).People,
        };

        static JsonElement? IfPresent(JsonElement value) => value.ValueKind == JsonValueKind.Undefined ? null : value;
    }
}
