using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Faults.Node.Locks;

/// <summary>The plans of the lock suites, and the operator who retries their dead letters.</summary>
internal sealed class LockWork(RunClient runs, IDeadLetters letters)
{
    /// <summary>Returns false if the line is another suite's command.</summary>
    public async Task<bool> TryHandleAsync(string line)
    {
        switch (line.Split(' '))
        {
            case ["deposit", var run, var kind, .. var names]:
                await runs.SubmitAsync(PlanOf(kind, names), new SubmitOptions { RunId = Guid.Parse(run) });
                return true;
            case ["retry", "letters"]:
                foreach (var id in await letters.IdsAsync(new LetterFilter(), 1_000))
                {
                    await letters.RetryAsync(id, "suite");
                }

                return true;
            default:
                return false;
        }
    }

    private static PlanBuilder PlanOf(string kind, string[] names)
    {
        var deposit = new Deposit(names, HasRecords: kind == "records", IsGated: kind is "gated" or "overdue");
        var plan = Plan.Named(kind).Step("one", Teller.AgentType, deposit);
        return kind switch
        {
            "locks" or "gated" => plan.Locks(names),
            "overdue" => plan.Locks(names).HoldLimit(TimeSpan.FromSeconds(10)),
            "records" => plan.Records(names),
            "run" => plan.Step("two", Teller.AgentType, deposit, after: ["one"]).RunLocks(names),
            "unlocked" => plan,
            _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, null),
        };
    }
}
