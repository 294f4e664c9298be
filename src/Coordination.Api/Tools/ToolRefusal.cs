using System.Text.Json;
using Coordination.Workers;

namespace Coordination.Api;

/// <summary>Why a request is refused. Callers of the HTTP API depend on these names.</summary>
internal enum RefusalCode
{
    InvalidRequest,
    Unauthenticated,
    Forbidden,
    OtherSite,
    NotFound,
    KeyConflict,
    QuestionClosed,
    RunEnded,
    TurnKept,
    Gone,
    TooLarge,
    NotJson,
    InvalidInput,
    InvalidAnswer,
    LimitRefused,
    Rejected,
    Busy,
    Backlog,
    TooManyRuns,
    SpendingLimit,
    Internal,
    Unavailable,
    Undecided,
}

/// <summary>A request is refused. The message is for the caller.</summary>
internal sealed class ToolRefusal(RefusalCode code, string message) : Exception(message)
{
    public RefusalCode Code => code;

    /// <summary>The HTTP status.</summary>
    public int Status => StatusOf(code);

    /// <summary>When to repeat the request; null if repeating it does not help.</summary>
    public TimeSpan? RetryAfter
    {
        get => field ?? (Status is 429 or 503 ? TimeSpan.FromSeconds(1) : null);
        init;
    }

    /// <summary>The key with which the caller must repeat an undecided submission.</summary>
    public string? Key { get; init; }

    /// <summary>For example <c>NOT_FOUND</c>.</summary>
    public static string NameOf(RefusalCode code) => JsonNamingPolicy.SnakeCaseUpper.ConvertName($"{code}");

    public static int StatusOf(RefusalCode code) =>
        code switch
        {
            RefusalCode.InvalidRequest => 400,
            RefusalCode.Unauthenticated => 401,
            RefusalCode.Forbidden or RefusalCode.OtherSite => 403,
            RefusalCode.NotFound => 404,
            RefusalCode.KeyConflict or RefusalCode.QuestionClosed or RefusalCode.RunEnded or RefusalCode.TurnKept => 409,
            RefusalCode.Gone => 410,
            RefusalCode.TooLarge => 413,
            RefusalCode.NotJson => 415,
            RefusalCode.InvalidInput or RefusalCode.InvalidAnswer or RefusalCode.LimitRefused or RefusalCode.Rejected => 422,
            RefusalCode.Busy or RefusalCode.Backlog or RefusalCode.TooManyRuns or RefusalCode.SpendingLimit => 429,
            RefusalCode.Unavailable or RefusalCode.Undecided => 503,
            _ => 500,
        };

    public static ToolRefusal Of(AdmissionException refused) =>
        new(refused.Cause == AdmissionRefusal.CallerSpending ? RefusalCode.SpendingLimit : RefusalCode.TooManyRuns, refused.Message)
        {
            RetryAfter = refused.RetryAfter,
        };

    /// <summary>Refuses the <c>input</c> or the <c>arguments</c> of a call.</summary>
    public static ToolRefusal Invalid(string name, string cause) =>
        new(RefusalCode.InvalidInput, $"The {name} {(name.EndsWith('s') ? "are" : "is")} invalid. {cause}");
}
