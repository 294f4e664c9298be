using System.Collections.Concurrent;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Workers;

// Domain events.
public abstract partial class AgentContext
{
    /// <summary>The events of an inline agent, which has no history.</summary>
    private ConcurrentQueue<StepEvent> InlineEvents => LazyInitializer.EnsureInitialized(ref field!);

    /// <summary>
    /// Emits a domain event for MassTransit consumers. The host publishes it in the commit that accepts the step's result, so an attempt that fails or is
    /// suspended publishes nothing. Delivery is at least once, under one message id. Compensation does not recall an event.
    /// </summary>
    /// <param name="message">A class or record in a namespace. A step may emit 20 events with 32 KB in all.</param>
    /// <exception cref="PermanentFailure">The type cannot be an event, JSON would lose a member, a limit is exceeded, or the caller is a compensation or a vote.</exception>
    /// <exception cref="ArgumentException">The message cannot be written as JSON.</exception>
    public void Emit<T>(T message)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(message);
        var json = StoredValue.Written(
            message,
            message.GetType(),
            $"The event {message.GetType().Name}",
            () => DomainEvents.Write(message)
        );
        var emitted = new StepEvent { Type = DomainEvents.TypeNameOf(message.GetType()), Message = json };
        var nameFault =
            !EventRules.IsType(emitted.Type) || DomainEvents.IsRenamed(message.GetType())
                ? "its type must be in a namespace and have an ASCII name, without type arguments, [EntityName] and [MessageUrn]"
                : null;
        EmitChecked(message.GetType().Name, emitted, nameFault, () => LossIn(message, emitted));
    }

    /// <summary>Emits an event of an agent in another language.</summary>
    internal void Emit(string type, JsonElement message) =>
        EmitChecked(
            Text.Bounded(type, 200),
            new StepEvent { Type = type, Message = message },
            EventRules.IsType(type) ? null : "its name must have the form Namespace:Type",
            loss: () => null
        );

    private void EmitChecked(string name, StepEvent emitted, string? nameFault, Func<string?> loss)
    {
        var fault = !MayEmit
            ? "a compensation or a vote has no result to publish it with"
            : nameFault ?? SessionIfAny?.Policy.EmitFault ?? EventRules.Fault([.. Events, emitted]) ?? loss();
        if (fault is not null)
        {
            throw EffectScope.Nested(new PermanentFailure($"{name} was not emitted: {fault}.", ReasonCode.ContractInvalid));
        }

        if (SessionIfAny is { } session)
        {
            session.Scheduler.Emit(emitted);
        }
        else
        {
            InlineEvents.Enqueue(emitted);
        }
    }

    internal bool MayEmit { get; init; } = true;

    /// <summary>The events that the step's result would carry now.</summary>
    internal IReadOnlyList<StepEvent> Events =>
        SessionIfAny is { } session
            ? session.Scheduler.Events(key => session.Find(key)?.Status == EffectStatus.Succeeded)
            : [.. InlineEvents];

    /// <summary>Names a member that a consumer with the same type would not get. Of any other loss it warns, because the consumer may have a type of its own.</summary>
    private string? LossIn(object message, StepEvent emitted)
    {
        var loss = ValueLoss.Between(message, () => DomainEvents.Read(emitted.Message, message.GetType()));
        if (loss is null)
        {
            return null;
        }

        var fault =
            $"MassTransit's JSON does not restore {loss.Phrase}; make that a public property of a concrete type, with a public setter or a constructor parameter";
        if (loss.Kind == LossKind.Changed)
        {
            return fault;
        }

        WarnOrRefuse(new($"The event {message.GetType().Name} would not arrive equal: {fault}.", loss.Kind));
        return null;
    }
}
