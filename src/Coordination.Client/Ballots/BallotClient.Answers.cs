using System.Data.Common;
using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Workers;

// What people say about a ballot.
public sealed partial class BallotClient
{
    /// <inheritdoc cref="ReleaseDefaults.RequiresConfirmedAnswers"/>
    internal bool RequiresConfirmedAnswers { get; init; }

    /// <summary>Submits a person's answer to a ballot that awaits people, and waits until a host has counted it. Repeating a counted answer succeeds.</summary>
    /// <param name="ballotId">The ballot.</param>
    /// <param name="option">One of the ballot's options, or null to reject all of them and allow no action.</param>
    /// <param name="answeredBy">Who answers, for the record.</param>
    /// <param name="note">The reason, up to 500 characters.</param>
    /// <param name="tenant">The ballot's tenant. Null means the tenant of the calling step, or <c>default</c> outside a step.</param>
    /// <param name="cancellationToken">Stops waiting. An answer that is already stored may still count.</param>
    /// <exception cref="ArgumentException">
    /// The tenant has no such ballot, or the ballot has no such option. Without the defaults of 0.6, an answer to a
    /// ballot that no host has opened yet is sent with a warning.
    /// </exception>
    /// <exception cref="InvalidOperationException">The answer does not count, for example because another person has just decided.</exception>
    /// <exception cref="TimeoutException">
    /// Under the defaults of 0.6, no host has handled the answer within 30 seconds. Without them, the call logs a warning after five seconds, and returns.
    /// </exception>
    public async Task AnswerAsync(
        Guid ballotId,
        string? option,
        string answeredBy,
        string? note = null,
        string? tenant = null,
        CancellationToken cancellationToken = default
    )
    {
        await CallerContext.Leave();
        ArgumentException.ThrowIfNullOrWhiteSpace(answeredBy);
        var answer = new AnswerBallot
        {
            BallotId = ballotId,
            Option = option,
            AnsweredBy = answeredBy,
            Note = note,
        };
        var timeout = RequiresConfirmedAnswers ? Confirmation.Required : Confirmation.Optional;
        if (!RequiresConfirmedAnswers && await MayOpenLaterAsync(ballotId, cancellationToken))
        {
            await SendAsync(answer, tenant, cancellationToken);
            Checks.Warn(
                $"No host has opened ballot {ballotId}. The answer is stored, and counts only if that ballot awaits people when the answer arrives."
            );
        }
        else if (!await TryAnswerAsync(answer, CurrentStep.TenantOf(tenant), timeout, alongside: null, cancellationToken))
        {
            var problem = Confirmation.Missing($"ballot {ballotId}");
            Checks.Warn(RequiresConfirmedAnswers ? throw new TimeoutException(problem) : problem);
        }
    }

    /// <summary>Reports afterwards which option was correct. The voters' track record counts in later ballots.</summary>
    /// <exception cref="ArgumentException">The ballot has no such option.</exception>
    /// <exception cref="InvalidOperationException">Under the defaults of 0.6, another option has been reported before. Without them, the call logs a warning.</exception>
    public async Task ReportOutcomeAsync(
        Guid ballotId,
        string right,
        string reportedBy,
        string? tenant = null,
        CancellationToken cancellationToken = default
    )
    {
        await CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(right);
        await PeopleRight.RequireAsync(units, cancellationToken);
        var ballot = await IfReadableAsync(queries.FindAsync(ballotId, cancellationToken));
        if (ballot is { Options.Count: > 0 } && !ballot.Options.Contains(right, StringComparer.Ordinal))
        {
            throw BallotAnswers.NoOption(ballot, right);
        }

        var earlier = ballot is null ? null : await IfReadableAsync(queries.LinesAsync([ballotId], ["outcome"], cancellationToken));
        if (earlier is [var line, ..] && JsonElement.Parse(line.Line).At("report").At("right").AsString() is { } known && known != right)
        {
            var problem =
                $"The report on ballot {ballotId} does not count. An outcome counts once, and '{known}' has been reported before.";
            Checks.Warn(RequiresConfirmedAnswers ? throw new InvalidOperationException(problem) : problem);
        }

        var report = new ReportOutcome
        {
            BallotId = ballotId,
            Right = right,
            ReportedBy = reportedBy,
        };
        await SendAsync(report, tenant, cancellationToken);
    }

    /// <summary>Sends an answer with a statement in the same commit, unless it counts already. Returns false if no host has handled it in time.</summary>
    internal async Task<bool> TryAnswerAsync(
        AnswerBallot answer,
        string tenant,
        TimeSpan timeout,
        Statement? alongside,
        CancellationToken cancellationToken
    )
    {
        await PeopleRight.RequireAsync(units, cancellationToken);
        var known = await IfReadableAsync(AnswersAsync(answer.BallotId, tenant, cancellationToken));
        if (known?.Counts(answer) is true)
        {
            return true;
        }

        if (known?.Refusal(answer, known.Last) is { } refusal)
        {
            throw refusal;
        }

        await SendAsync(answer, tenant, cancellationToken, alongside);
        return known is not null && await ConfirmAsync(answer, tenant, known.Last, timeout, cancellationToken);
    }

    /// <summary>Waits until a stored answer counts, and throws why it does not. Returns false if no host has handled it in time.</summary>
    internal Task<bool> ConfirmAsync(
        AnswerBallot answer,
        string? tenant,
        int after,
        TimeSpan timeout,
        CancellationToken cancellationToken
    ) =>
        Confirmation.WaitAsync(
            async () =>
            {
                var answers = await AnswersAsync(answer.BallotId, tenant, cancellationToken);
                return answers.Counts(answer) || (answers.Refusal(answer, after) is { } refusal ? throw refusal : false);
            },
            timeout,
            time,
            cancellationToken
        );

    /// <summary>Reads the answers of a ballot of the tenant, or of any tenant if that is null.</summary>
    internal async Task<BallotAnswers> AnswersAsync(Guid ballotId, string? tenant, CancellationToken cancellationToken)
    {
        var ballot = await queries.FindAsync(ballotId, cancellationToken);
        if (ballot is null || ballot.Tenant != (tenant ?? ballot.Tenant))
        {
            var limit = units.Dialect.TeamLogin is null ? "" : " A team for people sees a ballot only after it has gone to people.";
            throw new ArgumentException($"There is no ballot {ballotId} in the tenant '{tenant}'.{limit}", nameof(ballotId));
        }

        return new BallotAnswers(ballot, await queries.LinesAsync([ballotId], ["people", "answer"], cancellationToken));
    }

    /// <summary>Whether the database has no such ballot, which the request to open it may still change. A team's login cannot tell.</summary>
    private async Task<bool> MayOpenLaterAsync(Guid ballotId, CancellationToken cancellationToken) =>
        units.Dialect.TeamLogin is null && await IfReadableAsync(queries.FindAsync(ballotId, cancellationToken)) is null;

    /// <summary>Returns null if the login may send messages but not read ballots, or if the schema is older than this client.</summary>
    private async Task<T?> IfReadableAsync<T>(Task<T> read)
        where T : class?
    {
        try
        {
            return await read;
        }
        catch (DbException error) when (units.Dialect.IsMissingTable(error) || error.SqlState == DatabaseSetup.NotAllowed)
        {
            return null;
        }
    }
}
