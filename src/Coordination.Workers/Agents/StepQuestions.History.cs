namespace Coordination.Workers;

// Strict replay: a question is one of the step's waits, and its answer belongs to one request with one text.
internal sealed partial class StepQuestions
{
    public Task<T> AskAsync<T>(string questionId, string question, TimeSpan? openFor, CancellationToken cancellationToken) =>
        AskAsync<T>(questionId, question, openFor, ending: null, cancellationToken);

    /// <summary>Asks a question whose text may end with its number among those of its id.</summary>
    private Task<T> AskAsync<T>(
        string questionId,
        string question,
        TimeSpan? openFor,
        Func<int, string>? ending,
        CancellationToken cancellationToken
    )
    {
        if (session?.Scheduler is not { } scheduler)
        {
            return AskWithoutHistoryAsync<T>(questionId, question, cancellationToken);
        }

        return session.ScheduleAsync(
            new Request(RequestKind.Question, questionId, Digest.Of(question)),
            added =>
            {
                var number = Enumerable
                    .Range(1, int.MaxValue - 1)
                    .First(one => scheduler.History.Find(QuestionIds.Numbered(questionId, one)) is null);
                return added with { Key = QuestionIds.Numbered(questionId, number), Value = ending?.Invoke(number) };
            },
            async call =>
            {
                call.Token.ThrowIfCancellationRequested();
                if (Unanswered(call.Request.Key!, question + call.Request.Value, openFor, out T? value) is not { } open)
                {
                    call.At = scheduler.Settings.Replay.SentAt;
                    return value!;
                }

                if (call.Recorded is not null)
                {
                    throw new PermanentFailure($"The answer does not fit {typeof(T).Name}.");
                }

                await suspension.IdleAsync(new Wait.Answer(open), TimeSpan.Zero, call.Token);
                throw suspension.Raise(open);
            },
            cancellationToken
        );
    }

    /// <summary>Without a history, only the id can bind the answer to the text.</summary>
    private async Task<T> AskWithoutHistoryAsync<T>(string questionId, string question, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return Ask<T>($"{questionId[..Math.Min(questionId.Length, 70)]}:{Digest.Of($"{questionId}\n{question}")}", question, openFor: null);
    }
}
