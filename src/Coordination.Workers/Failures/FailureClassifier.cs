using System.ComponentModel.DataAnnotations;
using System.Data.Common;
using System.Net;
using System.Net.Sockets;
using System.Reflection;
using System.Text.Json;
using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>The classification of a failure, as it is reported to the run.</summary>
/// <param name="Class">One of <see cref="FailureClass"/>.</param>
/// <param name="Reason">One of <see cref="ReasonCode"/>.</param>
/// <param name="Detail">Text from the agent or the library, never from an arbitrary exception.</param>
internal sealed record Verdict(string Class, string Reason, string? Detail = null)
{
    /// <summary>The minimum delay before the next attempt.</summary>
    public TimeSpan? RetryAfter { get; init; }

    /// <summary>The contract that the input did not fit, if an agent with another contract may execute the step.</summary>
    public string? Unread { get; init; }
}

/// <summary>
/// Classifies failures as transient or permanent. An exception of an unknown type is permanent unless the agent sets
/// <see cref="AgentOptions.RetryUnknown"/>: repeating an effect after an unknown failure is worse than asking a person.
/// </summary>
internal static class FailureClassifier
{
    private const int MaxDetail = 500;

    private static readonly HashSet<string> Codes =
    [
        .. typeof(ReasonCode).GetFields(BindingFlags.Public | BindingFlags.Static).Select(field => (string)field.GetRawConstantValue()!),
    ];

    public static Verdict Classify(Exception exception, AgentOptions options)
    {
        var verdict = ByType(exception, options);
        return verdict.Detail is null && IsRefusedCall(exception) ? verdict with { Detail = Detail(exception) } : verdict;
    }

    /// <summary>Whether this library has refused the agent's arguments. Its own messages may travel to the run.</summary>
    private static bool IsRefusedCall(Exception exception) =>
        exception.GetType() == typeof(ArgumentException) && exception.Source is "Coordination.Workers" or "Coordination.Client";

    private static Verdict ByType(Exception exception, AgentOptions options) =>
        exception switch
        {
            PermanentFailure failure => new(FailureClass.Permanent, Code(failure.ReasonCode, ReasonCode.NonRetryable), Detail(failure)),
            TransientFailure failure => new(FailureClass.Transient, Code(failure.ReasonCode, ReasonCode.Degraded), Detail(failure))
            {
                RetryAfter = failure.RetryAfter,
            },
            EffectFailure failure => new(
                failure.RetriesStep ? FailureClass.Transient : FailureClass.Permanent,
                failure is { RetriesStep: true, Retryable: false } ? ReasonCode.Degraded : Code(failure.Code, ReasonCode.NonRetryable),
                Detail(failure)
            )
            {
                RetryAfter = failure.RetryAfter,
            },
            BodyFault fault => new(FailureClass.Permanent, ReasonCode.ContractInvalid, Detail(fault)),
            RunMessageException refusal => (options.RetryUnknown ? Transient : Permanent) with { Detail = Detail(refusal) },
            AdmissionException refusal => new(FailureClass.Transient, refusal.Code, Detail(refusal)) { RetryAfter = refusal.RetryAfter },
            // A retry would find the same child run.
            RunFailure failure => new(FailureClass.Permanent, Code(failure.Run.Reason, ReasonCode.NonRetryable), Detail(failure)),
            // A compensation cannot ask a person, so the run reports what it could not compensate.
            InputRequiredException question
                when question.QuestionId.StartsWith(Coordination.Contracts.V1.InputRequired.EffectQuestion, StringComparison.Ordinal) =>
                new(FailureClass.Permanent, ReasonCode.InDoubt, Text.Bounded(question.Question, MaxDetail)),
            AggregateException { InnerExceptions.Count: > 0 } several => Worst([
                .. SdkErrors.Each(several).Select(one => Classify(one, options)),
            ]),
            TargetInvocationException { InnerException: { } inner } => Classify(inner, options),
            // The step's own token did not fire, so one of the agent's calls was cancelled or timed out.
            OperationCanceledException or TimeoutException => Transient,
            HttpRequestException { StatusCode: { } status } => OfStatus(status),
            _ when ProviderErrors.CodeOf(exception) is { } code && ProviderErrors.IsExhaustedQuota(code) => Permanent with
            {
                Detail = $"The provider's quota is exhausted ({code}).",
            },
            HttpRequestException when SdkErrors.StatusOf(exception) is { } hidden => OfStatus(hidden),
            HttpRequestException or SocketException => Transient,
            FileNotFoundException or DirectoryNotFoundException or PathTooLongException => Permanent,
            IOException => Transient,
            DbException database => DatabaseErrors.IsTransient(database) ? Transient : Permanent,
            JsonException or ValidationException or ArgumentException or FormatException or UnauthorizedAccessException => Permanent,
            NullReferenceException or InvalidCastException or IndexOutOfRangeException or KeyNotFoundException => Permanent,
            NotSupportedException or NotImplementedException or ArithmeticException => Permanent,
            _ when options.RetryUnknown => Transient,
            _ when SdkErrors.StatusOf(exception) is { } status => OfStatus(status),
            { InnerException: { } inner } => Classify(inner, options),
            _ => Permanent,
        };

    /// <summary>Returns the first permanent failure, or else the last failure.</summary>
    private static Verdict Worst(IReadOnlyList<Verdict> each) =>
        each.FirstOrDefault(one => one.Class == FailureClass.Permanent) ?? each[^1];

    private static Verdict OfStatus(HttpStatusCode status) => (int)status is 408 or 425 or 429 or >= 500 ? Transient : Permanent;

    private static Verdict Transient => new(FailureClass.Transient, ReasonCode.Degraded);

    private static Verdict Permanent => new(FailureClass.Permanent, ReasonCode.NonRetryable);

    private static string Code(string? chosen, string otherwise) => chosen is not null && Codes.Contains(chosen) ? chosen : otherwise;

    private static string Detail(Exception failure) => Text.Bounded(failure.Message, MaxDetail);
}
