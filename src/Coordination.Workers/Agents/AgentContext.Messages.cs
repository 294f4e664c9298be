namespace Coordination.Workers;

// Messages to the running run.
#pragma warning disable RS0026 // The overloads differ in their required parameters.
public abstract partial class AgentContext
{
    /// <summary>The run at the top of the tree of child runs; <see cref="RunId"/> if this run has no parent.</summary>
    public Guid RootRunId
    {
        get => field == Guid.Empty ? RunId : field;
        init;
    }

    /// <summary>
    /// Takes the run's oldest unread message of a name, or returns null if there is none. Each message goes to one call of one step. The result is recorded, also when it is
    /// null, so a replay gets the same.
    /// </summary>
    /// <typeparam name="T">
    /// The payload. Members that it does not declare are ignored. A message that does not fit is skipped, and <c>coordination runs show</c> says why. Use
    /// <see cref="System.Text.Json.JsonElement"/> to get every message.
    /// </typeparam>
    /// <param name="name">The name under which it was sent: 1 to 64 characters from a-z, 0-9, '-' and '_'.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public Task<RunMessage<T>?> TryReceiveAsync<T>(string name, CancellationToken cancellationToken = default) =>
        Receive<T>(name, key: null, timeout: null, cancellationToken);

    /// <inheritdoc cref="TryReceiveAsync{T}(string, CancellationToken)"/>
    /// <param name="name">The name under which it was sent.</param>
    /// <param name="key">Identifies the call in a replay, for example <c>turn-7</c>.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public Task<RunMessage<T>?> TryReceiveAsync<T>(string name, string key, CancellationToken cancellationToken = default) =>
        Receive<T>(name, key ?? throw new ArgumentNullException(nameof(key)), timeout: null, cancellationToken);

    /// <summary>
    /// Waits durably for a message, and returns null after the timeout. The step is suspended as in <see cref="SleepAsync"/>: it releases its slot, uses up no attempt, and
    /// runs again from its first line when a message arrives. The run's deadline still applies.
    /// </summary>
    /// <inheritdoc cref="TryReceiveAsync{T}(string, CancellationToken)" path="/typeparam"/>
    /// <param name="name">The name under which it was sent: 1 to 64 characters from a-z, 0-9, '-' and '_'.</param>
    /// <param name="timeout">Up to 366 days; a negative one counts as zero. Its end is recorded at the first call, and a replay ignores this value.</param>
    /// <param name="cancellationToken">Stops waiting while the step has not been suspended.</param>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is infinite or longer than 366 days.</exception>
    public Task<RunMessage<T>?> ReceiveAsync<T>(string name, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        Receive<T>(name, key: null, timeout, cancellationToken);

    /// <inheritdoc cref="ReceiveAsync{T}(string, TimeSpan, CancellationToken)"/>
    /// <param name="name">The name under which it was sent.</param>
    /// <param name="key">Identifies the call in a replay, for example <c>turn-7</c>.</param>
    /// <param name="timeout">Up to 366 days.</param>
    /// <param name="cancellationToken">Stops waiting while the step has not been suspended.</param>
    public Task<RunMessage<T>?> ReceiveAsync<T>(string name, string key, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        Receive<T>(name, key ?? throw new ArgumentNullException(nameof(key)), timeout, cancellationToken);

    private Task<RunMessage<T>?> Receive<T>(string name, string? key, TimeSpan? timeout, CancellationToken cancellationToken)
    {
        MessageRules.CheckName(name);
        return timeout > LongestSleep || timeout == Timeout.InfiniteTimeSpan
            ? throw new ArgumentOutOfRangeException(nameof(timeout), timeout, "A timeout must be finite and at most 366 days long.")
            : Session.ReceiveAsync<T>(name, key, timeout, cancellationToken);
    }
}
#pragma warning restore RS0026
