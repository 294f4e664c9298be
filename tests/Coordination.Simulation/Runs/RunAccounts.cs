namespace Coordination.Simulation;

/// <summary>What the outside world saw of the runs, and how it must fit together with their rows.</summary>
internal sealed class RunAccounts(World world)
{
    private readonly List<Working> working = [];
    private readonly Dictionary<(Guid Run, string Step, string Tool), (string Key, long FirstMs)> effects = [];

    /// <summary>Two processes must not be at the same attempt, unless one of them is dead or has stood still (I-8).</summary>
    public IDisposable Begin(Node node, Guid run, string step, int attempt, string tool)
    {
        var mine = new Working(this, node, (run, step, attempt, tool));
        if (working.Find(other => other.What == mine.What && !other.Node.IsDead && !other.Node.HasFrozen) is { } other && !node.HasFrozen)
        {
            world.Checks.Violated("I-8", $"{node.Name} and {other.Node.Name} carry out attempt {attempt} of step {step} at the same time");
        }

        working.Add(mine);
        return mine;
    }

    public void Effect(Guid run, string step, string tool, string key)
    {
        world.Trace($"effect {tool} {step}");
        if (effects.TryGetValue((run, step, tool), out var known) && known.Key != key)
        {
            world.Checks.Violated("I-3", $"step {step} has two effect keys for {tool}");
        }

        effects.TryAdd((run, step, tool), (key, world.Time.NowMs));
    }

    public void Audit()
    {
        var checks = world.Checks;
        checks.None(
            "I-1",
            """
            SELECT r.run_id || ' ' || r.status FROM run r WHERE 1 <> (SELECT count(*) FROM sim_sent s WHERE s.group_id = r.run_id
                AND s.message_type IN ('run.completed.v1', 'run.partial.v1', 'run.failed.v1', 'run.cancelled.v1', 'run.expired.v1'))
            """,
            "run without exactly one terminal event"
        );
        checks.None(
            "I-8",
            """
            SELECT group_id || ' ' || json_extract(CAST(body AS TEXT), '$.stepId') || ' ' || json_extract(CAST(body AS TEXT), '$.attempt') FROM sim_sent
            WHERE message_type IN ('step.completed.v1', 'step.failed.v1', 'step.compensated.v1')
            GROUP BY group_id, json_extract(CAST(body AS TEXT), '$.stepId'), json_extract(CAST(body AS TEXT), '$.attempt') HAVING count(*) > 1
            """,
            "attempt answered more than once"
        );
        checks.None("I-8", "SELECT claim FROM sim_owner WHERE new_epoch < old_epoch", "epoch went back");
        checks.None(
            "I-8",
            "SELECT claim FROM sim_owner WHERE old_owner IS NOT NULL AND new_owner IS NOT NULL AND NOT expired",
            "claim taken over before its lease had run out"
        );
        checks.None(
            "I-7",
            "SELECT run_id FROM run_history GROUP BY run_id HAVING count(*) <> max(seq) OR min(seq) <> 1",
            "history with a gap"
        );
        checks.None(
            "I-4",
            "SELECT reason || ' ' || detail FROM dead_letter WHERE message_type LIKE '%.v1' AND reason <> 'EXPIRED'",
            "message parked"
        );
        checks.None(
            "I-17",
            "SELECT c.run_id FROM run c JOIN run p ON p.run_id = c.parent_run_id WHERE c.accepted_at > p.ended_at",
            "run called by one that had ended"
        );
        checks.None(
            "I-17",
            """
            SELECT p.run_id || ' ' || (s.value ->> 'id') FROM run p, json_each(p.steps) s JOIN json_each(p.plan, '$.steps') d ON d.value ->> 'id' = s.value ->> 'id'
            WHERE s.value ->> 'status' = 'done' AND (d.value ->> '$.input.calls') <> (SELECT count(*) FROM run c
                WHERE c.parent_run_id = p.run_id AND c.parent_step_id = s.value ->> 'id' AND c.status = 'Completed')
            """,
            "step done without each of the runs it calls completed once"
        );
        checks.None(
            "I-17",
            $"""
            SELECT c.run_id FROM run c JOIN run p ON p.run_id = c.parent_run_id, json_each(c.steps) s
            WHERE c.status = 'Completed' AND p.status IN ('Failed', 'Cancelled', 'Expired') AND s.value ->> 'status' = 'done' AND NOT EXISTS ({CalledPivots})
              AND NOT EXISTS ({ReportedAsLeft}) AND NOT (p.reason IS 'IN_DOUBT' AND EXISTS ({CalledPivotsInDoubt}))
            """,
            "run undone, and not the run that it had called"
        );
        checks.None(
            "I-17",
            $"""
            SELECT p.run_id FROM run p WHERE EXISTS ({CalledPivots}) AND (p.compensated <> '[]' OR EXISTS (
                SELECT 1 FROM run c WHERE c.parent_run_id = p.run_id AND c.status = 'Completed' AND c.compensated <> '[]'))
            """,
            "something undone although a called run had passed its pivot"
        );
        foreach (var (run, status, steps) in Ended())
        {
            AuditSteps(run, status, steps);
        }
    }

    /// <summary>The time for compensation has run out, for example in a wait for a lock, and the parent has reported the step to its operator.</summary>
    private const string ReportedAsLeft = """
        SELECT 1 FROM run_history h WHERE h.run_id = p.run_id AND h.type = 'undo-ended' AND instr(h.data ->> 'left', c.parent_step_id) > 0
        """;

    private const string CalledPivots = """
        SELECT 1 FROM run o, json_each(o.steps) e WHERE o.parent_run_id = p.run_id AND e.value ->> 'status' = 'done' AND o.plan LIKE '%"pivot":true%'
        """;

    /// <summary>A child's pivot was stopped by force and may have taken effect, so an operator decides whether the parent is compensated.</summary>
    private const string CalledPivotsInDoubt = """
        SELECT 1 FROM run o, json_each(o.steps) e WHERE o.parent_run_id = p.run_id AND e.value ->> 'inDoubt' AND o.plan LIKE '%"pivot":true%'
        """;

    /// <summary>Completed or compensated, never both; only what was done is undone, the last first (I-3, I-16).</summary>
    private void AuditSteps(Guid run, string status, List<(string Id, string Status, int CompletedAs)> steps)
    {
        var undone = steps.Where(step => step.Status == "compensated").OrderByDescending(step => step.CompletedAs).ToList();
        if (status == "Completed" && undone.Count > 0 && !IsCompensatedWithParent(run))
        {
            world.Checks.Violated("I-16", $"run {run} is completed and step {undone[0].Id} is undone");
        }

        foreach (var step in steps.Where(step => step.Status is "done" or "compensated" && !effects.ContainsKey((run, step.Id, "do"))))
        {
            world.Checks.Violated("I-3", $"step {step.Id} is {step.Status} without its effect");
        }

        for (var i = 0; i < undone.Count; i++)
        {
            if (!effects.TryGetValue((run, undone[i].Id, "undo"), out var effect))
            {
                world.Checks.Violated("I-3", $"step {undone[i].Id} is compensated without the effect");
            }
            else if (
                i > 0
                && effects.TryGetValue((run, undone[i - 1].Id, "undo"), out var later)
                && effect.FirstMs < later.FirstMs
                && !WasDeferred(run, undone[i - 1].Id)
            )
            {
                world.Checks.Violated("I-16", $"step {undone[i].Id} was undone before step {undone[i - 1].Id}, which was done after it");
            }
        }
    }

    /// <summary>A compensation that has failed three times is retried in the background, and the others proceed.</summary>
    private bool WasDeferred(Guid run, string step) =>
        world.Ground.Count(
            "SELECT count(*) FROM run_history WHERE run_id = @run AND step_id = @step AND type = 'compensation-retry'",
            ("run", run.ToString().ToUpperInvariant()),
            ("step", step)
        ) >= 3;

    private bool IsCompensatedWithParent(Guid run) =>
        world.Ground.Read(
            "SELECT p.status FROM run c JOIN run p ON p.run_id = c.parent_run_id WHERE c.run_id = @run",
            row => row.GetString(0),
            ("run", run.ToString().ToUpperInvariant())
        )
            is ["Failed" or "Cancelled" or "Expired"];

    private List<(Guid Run, string Status, List<(string Id, string Status, int CompletedAs)> Steps)> Ended() =>
        world
            .Ground.Read("SELECT run_id, status FROM run", row => (Run: row.GetGuid(0), Status: row.GetString(1)))
            .ConvertAll(run =>
                (
                    run.Run,
                    run.Status,
                    world.Ground.Read(
                        """
                        SELECT json_extract(value, '$.id'), json_extract(value, '$.status'), COALESCE(json_extract(value, '$.completedAs'), 0)
                        FROM run, json_each(run.steps) WHERE run_id = @run
                        """,
                        row => (row.GetString(0), row.GetString(1), row.GetInt32(2)),
                        ("run", run.Run.ToString().ToUpperInvariant())
                    )
                )
            );

    private sealed record Working(RunAccounts Accounts, Node Node, (Guid Run, string Step, int Attempt, string Tool) What) : IDisposable
    {
        public void Dispose() => Accounts.working.RemoveAll(other => ReferenceEquals(other, this));
    }
}
