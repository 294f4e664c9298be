using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>The questions that an attempt asks people: each returns its answer, or suspends the attempt until there is one.</summary>
internal sealed partial class StepQuestions(
    IReadOnlyDictionary<string, JsonElement> answers,
    QuestionIds ids,
    Suspension suspension,
    EffectSession? session
)
{
    public T Ask<T>(string questionId, string question, QuestionTerms terms)
    {
        if (Unanswered(ids.Of(questionId, question), question, terms, out T? value) is not { } open)
        {
            return value!;
        }

        ids.Record(questionId);
        throw suspension.Raise(open);
    }

    /// <summary>Returns the question to ask, or null if it has a valid answer.</summary>
    private InputRequiredException? Unanswered<T>(
        string id,
        string question,
        QuestionTerms terms,
        out T? value,
        string? foreignFault = null
    )
    {
        value = default;
        var note = "";
        if (answers.TryGetValue(id, out var answer))
        {
            var fault = AgentValue.TryRead<T>(answer, "answer", out value, out var problem)
                ? terms.Form?.FaultOf(answer) ?? foreignFault
                : problem!.Message;
            if (fault is null)
            {
                return null;
            }

            note = $"The last answer was refused ({Text.Bounded(fault, 300).TrimEnd('.')}). ";
        }

        if (
            terms.Tool is { } tool
            && (question.Length > InputRequired.MaxQuestionLength || JsonSize.AsSent(terms.Subject) > InputRequired.MaxValueBytes)
        )
        {
            throw suspension.Raise(
                new PermanentFailure(
                    $"A call of {Text.Bounded(tool, 100)} needs approval, but a person can be shown only "
                        + $"{InputRequired.MaxValueBytes / 1024} KB of its arguments, so it was not made. Tell the model in the tool's description to "
                        + "split large work into several calls, or let the tool take a reference.",
                    ReasonCode.ContractInvalid
                )
            );
        }

        if (question.Length > InputRequired.MaxQuestionLength)
        {
            // Raised like the question itself: an agent that catches it must not go on as if it had an answer.
            throw suspension.Raise(
                new PermanentFailure(
                    $"Question '{id}' has {question.Length:N0} characters; at most {InputRequired.MaxQuestionLength:N0} can be shown. Store the text elsewhere and ask with a reference.",
                    ReasonCode.ContractInvalid
                )
            );
        }

        if (Math.Max(JsonSize.AsSent(terms.Subject), JsonSize.AsSent(terms.DefaultAnswer)) is > InputRequired.MaxValueBytes and var bytes)
        {
            throw suspension.Raise(
                new PermanentFailure(
                    $"The subject or the default answer of question '{id}' has {bytes:N0} bytes; at most {InputRequired.MaxValueBytes:N0} are allowed. Store the data elsewhere and ask with a reference.",
                    ReasonCode.ContractInvalid
                )
            );
        }

        var text = note.Length + question.Length <= InputRequired.MaxQuestionLength ? note + question : question;
        var schema = terms.Form is { } form ? JsonSerializer.SerializeToNode(form.Schema) : AgentJson.SchemaOf<T>();
        return new InputRequiredException(id, text, schema, terms.OpenFor)
        {
            Subject = terms.Subject,
            Assignee = terms.Assignee,
            DefaultAnswer = terms.DefaultAnswer,
            AskedAt = session?.Scheduler.Settings.Now(),
            IsFromAgent = true,
            RefusesAnswer = note.Length > 0,
        };
    }
}
