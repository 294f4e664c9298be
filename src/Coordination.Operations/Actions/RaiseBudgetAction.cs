using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>Adds to a budget's limits, so that its held steps resume.</summary>
internal sealed class RaiseBudgetAction(BudgetClient budgets) : OperatorAction
{
    public override string Kind => AuditKind.BudgetRaise;

    public override async Task<TargetPreview> PreviewAsync(
        OperationTarget target,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    )
    {
        var (id, given) = (Customer.ResolveId(target.Budget!), request.Parameters);
        if (await budgets.FindAsync(id, cancellationToken) is not { } found)
            return new TargetPreview($"budget {id}", null, "") { Refusal = $"There is no budget {id}." };
        if (found.IsRule)
            return new TargetPreview($"budget {id}", "/spend", "") { Refusal = BudgetClient.RuleIsNotRaised(id) };
        var (view, more) = (BudgetView.Of(found), BudgetArguments.Amounts(given.Usd, given.Tokens));
        var before = new BudgetRow
        {
            Id = id,
            Mode = found.Mode,
            ChangedBy = viewer.Name,
            LimitUsd = view.LimitMicroUsd,
            LimitTokens = view.LimitTokens,
            Spent = new(view.SpentMicroUsd, view.SpentTokens),
            UnknownCalls = found.UnknownCalls,
        };
        var raised = before.Raised(more.Usd, more.Tokens);
        return new TargetPreview($"budget {id}", "/spend", $"after the raise: {raised.Use()}")
        {
            RunId = view.RunId,
            Known = id,
            Refusal = OperationCheck.AmountFault(Money.Usd(raised.LimitUsd), raised.LimitTokens) is { } fault
                ? $"The new limit would be too high. {fault.Message}"
                : before.RaiseFault(more.Usd, more.Tokens),
            Before = BudgetService.LimitsOf(before),
            After = BudgetService.Added(given.Usd, given.Tokens),
        };
    }

    public override async ValueTask<string> DoAsync(
        IUnitOfWork work,
        TargetPreview look,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    )
    {
        var given = request.Parameters;
        await budgets.RaiseAsync(work, (string)look.Known!, viewer.Name, given.Usd, given.Tokens, cancellationToken);
        return $"raised by {BudgetService.DescribeLimit(given.Usd, given.Tokens)}";
    }
}
