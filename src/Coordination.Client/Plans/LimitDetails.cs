namespace Coordination.Client;

/// <summary>What a step or a run reports when it reaches a limit: the limit, its value and its setting.</summary>
internal static class LimitDetails
{
    public const int MaxTexts = 100;

    public const string DeadlineSetting =
        "the plan's deadlineMs or Coordination:Runs:DefaultDeadline, unless its submission or parent run sets an earlier one";

    public const string MaxDeadlineSetting = "Coordination:Runs:MaxDeadline, which allows up to 365 days";

    public const string RunHoldSetting = "RunHoldLimit, the plan's holdMs";

    public static string Texts => $"more than {MaxTexts} named texts, which is a fixed limit";

    public static string RunHold =>
        $"the run's locks reached their hold limit ({RunHoldSetting}), or an operator released them; its history has the details";

    public static string Deadline(DateTimeOffset at) => $"the run reached its deadline of {at:u} ({DeadlineSetting})";

    public static string Attempts(int limit, bool isOfPlan) =>
        $"the step reached its limit of {limit} failed attempt{(limit == 1 ? "" : "s")} ({Setting("retry.maxAttempts", "DefaultMaxAttempts", isOfPlan)})";

    public static string Timeout(TimeSpan limit, bool isOfPlan) =>
        $"an attempt's timeout is {Duration(limit)} ({Setting("timeoutMs", "DefaultTimeout", isOfPlan)})";

    public static string Questions(int limit) =>
        $"asked more than {limit} questions, including approvals: under the defaults 0.7 (Coordination:Defaults), each answer of a person starts "
        + "that count again, except for an inline agent or one without an SDK";

    public static string QuestionsInARow(int limit) =>
        $"asked more than {limit} questions in a row that no person answered, which is a fixed limit: use a sleep or a message to wait without a person";

    public static string Holds(int limit) => $"its replay was held more than {limit} times, which is a fixed limit for one step";

    public static string AnswerBytes(int limit) => $"the answers of one step may have {limit} bytes in all, which is a fixed limit";

    public static string StoredBytes(int limit) =>
        $"a run may store {limit} bytes of outputs and answers (Coordination:Runs:MaxStoredBytes)";

    public static string Unanswered(long? openMs) =>
        "the question was not answered in time"
        + (openMs is { } ms ? $": its limit is {Duration(TimeSpan.FromMilliseconds(ms))} (openFor, the question's deadlineMs)" : "");

    /// <summary>Describes a hold limit. It is null if the run has inherited the hold.</summary>
    public static string Hold(TimeSpan? limit, bool isOfRun) =>
        limit is { } own ? $"{Duration(own)}; {(isOfRun ? RunHoldSetting : "HoldLimit, the step's holdMs")}" : "set by the parent run";

    /// <summary>Adds a limit to a failure's own message.</summary>
    public static string After(string? detail, string limit) =>
        string.IsNullOrEmpty(detail) ? limit
        : detail.EndsWith('.') ? $"{detail} {char.ToUpperInvariant(limit[0])}{limit[1..]}."
        : $"{detail}; {limit}";

    private static string Setting(string ofStep, string ofHost, bool isOfPlan) =>
        isOfPlan ? $"the step's {ofStep}" : $"Coordination:Runs:{ofHost}, or the step's {ofStep}";

    private static string Duration(TimeSpan time) =>
        time.Ticks % TimeSpan.TicksPerHour == 0 ? $"{time.TotalHours:0} h"
        : time.Ticks % TimeSpan.TicksPerMinute == 0 ? $"{time.TotalMinutes:0} min"
        : $"{time.TotalSeconds:0.###} s";
}
