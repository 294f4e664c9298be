using System.Text.Json.Nodes;

namespace Coordination.Workers;

// A question is one of the step's waits, and its answer belongs to one request with one text.
internal sealed partial class StepQuestions
{
    private const string UnusedNote = " The step has changed since the last such question, and has not made that call.";

    public Task<T> AskAsync<T>(string questionId, string question, QuestionTerms terms, CancellationToken cancellationToken) =>
        AskAsync<T>(questionId, question, terms, tool: null, cancellationToken);

    public T AskBlocking<T>(StepScheduler scheduler, string questionId, string question, QuestionTerms terms)
    {
        var request = session!.Policy.BlockingQuestion(new Request(RequestKind.Question, questionId, HashOf(questionId, question)));
        return scheduler.Current.Scope.Threads.Block(ScheduleAsync<T>(request, question, terms, isBlocking: true, CancellationToken.None));
    }

    /// <summary>Asks a question. The text of one that approves a tool's call ends with its number among those of its id.</summary>
    private Task<T> AskAsync<T>(
        string questionId,
        string question,
        QuestionTerms terms,
        string? tool,
        CancellationToken cancellationToken
    ) =>
        session is not { Policy.HasHistory: true }
            ? AskWithoutHistoryAsync<T>(questionId, question, terms, cancellationToken)
            : ScheduleAsync<T>(
                new Request(RequestKind.Question, questionId, HashOf(questionId, terms.Identify(question))) { Tool = tool },
                question,
                terms,
                isBlocking: false,
                cancellationToken
            );

    private Task<T> ScheduleAsync<T>(
        Request request,
        string question,
        QuestionTerms terms,
        bool isBlocking,
        CancellationToken cancellationToken
    )
    {
        var (scheduler, questionId, rank) = (session!.Scheduler, request.Name, session.QuestionRank);
        return session.ScheduleAsync(
            request with
            {
                Content = () => new JsonObject { ["text"] = question, ["subject"] = Divergence.NodeOf(terms.Subject) },
            },
            added =>
            {
                var number = scheduler.History.FirstUnused(1, one => QuestionIds.Numbered(questionId, one));
                return added with
                {
                    Key = added.Key ?? QuestionIds.Numbered(questionId, number),
                    Value = request.Tool is null ? null : Again(number) + (IsUnused(questionId, number - 1) ? UnusedNote : ""),
                };
            },
            async call =>
            {
                call.Token.ThrowIfCancellationRequested();
                var fault =
                    call.Recorded is null && terms.Form?.CheckAsync is { } check && answers.TryGetValue(call.Request.Key!, out var answer)
                        ? await check(answer)
                        : null;
                if (Unanswered(call.Request.Key!, question + call.Request.Value, terms, out T? value, fault) is not { } open)
                {
                    call.At = scheduler.Settings.Replay.SentAt;
                    return value!;
                }

                if (call.Recorded is not null)
                {
                    throw new PermanentFailure($"The answer does not fit {typeof(T).Name}.");
                }

                call.IsBlocking = isBlocking;
                await suspension.IdleAsync(new Wait.Answer(open) { Rank = rank }, TimeSpan.Zero, call.Token);
                throw suspension.Raise(open);
            },
            cancellationToken
        );
    }

    /// <summary>Returns the hash of a question's text, or that of the recorded question which differs only in its <see cref="LineEnds"/>.</summary>
    private string HashOf(string questionId, string text)
    {
        var own = Digest.Of(text);
        if (!text.Contains('\n', StringComparison.Ordinal))
        {
            return own;
        }

        lock (session!.Scheduler.Gate)
        {
            var recorded = session.Scheduler.History.LoadedNamed(RequestKind.Question, questionId).Select(state => state.Request.Hash);
            return LineEnds.All.Select(end => Digest.Of(LineEnds.With(end, text))).Prepend(own).FirstOrDefault(recorded.Contains) ?? own;
        }
    }

    /// <summary>Whether a changed path has left an earlier question behind, and nothing was done after it.</summary>
    private bool IsUnused(string questionId, int number) =>
        session!.Scheduler is var scheduler
        && number > 0
        && scheduler.History.FindLoaded(QuestionIds.Numbered(questionId, number)) is { } earlier
        && (earlier.IsWithdrawn || scheduler.Current.Scope.Replay.Matcher.IsUnmatched(earlier))
        && !(scheduler.History.LastAct?.Number > earlier.Number);

    /// <summary>Without a history, only the id can bind the answer to the text and the subject.</summary>
    private async Task<T> AskWithoutHistoryAsync<T>(
        string questionId,
        string question,
        QuestionTerms terms,
        CancellationToken cancellationToken
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        var digest = Digest.Of($"{questionId}\n{terms.Identify(question)}");
        return Ask<T>($"{questionId[..Math.Min(questionId.Length, 70)]}:{digest}", question, terms);
    }
}
