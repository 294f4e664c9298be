using System.Runtime.ExceptionServices;
using System.Text.Json;
using Coordination.Persistence;
using Coordination.Sagas.Runs;

namespace Coordination.TestHost;

// The calls that let runs go on.
public sealed partial class CoordinationTestHost
{
    private const string Answerer = "test";
    private static readonly TimeSpan MaxAdvance = TimeSpan.FromDays(3_660);

    /// <summary>
    /// Skips time from one due time to the next, and returns when the engine is idle. Runs expire and questions time out as they would in production.
    /// </summary>
    /// <param name="time">Up to ten years. Zero only waits until the engine is idle.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <exception cref="TimeoutException">The engine was still working after <see cref="TestHostOptions.Timeout"/>.</exception>
    public Task AdvanceAsync(TimeSpan time, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(time, MaxAdvance);
        return CallAsync(
            async token =>
            {
                // The real time that steps take comes on top, so that three daily sleeps fit into three days.
                var total = Clock.Skipped + time;
                var idle = await SettleAsync(token);
                for (var isLast = time == TimeSpan.Zero; !isLast; idle = await SettleAsync(token))
                {
                    var (next, end) = (idle.Next, TimeProvider.System.GetUtcNow() + total);
                    isLast = !(next < end);
                    Clock.SkipTo(isLast ? end : next!.Value);
                }

                return idle;
            },
            cancellationToken
        );
    }

    /// <summary>Waits until the engine is idle, answers an open question or a ballot of the run or one of its descendants, and waits again. It skips no wait of a step.</summary>
    /// <param name="runId">The run, usually the root of its tree.</param>
    /// <param name="questionId">The id that the agent gave the question. For a ballot that awaits people, the name of its vote, child run or step.</param>
    /// <param name="answer">Serialized by the agents' JSON rules. For a ballot, one of its options.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <exception cref="InvalidOperationException">No such question is open, or several are. The message says what the run waits for.</exception>
    /// <exception cref="ArgumentException">The answer does not fit the question.</exception>
    public Task AnswerAsync(Guid runId, string questionId, object answer, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(questionId);
        ArgumentNullException.ThrowIfNull(answer);
        return CallAsync(
            async token =>
            {
                var idle = await SettleSubmissionsAsync(token);
                var run = await FindAsync(runId, token);

                var open = (await Runs.GetTreeQuestionsAsync(runId, token)).Where(one => HasName(one.QuestionId, questionId)).ToList();
                if (open is [] && await TryAnswerBallotAsync(runId, questionId, answer, idle, token))
                {
                    return await SettleAsync(token);
                }

                if (open is not [var question])
                {
                    var headline =
                        open.Count > 0 ? $"Run {runId} has {open.Count} open questions '{questionId}'. Answer each with Runs.AnswerAsync."
                        : run is { IsTerminal: true, Status: not RunInfo.Completed }
                            ? $"No question '{questionId}' is open. {new RunFailure(run).Message}"
                        : $"No question '{questionId}' is open. Run {runId} is {run.Status}.";
                    var tree = await TreeAsync(run, token);
                    throw new InvalidOperationException(Report(headline, idle.Describe(tree).Concat(Errors.Of(tree))));
                }

                await Runs.AnswerAsync(question.RunId, question.StepId, question.QuestionId, answer, Answerer, token);
                return await SettleAsync(token);
            },
            cancellationToken
        );
    }

#pragma warning disable RS0026 // The first parameter is required, and decides between the overloads.
    /// <summary>Skips time until the run has ended, and returns it, whatever its status.</summary>
    /// <exception cref="InvalidOperationException">Time alone cannot take the run further before its deadline. The message says what it waits for.</exception>
    /// <exception cref="TimeoutException">The engine was still working after <see cref="TestHostOptions.Timeout"/>.</exception>
    public Task<RunInfo> RunToEndAsync(Guid runId, CancellationToken cancellationToken = default) =>
        CallAsync(
            async token =>
            {
                while (true)
                {
                    var idle = await SettleSubmissionsAsync(token);
                    var run = await FindAsync(runId, token);
                    if (run.IsTerminal)
                    {
                        await SettleAsync(token);
                        return run;
                    }

                    // Compensation continues after the deadline.
                    var deadline = run is { Status: RunInfo.Running, DeadlineAt: { } at } ? at : DateTimeOffset.MaxValue;
                    var tree = await TreeAsync(run, token);
                    if (!idle.CanContinue(tree, deadline, await Runs.GetQuestionsAsync(cancellationToken: token)))
                    {
                        // A short wait may have ended by itself during these reads.
                        if (idle.Next <= Clock.GetUtcNow())
                        {
                            continue;
                        }

                        throw new InvalidOperationException(
                            Report(
                                $"Run {runId} cannot go on before its deadline, {run.DeadlineAt:u}. Give it what it waits for, or let it expire with AdvanceAsync.",
                                idle.Describe(tree).Concat(await DeadLettersAsync(token)).Concat(Errors.Of(tree))
                            )
                        );
                    }

                    Clock.SkipTo(idle.Next!.Value);
                }
            },
            cancellationToken
        );

    /// <summary>Skips time until the run has ended, and returns its output.</summary>
    /// <exception cref="RunFailure">The run ended without completing. The stack trace begins with the exceptions of the tree's agents.</exception>
    /// <inheritdoc cref="RunToEndAsync(Guid, CancellationToken)"/>
    public async Task<RunOutput<TOutput>> RunToEndAsync<TOutput>(RunHandle<TOutput> run, CancellationToken cancellationToken = default)
    {
        var ended = await RunToEndAsync(run.RunId, cancellationToken).ConfigureAwait(false);
        if (ended.Status == RunInfo.Completed)
        {
            return new(ended.OnlyOutput<TOutput>(), ended);
        }

        var errors = string.Join('\n', await ErrorsOfAsync(ended, cancellationToken).ConfigureAwait(false));
        throw errors.Length == 0 ? new RunFailure(ended) : ExceptionDispatchInfo.SetRemoteStackTrace(new RunFailure(ended), errors);
    }
#pragma warning restore RS0026

    /// <summary>Makes one pass of the repairs and of retention, whose intervals take real time, and waits until the engine is idle.</summary>
    /// <remarks>Skipping alone does not do this, because a test reads its runs however long ago they have ended.</remarks>
    internal Task SweepAsync(CancellationToken cancellationToken) =>
        CallAsync(
            async token =>
            {
                var workers = Services.GetRequiredService<WorkerOptions>();
                await Services.GetRequiredService<WaitSweep>().SweepAsync(token);
                await Services.GetRequiredService<RunRetention>().SweepAsync(token);
                await Services.GetRequiredService<RetentionSweep>().SweepAsync(token);
                await Services.GetRequiredService<EffectRetention>().SweepAsync(token);
                await Services.GetRequiredService<ClaimStore>().CleanAsync(workers.KeepClosedClaims, int.MaxValue, token);
                return await SettleAsync(token);
            },
            cancellationToken
        );

    /// <summary>A name that a step uses again gets a number.</summary>
    private static bool HasName(string? id, string name) => id == name || id?.StartsWith($"{name}#", StringComparison.Ordinal) is true;

    /// <summary>Returns false unless exactly one ballot of this name awaits people in the run's tree.</summary>
    private async Task<bool> TryAnswerBallotAsync(
        Guid runId,
        string name,
        object answer,
        IdleState idle,
        CancellationToken cancellationToken
    )
    {
        var named = idle.Steps.Where(step => HasName(step.Call ?? step.StepId, name)).Select(step => step.BallotId).ToList();
        if (!named.Exists(ballot => ballot is not null))
        {
            return false;
        }

        var inbox = Services.GetRequiredService<PeopleInbox>();
        if ((await inbox.BallotsOfAsync(runId, cancellationToken)).FindAll(one => named.Contains(one.Ballot!.BallotId)) is not [var item])
        {
            return false;
        }

        var option = answer is JsonElement { ValueKind: JsonValueKind.String } json ? json.GetString() : answer;
        await inbox.AnswerAsync(item, option, Answerer, cancellationToken);
        return true;
    }

    /// <summary>Also skips the seconds until a submission that names an unknown agent is rejected.</summary>
    private async Task<IdleState> SettleSubmissionsAsync(CancellationToken cancellationToken)
    {
        var idle = await SettleAsync(cancellationToken);
        for (; idle.DefersSubmission; idle = await SettleAsync(cancellationToken))
        {
            Clock.SkipTo(idle.Next!.Value);
        }

        return idle;
    }

    private async Task<RunInfo> FindAsync(Guid runId, CancellationToken cancellationToken) =>
        await Runs.GetAsync(runId, cancellationToken)
        ?? throw new InvalidOperationException(Report($"This host has no run {runId}.", await DeadLettersAsync(cancellationToken)));

    private Task<Guid[]> TreeAsync(RunInfo run, CancellationToken cancellationToken) =>
        new RunTreeQueries(Units).WithDescendantsAsync(run.JoinedRunId ?? run.RunId, cancellationToken);

    private Task<IReadOnlyList<string>> DeadLettersAsync(CancellationToken cancellationToken) =>
        Units.QueryAsync(
            $"SELECT message_type, detail FROM coordination.dead_letter WHERE state = 'open' ORDER BY id",
            row => $"Message {row.TextOrNull("message_type")} is a dead letter: {row.TextOrNull("detail")}",
            cancellationToken
        );
}
