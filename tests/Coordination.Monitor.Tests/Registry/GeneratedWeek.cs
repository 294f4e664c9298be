using Coordination.Sagas.Consensus;

namespace Coordination.Monitor.Tests.Registry;

/// <summary>Generates runs and ballots from a seed, and notes each use as it makes it up. It shares no code with the counting.</summary>
internal sealed class GeneratedWeek(UsageDatabase database, int seed)
{
    private readonly Random random = new(seed);

    public List<(string Kind, string Name, Who Who, string Agent, DateTimeOffset At)> Uses { get; } = [];

    public void Declare()
    {
        database.AgentType("triage", "support", 60, ["triage.v1"]);
        database.AgentType("refund", "payments", 60, ["refund.v1", "refund.v2"]);
        database.AgentType("clerk", null, 60, []);
        database.AgentType("judge", "risk", 60, ["judge.v1"]);
    }

    /// <summary>Adds a run or a ballot at a time.</summary>
    public void Add(DateTimeOffset at)
    {
        var who = new Who(Pick("red", "blue"), Pick("ticket", "nightly", "ré'sumé \"%"), Pick("ann", "bob"), null);
        if (Chance(10))
        {
            Ballot(null, who with { Run = "ballot:refunds" }, at);
            return;
        }
        (string Agent, string? Contract, string? Undo)[] steps =
        [
            ("triage", null, null),
            ("refund", Pick("refund.v1", "refund.v2", null), Pick("refund", "clerk")),
            ("judge", null, null),
        ];
        var isChild = Chance(25);
        var run = database.Run(who.Tenant, who.Run, isChild ? "an agent" : who.Requester, at, steps);
        if (isChild)
        {
            who = who with { StartedBy = "triage" };
            database.Insert(
                "run_chain",
                new
                {
                    run_id = run,
                    origin_run_id = Guid.Empty,
                    chain_id = Guid.Empty,
                    kind = "child",
                    requester = who.Requester,
                    submitter = "triage",
                    streak = 0,
                    at,
                }
            );
        }
        Attempts(run, "0", "triage", "triage.v1", who, at, compensating: false);
        Attempts(run, "1", "refund", steps[1].Contract, who, at, compensating: false);
        database.Entry(run, Pick("step-skipped", "step-reused"), "2", at);
        if (Chance(20))
            Ballot(run, who, at);
        if (Chance(30))
            Attempts(run, "1", steps[1].Undo!, null, who, at, compensating: true);
    }

    private void Attempts(Guid run, string step, string agent, string? contract, Who who, DateTimeOffset at, bool compensating)
    {
        for (var left = random.Next(1, 3); left > 0; left--)
        {
            database.Entry(run, compensating ? "step-compensating" : "step-dispatched", step, at);
            Uses.Add(("agent", agent, who, agent, at));
            if (contract is not null)
                Uses.Add(("contract", contract, who, agent, at));
            Calls(run, step, agent, who, at, compensating);
            database.Entry(run, left > 1 ? "step-retry" : "step-completed", step, at);
        }
    }

    private void Calls(Guid id, string step, string agent, Who who, DateTimeOffset at, bool compensating)
    {
        void Write(string kind, string tool, string effectClass, string args = "{}", bool refused = false) =>
            database.Journal(id, step, at, kind, tool, effectClass, args, compensating, refused);
        switch (random.Next(6))
        {
            case 0:
                var model = Pick("large", "small");
                Write("intent", "model@1", "pure", $$"""{"model":"{{model}}","provider":"p","prompt":[]}""");
                Write("outcome", "model@1", "pure");
                Uses.Add(("model", model, who, agent, at));
                break;
            case 1:
                // The outcome is unknown at first, and a probe settles it.
                Write("intent", Pick("pay@1", "pay@2"), "probed");
                Write("outcome", "pay@1", "probed");
                Write("outcome", "pay@1", "probed", refused: true);
                Uses.Add(("tool", "pay", who, agent, at));
                break;
            case 2:
                var tool = Pick("mcp:mail/search", "mcp:mail/read");
                Write("outcome", $"{tool}@1", "pure");
                Uses.Add(("tool", tool, who, agent, at));
                Uses.Add(("server", "mail", who, agent, at));
                break;
            case 3:
                // The worker dies during the call.
                Write("intent", "mcp:mail/send@1", "irreversible");
                Uses.Add(("tool", "mcp:mail/send", who, agent, at));
                Uses.Add(("server", "mail", who, agent, at));
                break;
            case 4:
                Write("outcome", "mcp:mail/search@1", "pure", refused: true);
                Write("decision", "now", "pure");
                break;
        }
    }

    private void Ballot(Guid? run, Who who, DateTimeOffset at)
    {
        var ballot = database.Ballot(who.Tenant, who.StartedBy is null ? who.Requester : "an agent", run, at);
        Calls(ballot, "vote-1~judge", "judge", who, at, compensating: false);
        database.Vote(ballot, "judge", Pick(VoteTreatment.Counted, VoteTreatment.Abstained, VoteTreatment.Late), at);
        Uses.Add(("agent", "judge", who, "judge", at));
        database.Vote(ballot, "judge", Pick(VoteTreatment.Duplicate, VoteTreatment.Forged), at);
    }

    private bool Chance(int percent) => random.Next(100) < percent;

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

    public sealed record Who(string Tenant, string Run, string Requester, string? StartedBy);
}
