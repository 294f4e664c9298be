namespace Coordination.Workers;

public abstract partial class AgentContext
{
    /// <summary>
    /// Returns what the tightest budget of this step has left. Like a read, the value is recorded, so a replay makes the same choices even after a raise.
    /// </summary>
    public Task<BudgetLeft> BudgetLeftAsync() => Session.Policy.BudgetLeftAsync(ReadBudgetAsync);

    private protected virtual Task<BudgetLeft> ReadBudgetAsync(CancellationToken cancellationToken) =>
        Session.Spending!.LeftAsync(cancellationToken);

    /// <summary>
    /// Reports what the current effect or read has spent outside <c>IChatClient</c>, for example on a search API or a coding agent. Several reports add up. They are
    /// stored with the call's outcome, so a replay does not count them again.
    /// </summary>
    /// <param name="usd">US dollars, 0 to 10,000.</param>
    /// <param name="tokens">Tokens, 0 to 10,000,000,000.</param>
    /// <exception cref="InvalidOperationException">The caller is not inside the call of an effect or a read.</exception>
    public void Spent(decimal usd = 0, long tokens = 0)
    {
        if (usd is < 0 or > 10_000 || tokens is < 0 or > Money.MaxPerCall)
        {
            throw new ArgumentOutOfRangeException(
                nameof(usd),
                "A call can report from $0 to $10,000, and from 0 to 10,000,000,000 tokens."
            );
        }

        var call =
            EffectScope.Current
            ?? throw new InvalidOperationException(
                $"Step '{StepId}' can report spending only inside the call of context.Effect or context.Read. Outside of one, every replay would count it again."
            );
        call.AddSpent(new Amount(Money.Micro(usd), tokens));
    }
}
