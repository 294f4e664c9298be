using System.Globalization;
using System.Net;
using System.Text.Json;
using Coordination.Contracts;

namespace Coordination.Gateway;

/// <summary>An exception of the program. Its stack trace is the program's own.</summary>
internal sealed class ProgramException(string type, string message, string? traceback, Exception? cause = null)
    : Exception($"{type}: {message}", cause),
        IForeignException
{
    public string Type => type;

    public override string? StackTrace => traceback;
}

/// <summary>Converts failures in both directions for one execution. The engine classifies a program's error by the .NET exception that stands for it.</summary>
internal sealed class ProgramErrors
{
    private const int MaxMessage = 2_000;
    private const int MaxTraceback = 32_000;

    private readonly Lock gate = new();

    /// <summary>The delivered failures. The engine recognizes the very exception when the program lets one propagate.</summary>
    private readonly List<Exception> delivered = [];

    private Exception? aborted;
    private bool hasTimeLimitPassed;

    /// <summary>Whether the program votes. The log then gets only the frames of a traceback, because a message could reveal the vote.</summary>
    public bool IsSealed { get; init; }

    public static TransientFailure NotStarted() => new("The program did not start the call in time.", ReasonCode.DeadlineExceeded);

    /// <summary>
    /// Remembers whether the program has cancelled its last model call, as a client's own timer does. The client's error does not
    /// name that call, but the step's next attempt must make it again. A durable time limit would only pass again.
    /// </summary>
    public void NoteEnd(RemoteRequest request, Exception? error)
    {
        hasTimeLimitPassed |= request.IsTimeLimit && error is null;
        if (request.Op == "model")
        {
            aborted = error is OperationCanceledException && !request.HasParts ? error : null;
        }
    }

    /// <summary>Returns the failure as the program gets it.</summary>
    public object Describe(Exception error)
    {
        int number;
        lock (gate)
        {
            delivered.Add(error);
            number = delivered.Count;
        }

        var (effect, run) = (error as EffectFailure, (error as RunFailure)?.Run);
        return new
        {
            Ref = number,
            Kind = KindOf(error),
            Message = error is ArgumentException invalid ? Text.Cause(invalid) : error.Message,
            Code = effect?.Code ?? run?.Reason ?? (error as PermanentFailure)?.ReasonCode ?? (error as TransientFailure)?.ReasonCode,
            effect?.Retryable,
            RetryAfterMs = (long?)effect?.RetryAfter?.TotalMilliseconds,
            effect?.Tool,
            effect?.Detail,
            effect?.ProviderCode,
            effect?.Error?.Thrown,
            run?.RunId,
            run?.Status,
            run?.StandingActs,
        };
    }

    /// <summary>Returns the delivered failure that the message's <c>ref</c> names, if any.</summary>
    public Exception? Referenced(JsonElement json)
    {
        lock (gate)
        {
            return json.Count("ref") is { } number ? delivered.ElementAtOrDefault(number - 1) : null;
        }
    }

    /// <summary>Returns the exception for an error with which a scope has returned. Call it in the scope's flow, which it tells of a requested delay.</summary>
    public Exception Read(JsonElement error, bool isCall, CancellationToken stop)
    {
        var call = isCall ? EffectScope.Current : null;
        call?.ForeignError = error.Member("thrown")?.Clone();
        if (Referenced(error) is { } original)
        {
            // The name of a .NET parameter means nothing to the program's author.
            return original is ArgumentException invalid && !isCall
                ? new PermanentFailure(Text.Cause(invalid))
                : EffectScope.Nested(original);
        }

        var (message, code) = (Text.Bounded(error.TextOrNull("message") ?? "", MaxMessage), error.TextOrNull("code"));
        var cause = new ProgramException(
            Text.Bounded(error.TextOrNull("type") ?? "Error", 100),
            message,
            TracebackOf(error) is { } traceback ? traceback[Math.Max(0, traceback.Length - MaxTraceback)..] : null,
            error.TextOrNull("kind") == "timeout" && !hasTimeLimitPassed ? aborted : null
        );
        if (call is not null)
        {
            NoteRequests(error, call.Observed);
        }

        var delay = error.Amount("retryAfterMs") is { } ms
            ? TimeSpan.FromMilliseconds((double)Math.Clamp(ms, 0, TimeSpan.MillisecondsPerDay))
            : (TimeSpan?)null;
        return error.TextOrNull("kind") switch
        {
            "permanent" => new PermanentFailure(message, code),
            "transient" => new TransientFailure(message, code) { RetryAfter = delay },
            "input" => new PermanentFailure(message, ReasonCode.ContractInvalid) { IsUnread = !isCall },
            "value" when isCall => new CallFailedException(
                new CallVerdict(Certain: false, Retryable: false, ReasonCode.ContractInvalid, message),
                cause
            ),
            "value" => new PermanentFailure(message, ReasonCode.ContractInvalid),
            "status" when error.Count("status") is >= 100 and <= 999 and var status => Refused((HttpStatusCode)status, delay, cause),
            "connect" => new HttpRequestException(HttpRequestError.ConnectionError, cause.Message, cause),
            "broken" => new IOException(cause.Message, cause),
            "timeout" => new TimeoutException(cause.Message, cause),
            "cancelled" => new OperationCanceledException(stop),
            "notStarted" => NotStarted(),
            _ when isCall => new CallFailedException(CallVerdict.Unexplained(cause.Type, message), cause),
            _ => cause,
        };
    }

    private string? TracebackOf(JsonElement error) =>
        error.TextOrNull("traceback") is var traceback && IsSealed && traceback is not null
            ? string.Join('\n', traceback.Split('\n').Where(IsFrame).Prepend(Text.Bounded(error.TextOrNull("type") ?? "", 100)))
            : traceback;

    private static bool IsFrame(string line) =>
        line.StartsWith("  File \"", StringComparison.Ordinal) || line.StartsWith("    at ", StringComparison.Ordinal);

    /// <summary>An SDK lists the other requests of a function only if it has observed the one that has failed.</summary>
    private static void NoteRequests(JsonElement error, SentRequests sent)
    {
        if (error.Member("otherRequests") is null)
        {
            return;
        }

        sent.Sending(HttpMethod.Post);
        sent.Refused(HttpMethod.Post);
        foreach (var method in error.Texts("otherRequests"))
        {
            sent.Sending(method is "GET" or "HEAD" ? HttpMethod.Get : HttpMethod.Post);
        }
    }

    private static HttpRequestException Refused(HttpStatusCode status, TimeSpan? delay, ProgramException cause)
    {
        if (delay is { TotalMilliseconds: var ms })
        {
            using var response = new HttpResponseMessage(status);
            response.Headers.Add("retry-after-ms", ms.ToString(CultureInfo.InvariantCulture));
            RetryAfterHints.Observe(response.Headers);
        }

        return new HttpRequestException(cause.Message, cause, status);
    }

    private static string KindOf(Exception error) =>
        error switch
        {
            EffectFailure => "effect",
            RunFailure => "run",
            OperationCanceledException => "cancelled",
            ArgumentException => "invalid",
            _ => FailureClassifier.Classify(error, new AgentOptions()).Class == FailureClass.Transient ? "transient" : "permanent",
        };
}
