using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;

namespace Coordination.Api;

/// <summary>The limits that a caller asks for. They may only lower those of the entry, or else the host's defaults. Pure.</summary>
internal sealed record RequestedLimits(RunBudget? Budget, long? DeadlineMs, CallLimits? Calls, RetryPolicy? Retry)
{
    public static readonly RequestedLimits None = new(null, null, null, null);

    /// <summary>What happens when a budget is used up, the strictest first.</summary>
    private static readonly string[] Modes = ["fail", "hold", "warn"];

    /// <param name="plan">The entry's plan.</param>
    /// <param name="host">The host's defaults; null if the host runs in another process, so that only the entry's limits are known.</param>
    /// <exception cref="ToolRefusal">A limit would be raised, or would have no effect.</exception>
    public RunPlan Lower(RunPlan plan, RunsOptions? host)
    {
        if (this == None)
            return plan;
        var deadline = AtMost("deadlineMs", DeadlineMs, plan.DeadlineMs ?? (long?)host?.DefaultDeadline.TotalMilliseconds);
        // A plan is invalid if a timeout exceeds its deadline.
        long? Within(long? timeout) => timeout > deadline ? deadline : timeout;
        return plan with
        {
            Budget = Lower(plan.Budget),
            DeadlineMs = deadline ?? plan.DeadlineMs,
            Calls = Calls is null
                ? plan.Calls
                : new CallLimits
                {
                    Depth = TreeLimit("calls.depth", Calls.Depth, plan.Calls?.Depth, host?.MaxDepth),
                    Runs = TreeLimit("calls.runs", Calls.Runs, plan.Calls?.Runs, host?.MaxDescendants),
                },
            Steps =
            [
                .. plan.Steps.Select(step =>
                    step with
                    {
                        Retry = Lower(step.Retry, host),
                        TimeoutMs = Within(step.TimeoutMs),
                        Compensation = step.Compensation is { } undo ? undo with { TimeoutMs = Within(undo.TimeoutMs) } : null,
                    }
                ),
            ],
        };
    }

    private RunBudget? Lower(RunBudget? entry)
    {
        if (Budget is null || entry is null)
            return Budget ?? entry;
        var mode = entry.WhenUsedUp ?? "hold";
        if (Array.IndexOf(Modes, Budget.WhenUsedUp) > Array.IndexOf(Modes, mode))
            throw Refusal($"budget.whenUsedUp is '{Budget.WhenUsedUp}', which is less strict than the entry's '{mode}'.");
        if (entry.Strict is true && Budget.Strict is false)
            throw Refusal("budget.strict is false, but the entry's budget is strict.");
        return new RunBudget
        {
            Usd = AtMost("budget.usd", Budget.Usd, entry.Usd ?? Budget.Usd) ?? entry.Usd,
            Tokens = AtMost("budget.tokens", Budget.Tokens, entry.Tokens ?? Budget.Tokens) ?? entry.Tokens,
            WhenUsedUp = Budget.WhenUsedUp ?? entry.WhenUsedUp,
            Strict = Budget.Strict ?? entry.Strict,
        };
    }

    private RetryPolicy? Lower(RetryPolicy? entry, RunsOptions? host) =>
        Retry is null
            ? entry
            : new RetryPolicy
            {
                MaxAttempts = AtMost<int>("retry.maxAttempts", Retry.MaxAttempts, entry?.MaxAttempts ?? host?.DefaultMaxAttempts)!.Value,
                BaseDelayMs = Delay("retry.baseDelayMs", Retry.BaseDelayMs, entry?.BaseDelayMs, host?.DefaultBaseDelay),
                MaxDelayMs = Delay("retry.maxDelayMs", Retry.MaxDelayMs, entry?.MaxDelayMs, host?.DefaultMaxDelay),
            };

    /// <summary>A shorter delay would raise the rate of calls.</summary>
    private static long? Delay(string name, long? asked, long? entry, TimeSpan? host) =>
        asked is not null && Known(name, entry ?? (long?)host?.TotalMilliseconds) is var least && asked < least
            ? throw Refusal($"{name} is {asked}, below the {least} that this agent allows. A request may only lengthen a delay.")
            : asked ?? entry;

    /// <summary>A plan's limits of the tree only raise the host's, so a lower value would be ignored.</summary>
    private static int? TreeLimit(string name, int? asked, int? entry, int? host) =>
        asked < host
            ? throw Refusal($"{name} is {asked}, but the host allows every run {host}, and a request cannot go below that.")
            : AtMost(name, asked, host > entry ? host : entry ?? host) ?? entry;

    private static T? AtMost<T>(string name, T? asked, T? limit)
        where T : struct, IComparable<T> =>
        asked is { } value && value.CompareTo(Known(name, limit)) > 0
            ? throw Refusal($"{name} is {value}, above the {limit} that this agent allows. Only its entry can raise that limit.")
            : asked;

    private static T Known<T>(string name, T? limit)
        where T : struct =>
        limit ?? throw Refusal($"{name} cannot be set: the agent's entry has none, and this server does not know the host's default.");

    private static ToolRefusal Refusal(string message) => new(RefusalCode.LimitRefused, message);
}
