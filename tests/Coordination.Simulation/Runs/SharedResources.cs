using System.Globalization;
using Coordination.Contracts.V1;

namespace Coordination.Simulation;

/// <summary>The invariants of locks and budgets, checked against what the agents and the provider really did.</summary>
internal sealed class SharedResources(World world)
{
    private readonly List<Holder> holders = [];
    private readonly Dictionary<Guid, long> billed = [];

    /// <summary>Two steps must not work under one lock at the same time, unless a process is dead or has frozen.</summary>
    public IDisposable Enter(Node node, Guid runId, string stepId, string[] locks)
    {
        foreach (var name in locks)
        {
            world.Trace($"works under lock {name}");
        }

        var other = holders.Find(other =>
            (other.RunId, other.StepId) != (runId, stepId)
            && other.Node is { IsDead: false, HasFrozen: false }
            && other.Locks.Intersect(locks).Any()
        );
        if (other is not null)
        {
            world.Checks.Violated("lock", $"steps {other.StepId} and {stepId} work under the same lock at the same time");
        }

        holders.Add(new Holder(holders, node, runId, stepId, locks));
        return holders[^1];
    }

    public void Bill(Guid runId, long tokens)
    {
        world.Trace("model bills");
        billed[runId] = billed.GetValueOrDefault(runId) + tokens;
    }

    public string? Unrest() =>
        world.Ground.Count("SELECT count(*) FROM spend WHERE NOT settled") is > 0 and var open ? $"{open} paid calls not settled" : null;

    public void Audit(IEnumerable<SubmitRun> submissions)
    {
        world.Checks.None(
            "lock",
            "SELECT name FROM lock_request WHERE closed_until IS NULL",
            "lock held or requested after all runs have ended"
        );
        world.Checks.None("budget", "SELECT id FROM budget WHERE reserved_tokens <> 0", "tokens reserved after all calls have ended");
        foreach (var submission in submissions.Where(one => billed.ContainsKey(one.RunId)))
        {
            var (bill, limit) = (billed[submission.RunId], submission.Plan.Budget!.Tokens);
            var spent = world.Ground.Count("SELECT total(spent_tokens) FROM budget WHERE id = @id", ("id", $"run:{submission.RunId}"));
            if (bill > limit || spent < bill)
            {
                world.Checks.Violated(
                    "budget",
                    string.Create(CultureInfo.InvariantCulture, $"{bill} tokens billed and {spent} counted under a strict limit of {limit}")
                );
            }
        }
    }

    private sealed record Holder(List<Holder> All, Node Node, Guid RunId, string StepId, string[] Locks) : IDisposable
    {
        public void Dispose() => All.RemoveAll(other => ReferenceEquals(other, this));
    }
}
