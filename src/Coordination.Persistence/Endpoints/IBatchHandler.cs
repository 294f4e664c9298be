using Coordination.Contracts;
using MassTransit;

namespace Coordination.Persistence;

/// <summary>Handles an endpoint's most frequent messages in batches, with the code that its consumer or saga runs in the pipeline.</summary>
internal interface IBatchHandler
{
    /// <summary>The consumer or saga that handles these messages in the pipeline. Both paths derive the same inbox key from its name.</summary>
    Type Consumer { get; }

    bool Takes(string contract);

    /// <summary>Reads the rows that the messages need, and keeps each as its message's <see cref="BatchMessage.State"/>.</summary>
    Task LoadAsync(PostgresBatch work, IReadOnlyList<BatchMessage> messages) => Task.CompletedTask;

    /// <summary>Adds a message's writes to the batch. If it returns false or throws, they are discarded, and the pipeline handles the message.</summary>
    ValueTask<bool> TryHandleAsync(PostgresBatch work, BatchMessage message);

    /// <summary>Reports that the commit of a batch has failed.</summary>
    void Failed() { }
}

/// <summary>A message of a batch that has passed the guard.</summary>
internal sealed class BatchMessage(ReceiveContext context, InboxKey key, object body, Envelope envelope)
{
    public ReceiveContext Context => context;

    public InboxKey Key => key;

    public object Body => body;

    public Envelope Envelope => envelope;

    /// <summary>What the handler holds for the message. If it is disposable, it is disposed when the message leaves the batch.</summary>
    public object? State { get; set; }
}
