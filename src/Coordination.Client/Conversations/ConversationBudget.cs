using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>The budget that a message names for its conversation. Money is in millionths of a US dollar.</summary>
internal sealed record ConversationBudget(long? Usd, long? Tokens, string Mode, bool IsStrict)
{
    /// <summary>The conversation keeps this text. Only other terms change the budget, so that a message does not undo a raise.</summary>
    public string Terms => $"{Usd}/{Tokens}/{Mode}/{IsStrict}";

    /// <exception cref="ArgumentException">There is no limit, one is out of range, or the mode is unknown.</exception>
    public static ConversationBudget Of(RunBudget budget)
    {
        var (usd, tokens) = BudgetArguments.Amounts(budget.Usd, budget.Tokens);
        return budget.WhenUsedUp is null or "hold" or "fail" or "warn"
            ? new(usd, tokens, budget.WhenUsedUp ?? "hold", budget.Strict is true)
            : throw new ArgumentException("WhenUsedUp must be hold, fail or warn.", nameof(budget));
    }
}
