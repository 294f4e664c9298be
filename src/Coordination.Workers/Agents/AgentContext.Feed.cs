namespace Coordination.Workers;

// Text for the run's live feed.
public abstract partial class AgentContext
{
    /// <summary>
    /// Appends to a text of this step, which readers follow with <see cref="RunClient.WatchAsync"/>. It never blocks, and neither the database nor a limit makes it
    /// fail. A replay publishes its text again from the start: readers get nothing twice, and where it differs the text is replaced.
    /// </summary>
    /// <remarks>Compensations, votes and inline agents publish nothing.</remarks>
    /// <param name="text">The next part. A text keeps its first 262,144 characters, and all texts of a step 1,048,576.</param>
    /// <param name="name">Distinguishes up to 100 texts of the step. It is cut to 100 characters.</param>
    public void Publish(string text, string name = "text")
    {
        ArgumentNullException.ThrowIfNull(text);
        ArgumentException.ThrowIfNullOrEmpty(name);
        // What an agent publishes after it has caught a suspension is no part of its text.
        if (text.Length == 0 || Suspension.BlocksCaller)
        {
            return;
        }

        if (SessionIfAny?.Scheduler is { } scheduler)
        {
            scheduler.Publish(text, name);
        }
        else
        {
            Append(text, name);
        }
    }

    private protected abstract void Append(string text, string name);
}
