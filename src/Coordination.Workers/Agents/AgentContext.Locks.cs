namespace Coordination.Workers;

// What a step receives with its locks: a fencing token and its shared records.
public abstract partial class AgentContext
{
    /// <summary>
    /// A number that is higher than that of every earlier holder of the step's locks; null if no lock covers the step. Pass it to a target that refuses lower tokens.
    /// It rises when another worker takes the step over and when a child run returns, so read it inside an effect's call and never put it among the arguments.
    /// </summary>
    public long? FencingToken
    {
        get => Interlocked.Read(ref token) is > 0 and var current ? current : null;
        init => token = value ?? 0;
    }

    /// <summary>Returns a shared record that the plan names for this step. The step holds its lock, so the value cannot change meanwhile.</summary>
    /// <typeparam name="T">The record's value. Members that it does not declare are ignored, and <see cref="SharedRecord{T}.Set"/> keeps them.</typeparam>
    /// <param name="name">The record's name with its placeholders filled in, for example <c>account/17</c>.</param>
    /// <exception cref="PermanentFailure">The plan does not name the record for this step, or its value does not fit <typeparamref name="T"/>.</exception>
    public SharedRecord<T> Record<T>(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        SharedRecords.Scheduler = SessionIfAny?.Scheduler;
        SharedRecords.WarnOrRefuse = WarnOrRefuse;
        return new SharedRecord<T>(name, RecordsOf(name));
    }

    private long token;

    private protected virtual StepRecords RecordsOf(string name) => SharedRecords;

    internal StepRecords SharedRecords { get; init; } = new(null);

    private protected void RaiseToken(long drawn)
    {
        for (var seen = Interlocked.Read(ref token); seen < drawn; )
        {
            seen = Interlocked.CompareExchange(ref token, drawn, seen) == seen ? drawn : Interlocked.Read(ref token);
        }
    }
}
