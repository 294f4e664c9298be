namespace Coordination.Workers;

// Named values that readers get while the step runs or waits.
public abstract partial class AgentContext
{
    /// <summary>
    /// Shows a value, which <see cref="RunClient.GetStateAsync{T}"/> and the monitor read while the run executes or waits, and after its end.
    /// The last value of a name wins. It is stored within about a second, and before the step is suspended or ends.
    /// </summary>
    /// <remarks>The call never blocks, and is no part of the step's history. A replay does not bring back older values. A vote shows nothing.</remarks>
    /// <param name="name">1 to 100 characters. A step can show up to 100 names.</param>
    /// <param name="value">Up to 64 KB as JSON.</param>
    /// <exception cref="ArgumentException">The name or the value is past a limit, or the value cannot be written as JSON.</exception>
    /// <exception cref="InvalidOperationException">The agent is inline.</exception>
    public void Show<T>(string name, T value)
    {
        var session =
            SessionIfAny
            ?? throw new InvalidOperationException(
                $"Agent type '{AgentType}' is registered as Inline, so it has no journal for shown values. Remove AgentOptions.Inline."
            );
        if (!ShownState.IsName(name))
        {
            throw new ArgumentException(
                $"The name of a shown value must be 1 to {ShownState.MaxNameLength} characters, without control characters.",
                nameof(name)
            );
        }

        // A vote is sealed, and code that has caught a suspension is executed again.
        if (session.IsVote || Suspension.BlocksCaller)
        {
            return;
        }

        var json = StoredValue.WriteBytes(value, $"The shown {typeof(T).Name}", session.WarnOrRefuse);
        if (json.Length > ShownState.MaxBytes)
        {
            throw new ArgumentException(
                $"'{name}' has {json.Length:N0} bytes; {ShownState.MaxBytes:N0} can be shown. Store it elsewhere and show a reference.",
                nameof(value)
            );
        }

        session.Journal.Shown.Show(name, json);
    }
}
