using System.Net;
using System.Net.Http.Headers;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace Coordination.Workers;

/// <summary>The ambient state of the current call, for code that cannot receive it as a parameter, such as HTTP handlers and SDKs.</summary>
internal sealed class EffectScope
{
    private static readonly AsyncLocal<EffectScope?> Ambient = new();
    private readonly Lock gate = new();
    private readonly Dictionary<string, FailedRequest> failed = new(StringComparer.Ordinal);
    private readonly List<string> written = [];
    private readonly List<Exception> nestedErrors = [];
    private TimeSpan? retryAfter;
    private HttpStatusCode? status;
    private Exception? suspendedBy;
    private volatile bool hasWritten;

    public static EffectScope? Current
    {
        get => Ambient.Value;
        set => Ambient.Value = value;
    }

    public required string Key { get; init; }

    /// <summary>The HTTP header the target reads the key from.</summary>
    public required string KeyHeader { get; init; }

    /// <summary>Throws if the lease may have expired. It is called before every request.</summary>
    public required Action ThrowIfLost { get; init; }

    /// <summary>The call within which this one is made.</summary>
    public EffectScope? Outer { get; init; }

    /// <summary>The backend whose permit the call holds, if any.</summary>
    public string? Backend { get; init; }

    /// <summary>For a model call, the position in its chain of the model to ask.</summary>
    public int? Route { get; init; }

    /// <summary>Hears of every HTTP 429 inside the call, with its <c>Retry-After</c>.</summary>
    public Action<TimeSpan?>? OnRateLimit { get; init; }

    /// <summary>Guards the modifying requests of an effect; null for a read or a model call.</summary>
    public EffectRequests? Guard { get; init; }

    /// <summary>Whether a read's request gets a key that depends on its body.</summary>
    public bool KeysByBody { get; init; }

    /// <summary>Whether the call records its events before it acts, so that the end of a later try must not replace them.</summary>
    public bool SavesOwnEvents { get; set; }

    /// <summary>Whether the call is a transaction, which the failure of a nested call undoes.</summary>
    public bool RollsBack { get; set; }

    /// <summary>Whether a request of the call has got a successful HTTP status.</summary>
    public bool WasAnswered { get; set; }

    /// <summary>For a model call, its last HTTP response; null if the last request has got none.</summary>
    public ResponseTail? LastResponse { get; private set; }

    public void Received(HttpResponseMessage? response) =>
        LastResponse = Route is null || response is null ? null : ResponseTail.Of(response);

    /// <summary>Whether this call or one that encloses it holds a permit of the backend.</summary>
    public bool Holds(string backend) => Backend == backend || Outer?.Holds(backend) is true;

    /// <summary>The keys of this call and of all calls that enclose it, innermost first.</summary>
    public IEnumerable<string> Keys => Outer is null ? [Key] : Outer.Keys.Prepend(Key);

    /// <summary>Whether the call may be made again without knowing how it ended.</summary>
    public bool IsRepeatable { get; init; } = true;

    /// <summary>The first suspension signal that was thrown inside the call, whatever the call made of it.</summary>
    public Exception? SuspendedBy => Volatile.Read(ref suspendedBy);

    /// <summary>
    /// Whether the caller is inside a call that cannot be repeated. A suspension in a parallel branch lets such a call finish, because interrupting it
    /// would leave it in doubt.
    /// </summary>
    public bool MustFinish => SuspendedBy is null && (!IsRepeatable || Outer is { MustFinish: true });

    /// <summary>Whether the call itself has sent an HTTP request that may have changed something.</summary>
    public bool HasWritten => hasWritten;

    public void Sent(HttpMethod? method) => hasWritten |= method is not null && method != HttpMethod.Get && method != HttpMethod.Head;

    /// <summary>The requests that have reached the network, or that a program in another language has reported.</summary>
    public SentRequests Observed { get; } = new();

    /// <summary>The requests that have passed through the library's handler. A test's handler below it may answer them without a network.</summary>
    public SentRequests Handled { get; } = new();

    public SentRequests Requests => Observed.IsEmpty ? Handled : Observed;

    /// <summary>How a program in another language has described the exception of its function, or what its model client needs to raise its own.</summary>
    public JsonElement? ForeignError { get; set; }

    /// <summary>Why such a program cannot send the result that its function has returned.</summary>
    public string? Unrecordable { get; set; }

    /// <summary>What a tool's function has written with <c>ToolNotes</c>.</summary>
    public JsonElement? Notes { get; set; }

    /// <summary>What the call has reported as spent; null if it has reported nothing.</summary>
    public Amount? Spent
    {
        get
        {
            lock (gate)
            {
                return field;
            }
        }
        private set;
    }

    public void AddSpent(Amount amount)
    {
        lock (gate)
        {
            Spent = (Spent ?? default).Plus(amount);
        }
    }

    /// <summary>Notes an error that the library gives the current call's function, so that it does not count as that function's own. Returns it.</summary>
    public static T Nested<T>(T error)
        where T : Exception
    {
        if (Current is { } scope)
        {
            lock (scope.gate)
            {
                scope.nestedErrors.Add(error);
            }
        }

        return error;
    }

    /// <summary>Whether the library has given the function this error.</summary>
    public bool HasReceived(Exception error)
    {
        lock (gate)
        {
            return nestedErrors.Contains(error);
        }
    }

    public void Suspend(Exception signal)
    {
        Interlocked.CompareExchange(ref suspendedBy, signal, null);
        Outer?.Suspend(signal);
    }

    /// <summary>The longest delay that the target has requested.</summary>
    public TimeSpan? RetryAfter
    {
        get
        {
            lock (gate)
            {
                return retryAfter;
            }
        }
    }

    /// <summary>The last failing status.</summary>
    public HttpStatusCode? Status
    {
        get
        {
            lock (gate)
            {
                return status;
            }
        }
    }

    /// <summary>How a request of this call failed, if it did.</summary>
    public FailedRequest? FailureOf(string request)
    {
        lock (gate)
        {
            return failed.GetValueOrDefault(request);
        }
    }

    /// <summary>Returns the idempotency key of a model's request, and of any under older defaults: the effect key, with a number appended for each further address.</summary>
    public string KeyOf(string request)
    {
        lock (gate)
        {
            var index = written.IndexOf(request);
            if (index < 0)
            {
                written.Add(request);
                index = written.Count - 1;
            }

            return index == 0 ? Key : $"{Key}-{index + 1}";
        }
    }

    /// <summary>Lets a model call send another body after a refusal. That request gets a key of its own.</summary>
    public void BeginAnotherRequest()
    {
        lock (gate)
        {
            CollectionsMarshal.AsSpan(written).Fill("");
            (LastResponse, WasAnswered) = (null, false);
        }
    }

    /// <summary>Records a delay that the target requested with <c>Retry-After</c>.</summary>
    public void Observe(TimeSpan hint)
    {
        lock (gate)
        {
            retryAfter = hint > (retryAfter ?? TimeSpan.Zero) ? hint : retryAfter;
        }
    }

    public void Failed(string request, FailedRequest how)
    {
        lock (gate)
        {
            failed[request] = how;
            status = how.Error is null ? how.Status : status;
            retryAfter = how.RetryAfter > (retryAfter ?? TimeSpan.Zero) ? how.RetryAfter : retryAfter;
        }
    }
}

/// <summary>How a request of this call failed.</summary>
internal sealed record FailedRequest(HttpStatusCode Status, TimeSpan? RetryAfter, Exception? Error)
{
    /// <summary>The response's body, which has the provider's error code; null if it was large or could not be read.</summary>
    public (byte[] Bytes, MediaTypeHeaderValue? Type)? Body { get; init; }
}
