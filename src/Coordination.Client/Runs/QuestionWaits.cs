using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>Waits until a run tree asks a question or its run ends.</summary>
internal sealed class QuestionWaits(RunQueries queries, RunResults results, TimeProvider time)
{
    private const int Capacity = 4_096;
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(500);

    private readonly Lock gate = new();

    /// <summary>The questions that this client has answered last. Each stays open until a host has read the answer. One that is asked again has a later attempt.</summary>
    private readonly Queue<(Guid RunId, string StepId, string QuestionId, int Attempt)> answered = new();

    public void NoteAnswer(InputRequired question)
    {
        lock (gate)
        {
            if (answered.Count == Capacity)
            {
                answered.Dequeue();
            }

            answered.Enqueue((question.RunId, question.StepId, question.QuestionId, question.Attempt));
        }
    }

    /// <summary>Returns the first result of a search that is repeated while the run lasts; null if the run has ended.</summary>
    public async Task<T?> WaitAsync<T>(Guid runId, TimeSpan timeout, Func<Task<T?>> find, CancellationToken cancellationToken)
        where T : class
    {
        using var decided = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task end = results.WaitAsync(runId, timeout, decided.Token);
        try
        {
            for (var pause = FirstPause; ; pause = pause * 1.5 < LongestPause ? pause * 1.5 : LongestPause)
            {
                var isOver = end.IsCompleted;
                if (!end.IsCompletedSuccessfully && await UnlessOutageAsync(find) is { } found)
                {
                    return found;
                }

                if (isOver)
                {
                    if (
                        end.Exception?.InnerException is TimeoutException { InnerException: null } late
                        && await results.FindAsync(runId, cancellationToken) is null
                    )
                    {
                        throw new TimeoutException($"{late.Message} A team's login sees the end only of the runs that it has submitted.");
                    }

                    await end;
                    return null;
                }

                await end.WaitAsync(pause, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        finally
        {
            await decided.CancelAsync();
            await end.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns the first open question of a run's tree that this client has not answered.</summary>
    public async Task<OpenQuestion?> FindAsync(Guid runId, CancellationToken cancellationToken)
    {
        foreach (var open in await queries.TreeQuestionsAsync(runId, cancellationToken))
        {
            if (!await IsAnsweredAsync(open, cancellationToken))
            {
                return open;
            }
        }

        return null;
    }

    private static async Task<T?> UnlessOutageAsync<T>(Func<Task<T?>> find)
        where T : class
    {
        try
        {
            return await find();
        }
        catch (Exception error) when (Outage.Is(error))
        {
            // The wait for the run's end reports an outage that outlasts the timeout.
            return null;
        }
    }

    private async Task<bool> IsAnsweredAsync(OpenQuestion open, CancellationToken cancellationToken)
    {
        var id = (open.RunId, open.StepId, open.QuestionId);
        int? attempt;
        lock (gate)
        {
            attempt = answered.Where(one => (one.RunId, one.StepId, one.QuestionId) == id).Max(one => (int?)one.Attempt);
        }

        // The step may have asked again between the two reads, so the text must be that of the later attempt too.
        return attempt is not null
            && !(
                (await queries.AskedAsync([open.RunId], cancellationToken)).GetValueOrDefault(id) is { } asked
                && asked.Attempt > attempt
                && (await queries.QuestionsAsync(open.RunId, cancellationToken)).Contains(open)
            );
    }
}
