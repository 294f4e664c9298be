using Microsoft.Extensions.Logging;

namespace Coordination.Persistence;

/// <summary>
/// Collects the messages of a scope's endpoints in its <see cref="BusOutbox"/>. Code that has resolved that outbox discards them on purpose by not committing.
/// Other code cannot know that they need a commit, so their loss is logged.
/// </summary>
internal sealed partial class ScopeOutbox(IUnitOfWorkFactory units, ILogger<BusOutbox> logger) : IDisposable, IAsyncDisposable
{
    private readonly BusOutbox outbox = new(units);
    private readonly HashSet<Type> types = [];
    private bool isHandedOut;

    /// <summary>Returns the outbox for the container, which then disposes it.</summary>
    public BusOutbox HandOut()
    {
        isHandedOut = true;
        return outbox;
    }

    public void Add(OutgoingMessage message, Type type)
    {
        outbox.Work.Send(message);
        lock (types)
        {
            types.Add(type);
        }
    }

    public ValueTask DisposeAsync()
    {
        if (isHandedOut)
        {
            return ValueTask.CompletedTask;
        }

        foreach (var type in types)
        {
            NotSent(logger, type.FullName);
        }

        return outbox.DisposeAsync();
    }

    // An outbox that was never handed out has no open transaction, so its disposal does not wait.
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    [LoggerMessage(
        7812,
        LogLevel.Error,
        "A message of type {MessageType} was not sent: the scope's IPublishEndpoint and ISendEndpointProvider store messages in its BusOutbox, which was not committed. "
            + "In an agent, call context.Emit. Otherwise call BusOutbox.CommitAsync, send with IBus, or call Isolate() in AddCoordination to leave these endpoints to the application's own bus"
    )]
    private static partial void NotSent(ILogger logger, string? messageType);
}
