using System.ComponentModel;

namespace Coordination.Workers;

// Questions to people.
public abstract partial class AgentContext
{
    /// <summary>The same as <see cref="AskPerson{T}"/>.</summary>
    /// <inheritdoc cref="AskPerson{T}"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public T Ask<T>(string questionId, string question, TimeSpan? openFor = null) => AskPerson<T>(questionId, question, openFor);

    /// <summary>
    /// Returns a person's answer to a question. Without one it suspends the attempt with <see cref="InputRequiredException"/>, and the step waits durably
    /// without a slot. When the answer arrives, a new attempt starts from the agent's first line and this call returns it. An answer that does not fit
    /// <typeparamref name="T"/> is refused, and the question stays open.
    /// </summary>
    /// <param name="questionId">
    /// Names the question within the step, 1 to 100 characters. Reusing the id with another text in the same attempt asks a new question, <c>id#2</c>.
    /// </param>
    /// <param name="question">For a person or agent to read, 1 to 32,000 characters.</param>
    /// <param name="openFor">How long the question stays open; null: until the run's deadline.</param>
    /// <exception cref="InputRequiredException">There is no answer yet. Catching it changes nothing: the attempt is suspended.</exception>
    /// <exception cref="PermanentFailure">The question is too long.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public T AskPerson<T>(string questionId, string question, TimeSpan? openFor = null)
    {
        CheckQuestion(questionId, question);
        return SessionIfAny is { Policy.HasHistory: true, Scheduler: var scheduler }
            ? Questions.AskBlocking<T>(scheduler, questionId, question, new(openFor))
            : Questions.Ask<T>(questionId, question, new(openFor));
    }

    /// <summary>
    /// Waits durably for a person's answer, which covers only the text and the subject that the person saw. The question is one wait
    /// among others: parallel branches go on, and <see cref="WithTimeoutAsync"/> can withdraw it.
    /// </summary>
    /// <param name="questionId">Names the question within the step, 1 to 100 characters. The id that people answer may have a suffix.</param>
    /// <param name="question">The question.</param>
    /// <param name="cancellationToken">Withdraws the question.</param>
    /// <exception cref="ArgumentException">The assignee, the default or the reminder is invalid.</exception>
    /// <exception cref="PermanentFailure">The text, the subject or the default answer is too large.</exception>
    public Task<T> AskPersonAsync<T>(string questionId, PersonQuestion<T> question, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(question);
        CheckQuestion(questionId, question.Text);
        var terms = QuestionTerms.Of(question, WarnOrRefuse, DefaultsOfStep.SortsSets);
        return question.Reminder is { } reminder && Session.Policy.AdmitsReminder(questionId)
            ? AskAndRemindAsync(AskAsync, reminder.After, reminder.Send, cancellationToken)
            : AskAsync(cancellationToken);

        Task<T> AskAsync(CancellationToken token) => Questions.AskAsync<T>(questionId, question.Text, terms, token);
    }

    /// <summary>Unlike a timeout, the reminder leaves the question open, so that it keeps its id and the time of its default.</summary>
    private async Task<T> AskAndRemindAsync<T>(
        Func<CancellationToken, Task<T>> ask,
        TimeSpan after,
        Func<CancellationToken, Task> remind,
        CancellationToken cancellationToken
    )
    {
        using var waits = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            var (answer, due) = (ask(waits.Token), StartSleepAsync(after, isTimeLimit: true, waits.Token));
            if (await Task.WhenAny(answer, due) == due && due.IsCompletedSuccessfully)
            {
                var reminding = remind(waits.Token);
                if (await Task.WhenAny(reminding, answer) == answer)
                {
                    CancelUnlessSuspended();
                }

                try
                {
                    await reminding;
                }
                catch (OperationCanceledException) when (waits.IsCancellationRequested)
                {
                    // The answer has made the rest of the reminder needless.
                }
            }

            return await answer;
        }
        finally
        {
            CancelUnlessSuspended();
        }

        // Synchronous, because a hop to another thread would be an await that the history does not record.
        void CancelUnlessSuspended()
        {
            if (!Suspension.BlocksCaller)
            {
                waits.Cancel();
            }
        }
    }

    private static void CheckQuestion(string questionId, string question)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(questionId);
        ArgumentException.ThrowIfNullOrWhiteSpace(question);
        if (questionId.StartsWith(Contracts.V1.InputRequired.EffectQuestion, StringComparison.Ordinal))
        {
            throw new ArgumentException(
                $"Ids that begin with '{Contracts.V1.InputRequired.EffectQuestion}' are reserved for questions about effects in doubt. Use another id.",
                nameof(questionId)
            );
        }

        if (questionId == Contracts.V1.InputRequired.MoreRunsQuestion)
        {
            throw new ArgumentException(
                $"The id '{questionId}' is reserved for approving more child runs. Use another id.",
                nameof(questionId)
            );
        }
    }
}
