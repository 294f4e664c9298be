using Coordination.Faults.Node.Outside;
using Coordination.Workers;

namespace Coordination.Faults.Node.Budgets;

/// <summary>Calls a model repeatedly. The lead then starts further spenders: every fifth as a detached run, and the others as child runs.</summary>
internal sealed class SpendingAgent(Models models, RunClient runs) : IAgent<Order, Order>
{
    public async Task<Order> ExecuteAsync(Order order, AgentContext context, CancellationToken cancellationToken)
    {
        for (var number = 0; number < (order.Runs > 0 ? 1 : order.Calls); number++)
        {
            await models.AskAsync(context, order.Model, number);
        }

        await Task.WhenAll(Enumerable.Range(0, order.Runs).Select(StartAsync));
        return order;

        Task StartAsync(int number)
        {
            var plan = BudgetWork.PlanOf(
                BudgetWork.Delegate,
                new Order(number % 2 == 0 ? BudgetWork.Small : BudgetWork.Large, order.Calls)
            );
            return number % 5 == 0
                ? runs.SubmitAsync(
                    plan,
                    new SubmitOptions
                    {
                        RunId = context.NewId(),
                        Tenant = context.Tenant,
                        Detached = true,
                    },
                    cancellationToken
                )
                : context.CallAsync($"part:{number}", plan, cancellationToken);
        }
    }
}

/// <summary>Pays for one call, and allows the step.</summary>
internal sealed class SpendingVoter(Models models) : IVoter
{
    public async Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken)
    {
        await models.AskAsync(context, BudgetWork.Small, 0);
        return VoteAnswer.For("spend", 0.9);
    }
}
