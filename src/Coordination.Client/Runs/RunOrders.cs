using System.Data.Common;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>What people and programs tell runs that are there, each with the commit of a unit of work.</summary>
internal sealed class RunOrders(IUnitOfWorkFactory units, EnvelopeFactory envelopes)
{
    private const string UniqueViolation = "23505";
    private const int MostTries = 10;

    private readonly LeftEffects left = new(units);
    private readonly EffectClient effects = new(units);

    public void Cancel(IUnitOfWork work, Guid runId, string tenant, string requestedBy, string? note, bool force, bool urgent) =>
        Send(
            work,
            new CancelRun
            {
                RunId = runId,
                RequestedBy = requestedBy,
                Note = note,
                Force = force ? true : null,
            },
            About(runId, tenant),
            urgent
        );

    public void Undo(IUnitOfWork work, Guid runId, string tenant, string requestedBy, string? note) =>
        Send(
            work,
            new UndoRun
            {
                RunId = runId,
                RequestedBy = requestedBy,
                Note = note,
            },
            About(runId, tenant)
        );

    public void Answer(IUnitOfWork work, Guid runId, string tenant, string stepId, string questionId, object answer, string answeredBy) =>
        Send(
            work,
            new InputAnswered
            {
                RunId = runId,
                StepId = stepId,
                QuestionId = questionId,
                Answer = JsonOf(answer),
                AnsweredBy = answeredBy,
            },
            About(runId, tenant) with
            {
                StepId = stepId,
            }
        );

    /// <summary>
    /// Commits an answer about an effect whose run is over. The first answer counts: a later one, or one about an earlier call, does nothing.
    /// </summary>
    /// <returns>False where the journal knows neither the question nor a doubt of the step: an agent without a journal has asked.</returns>
    /// <exception cref="ArgumentException">The step has effects in doubt, and the question is about no effect of the run.</exception>
    public async Task<bool> SettleOnceAsync(
        Guid runId,
        string tenant,
        string stepId,
        string questionId,
        object answer,
        string answeredBy,
        CancellationToken cancellationToken
    )
    {
        for (var tries = 1; ; tries++)
        {
            var all = await effects.ListAsync(runId, limit: int.MaxValue, cancellationToken: cancellationToken);
            var effect = all.FirstOrDefault(one =>
                questionId.StartsWith($"{InputRequired.EffectQuestion}{one.Key}:", StringComparison.Ordinal)
            );
            if (effect is null && all.FirstOrDefault(one => one.StepId == stepId && LeftEffects.IsInDoubt(one.Status)) is { } open)
            {
                // The run would take any such answer for the end of its doubt.
                throw new ArgumentException(
                    $"The question does not refer to an effect of run {runId}. Step {stepId} waits for an answer to '{open.QuestionId}'.",
                    nameof(questionId)
                );
            }

            if (effect is null || effect.QuestionId != questionId || !LeftEffects.IsInDoubt(effect.Status))
            {
                return effect is not null;
            }

            try
            {
                await using var work = units.Create();
                await SettleAsync(work, tenant, effect, answer, answeredBy, cancellationToken);
                await work.CommitAsync(cancellationToken);
                return true;
            }
            catch (Exception error)
                when (tries < MostTries
                    && error is GuardFailedException { Guard: LeftEffects.Changed } or DbException { SqlState: UniqueViolation }
                )
            {
                // Somebody else wrote to the journal at the same moment: the next look shows whether the doubt is left.
            }
        }
    }

    /// <summary>Writes down what a person says of an effect whose run is over, and tells the run.</summary>
    public async Task SettleAsync(
        IUnitOfWork work,
        string tenant,
        EffectInfo effect,
        object answer,
        string answeredBy,
        CancellationToken cancellationToken
    )
    {
        var said =
            EffectAnswer.Read(JsonOf(answer))
            ?? throw new ArgumentException("The verdict must be happened, did-not-happen or compensate.", nameof(answer));
        await left.SettleAsync(work, effect, said, answeredBy, cancellationToken);
        Answer(work, effect.RunId, tenant, effect.StepId, effect.QuestionId, answer, answeredBy);
        if (said.Verdict == EffectVerdict.Compensate)
        {
            Undo(work, effect.RunId, tenant, answeredBy, said.Note);
        }
    }

    /// <param name="work">With its commit.</param>
    /// <param name="message">What is said.</param>
    /// <param name="envelope">Of the message.</param>
    /// <param name="urgent">It goes before others.</param>
    /// <param name="sentBy">The team in whose name a host says it; null: in its own.</param>
    /// <exception cref="ArgumentException">The message would break its contract, and be parked where the caller does not look.</exception>
    public static void Send(IUnitOfWork work, object message, Envelope envelope, bool urgent = false, string? sentBy = null)
    {
        if (ContractReader.Check(message) is [var problem, ..])
        {
            throw new ArgumentException(problem.Message, nameof(message));
        }

        work.Send(Team.SentBy(sentBy, ContractOutgoing.To(Wire.RunsEndpoint, message, envelope) with { Urgent = urgent }));
    }

    /// <summary>Serializes an answer as the agent will get it.</summary>
    public static JsonElement JsonOf(object answer) => JsonSerializer.SerializeToElement(answer, answer.GetType(), AgentJson.Options);

    private Envelope About(Guid runId, string tenant) => envelopes.Root(runId, tenant) with { RunId = runId };
}
