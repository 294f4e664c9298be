using System.Globalization;
using System.Runtime.InteropServices;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>A row of the table <c>budget</c>. Money is in millionths of a US dollar.</summary>
internal sealed record BudgetRow
{
    public required string Id { get; init; }
    public required BudgetMode Mode { get; init; }
    public required string ChangedBy { get; init; }
    public BudgetPeriod? Period { get; init; }
    public DateTimeOffset? PeriodStart { get; init; }
    public DateTimeOffset? PeriodEnd { get; init; }
    public bool IsStrict { get; init; }
    public long? LimitUsd { get; init; }
    public long? LimitTokens { get; init; }
    public Amount Spent { get; init; }
    public Amount Reserved { get; init; }
    public long UnknownCalls { get; init; }

    /// <summary>Changes whenever a refused call may now be admitted. Held steps and alerts belong to one revision.</summary>
    public long Revision { get; init; }
}

/// <summary>Millionths of a US dollar, and tokens.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct Amount(long Usd, long Tokens)
{
    public Amount Plus(Amount other) => new(Usd + other.Usd, Tokens + other.Tokens);

    public Amount Minus(Amount other) => new(Math.Max(0, Usd - other.Usd), Math.Max(0, Tokens - other.Tokens));
}

/// <summary>What a call is expected to cost. The money is null if its model has no price.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct Estimate(long? Usd, long Tokens);

/// <summary>The pure rules of budgets.</summary>
internal static class BudgetRules
{
    /// <summary>The verdict if only the estimates of unsettled calls are in the way.</summary>
    public const string Reserved = "reserved";

    /// <summary>Stands among a run's budget ids if a compensation has caused the run, whose calls are then never refused.</summary>
    public const string Compensation = "compensation";

    public const string ConversationPrefix = "conversation:";

    public static string OfConversation(Guid conversationId) => $"{ConversationPrefix}{conversationId}";

    public static string OfRun(Guid runId) => $"run:{runId}";

    public static string OfLoop(Guid chainId) => $"loop:{chainId}";

    /// <summary>The run that a budget belongs to, or the first run of its loop.</summary>
    public static Guid? RunOf(string id) =>
        !id.StartsWith(ConversationPrefix, StringComparison.Ordinal)
        && Guid.TryParse(id.AsSpan(id.IndexOf(':', StringComparison.Ordinal) + 1), out var run)
            ? run
            : null;

    public static string[] Split(string? ids) => ids?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];

    /// <summary>A condition on a row of <c>run</c>: a compensation or a clean-up has caused that run.</summary>
    public static Sql IsOfReversal(string run) => Sql.Raw($"(' ' || COALESCE({run}.budgets, '') || ' ') LIKE '% {Compensation} %'");

    /// <summary>The ids of all budgets that would cover a call, whether or not they exist.</summary>
    public static IEnumerable<string> Covering(string? ofRun, string agentType, string? team) =>
        Split(ofRun)
            .Concat(
                from scope in team is null ? new[] { $"agent:{agentType}" } : [$"agent:{agentType}", $"team:{team}"]
                from period in Enum.GetValues<BudgetPeriod>()
                select $"{scope}/{EnumNames.Of(period)}"
            );

    public static (DateTimeOffset Start, DateTimeOffset End) PeriodAt(BudgetPeriod period, DateTimeOffset time)
    {
        var utc = time.UtcDateTime;
        var day = new DateTimeOffset(utc.Date, TimeSpan.Zero);
        return period switch
        {
            BudgetPeriod.Hour => (day.AddHours(utc.Hour), day.AddHours(utc.Hour + 1)),
            BudgetPeriod.Day => (day, day.AddDays(1)),
            _ => (day.AddDays(1 - utc.Day), day.AddDays(1 - utc.Day).AddMonths(1)),
        };
    }

    /// <summary>Returns the budget in its current period.</summary>
    public static BudgetRow At(this BudgetRow budget, DateTimeOffset now) =>
        budget.Period is { } period && !(budget.PeriodEnd > now) && PeriodAt(period, now) is var (start, end)
            ? budget with
            {
                PeriodStart = start,
                PeriodEnd = end,
                Spent = default,
                Reserved = default,
                UnknownCalls = 0,
                Revision = budget.Revision + 1,
            }
            : budget;

    /// <summary>
    /// Returns why the budget refuses a call, or null. Of several verdicts the first in ordinal order counts: fail, hold, reserved. The function <c>charge</c> has the
    /// same rule for PostgreSQL, where teams must not be trusted to apply it.
    /// </summary>
    public static string? Judge(BudgetRow budget, Estimate call)
    {
        var (spent, taken) = (budget.Spent, budget.Spent.Plus(budget.Reserved));
        return spent.Usd + Math.Max(call.Usd ?? 0, 1) > budget.LimitUsd
            || budget.LimitTokens == 0
            || spent.Tokens + call.Tokens > budget.LimitTokens
                ? EnumNames.Of(budget.Mode)
            : call.Usd is null && budget.LimitTokens is null ? $"{EnumNames.Of(budget.Mode)}-unpriced"
            : taken.Usd + call.Usd > budget.LimitUsd || taken.Tokens + call.Tokens > budget.LimitTokens ? Reserved
            : null;
    }

    /// <summary>Returns why a raise is refused, or null. Adding to a limit that the budget lacks would tighten it.</summary>
    public static string? RaiseFault(this BudgetRow budget, long? usd, long? tokens) =>
        usd is not null && budget.LimitUsd is null ? $"Budget {budget.Id} limits only tokens. Raise it by tokens."
        : tokens is not null && budget.LimitTokens is null ? $"Budget {budget.Id} limits only money. Raise it by dollars."
        : null;

    /// <summary>Adds to the limits. A loop's budget starts with two limits of zero, and the one that is not raised is dropped.</summary>
    public static BudgetRow Raised(this BudgetRow budget, long? usd, long? tokens) =>
        budget with
        {
            LimitUsd = Sum(budget.LimitUsd, usd, budget.Spent.Usd),
            LimitTokens = Sum(budget.LimitTokens, tokens, budget.Spent.Tokens),
            Revision = budget.Revision + 1,
        };

    // Votes, compensations and underestimates can pass a limit, and the raise must still leave its whole amount.
    private static long? Sum(long? limit, long? more, long spent) =>
        more is null ? (limit == 0 ? null : limit) : Math.Max(limit ?? 0, spent) + more;

    /// <summary>Whether the settled use has reached this percentage of a limit.</summary>
    public static bool HasReached(this BudgetRow budget, int percent) =>
        (budget.LimitUsd > 0 && budget.Spent.Usd * 100m >= budget.LimitUsd * (decimal)percent)
        || (budget.LimitTokens > 0 && budget.Spent.Tokens * 100m >= budget.LimitTokens * (decimal)percent);

    /// <summary>For example <c>$4.98 of $5.00 used</c>.</summary>
    public static string Use(this BudgetRow budget)
    {
        var spent = budget switch
        {
            { UnknownCalls: 0 } => Money.Format(Money.Usd(budget.Spent.Usd)),
            { Spent.Usd: 0 } => "an unknown amount",
            _ => $"at least {Money.Format(Money.Usd(budget.Spent.Usd))}",
        };
        string?[] parts =
        [
            budget.LimitUsd is > 0 and var usd ? $"{spent} of {Money.Format(Money.Usd(usd))}" : null,
            budget.LimitTokens is > 0 and var tokens
                ? string.Create(CultureInfo.InvariantCulture, $"{budget.Spent.Tokens:N0} of {tokens:N0} tokens")
                : null,
        ];
        return parts is [null, null] ? "a suspected loop" : $"{string.Join(" and ", parts.OfType<string>())} used";
    }
}
