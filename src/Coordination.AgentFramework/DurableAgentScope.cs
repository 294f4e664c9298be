using System.Runtime.CompilerServices;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.AgentFramework;

/// <summary>What an application builds its agent on, for one attempt of a step.</summary>
public sealed class DurableAgentScope
{
    private static readonly ConditionalWeakTable<object, DurableAgentScope> Owners = [];

    internal DurableAgentScope(DurableDefinition definition, IServiceProvider services, AgentContext context)
    {
        (Services, Context, Objects) = (services, context, new StateObjects(context));
        Tools = new DurableTools(definition, context, Objects);
    }

    /// <summary>The attempt's services.</summary>
    public IServiceProvider Services { get; }

    /// <summary>The attempt's context. The build at the program's start, which only shows the tools, gets one that stores nothing.</summary>
    public AgentContext Context { get; }

    internal StateObjects Objects { get; }

    internal DurableTools Tools { get; }

    /// <summary>Returns a client that records the model's answers and the tool calls of each agent that is built on it.</summary>
    /// <param name="client">The provider's client, which is not disposed.</param>
    /// <param name="price">The price by which cost is recorded; null takes it from the price list.</param>
    /// <exception cref="ArgumentException">The client invokes functions itself.</exception>
    public IChatClient Model(IChatClient client, ModelPrice? price = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.GetService<FunctionInvokingChatClient>() is null
            ? new DurableChatClient(Context.Model(client, price), Tools)
            : throw new ArgumentException(
                "The model's client invokes functions, which would bypass the journal. Pass it without UseFunctionInvocation. "
                    + "The agent adds that itself, and the builder may add it to the client that it gets.",
                nameof(client)
            );
    }

    /// <summary>
    /// Keeps an object that tools change, such as a booking, and returns it. Its public properties and fields are restored in place: in a replay, and in
    /// each later turn of a conversation. Its first values are recorded too, so they may be random.
    /// </summary>
    /// <param name="initial">A new object, which the builder has created.</param>
    /// <param name="name">Names its stored values, and must be unique in the agent; null: the name of its type.</param>
    /// <exception cref="ArgumentException">The name is taken.</exception>
    /// <exception cref="PermanentFailure">An earlier call of the builder has passed the same object.</exception>
    public T State<T>(T initial, string? name = null)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(initial);
        if (Owners.GetValue(initial, _ => this) != this)
        {
            throw new PermanentFailure(
                $"All conversations would share this {initial.GetType().Name}. Create it inside the builder, as in scope.State(new ...)."
            );
        }

        Objects.Add(name ?? initial.GetType().Name, initial);
        return initial;
    }
}
