using Coordination.Workers;

namespace Coordination.Models.Tests.Backends;

/// <summary>Processes with the real permit queues and rules, in virtual time. A function stands for the provider, and a dictionary for the database.</summary>
internal sealed class SimulatedFleet(int seed = 1)
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(20);

    private readonly VirtualTime time = new();
    private readonly List<Process> processes = [];
    private readonly Dictionary<string, (string State, TeamDemand Demand)> rows = [];
    private readonly List<Call> running = [];

    public Random Dice { get; } = new(seed);

    public double Seconds { get; private set; }

    public BackendSettings? Set { get; set; }

    public Func<Process, Answer> Provider { get; set; } = _ => Answer.Good();

    public List<Call> Calls { get; } = [];

    /// <summary>The calls that the provider is serving.</summary>
    public int Serving => running.Count(call => call.Answer.Status == 200);

    public int InFlight => running.Count;

    public BackendState State(string team = "") => rows.TryGetValue(team, out var row) ? BackendJson.State(row.State) : new BackendState();

    public bool IsOpen(string team = "") => State(team).Breakers.Any(breaker => breaker.OpenedAt is not null);

    public IEnumerable<Call> Between(double from, double to) => Calls.Where(call => call.Start >= from && call.Start < to);

    /// <summary>Adds processes that each keep so many calls waiting or running.</summary>
    public List<Process> Add(int count, int agents, BackendSettings? inCode = null, string team = "", long tokens = 0)
    {
        var added = Enumerable
            .Range(processes.Count, count)
            .Select(n => new Process($"p{n}", team, new LocalBackend("b", inCode, TimeSpan.FromMinutes(1), time))
            {
                Agents = agents,
                Tokens = tokens,
            })
            .ToList();
        processes.AddRange(added);
        added.ForEach(Sync);
        return added;
    }

    public void Kill(Process process)
    {
        processes.Remove(process);
        running.RemoveAll(call => call.By == process);
    }

    public void Run(double seconds)
    {
        for (var end = Seconds + seconds; Seconds < end; Seconds += Tick.TotalSeconds, time.Now += Tick)
        {
            running.FindAll(call => call.Start + call.Answer.Seconds <= Seconds + 1e-6).ForEach(End);
            foreach (var process in processes)
            {
                if (Seconds >= process.NextSync)
                {
                    Sync(process);
                }

                Work(process);
            }
        }
    }

    private void Work(Process process)
    {
        process.Away.RemoveAll(until => until <= Seconds);
        while (process.Waiting.Count + process.Away.Count + process.Running < process.Agents)
        {
            process.Waiting.Add(
                process.Backend.Request(
                    new()
                    {
                        AgentType = "agent",
                        Lane = new Lane(2, "default", ""),
                        Step = Guid.Empty,
                        IsPure = true,
                        Tokens = process.Tokens,
                    }
                )
            );
        }

        foreach (var permit in process.Waiting.FindAll(call => call.Decided.IsCompleted))
        {
            process.Waiting.Remove(permit);
            if (permit.Decided.Result is { } refusal)
            {
                process.Away.Add(Seconds + Math.Min(60, refusal.For.TotalSeconds) + 2 * Dice.NextDouble());
                continue;
            }

            var call = new Call(process, permit, Seconds, Provider(process));
            process.Running++;
            running.Add(call);
            Calls.Add(call);
        }
    }

    private void End(Call call)
    {
        running.Remove(call);
        call.By.Running--;
        var (permit, (status, _, retryAfter)) = (call.Permit, call.Answer);
        (
            status == 200 ? () => permit.Succeeded(null, null)
            : status == 429 ? () => permit.Refused(retryAfter)
            : (Action)(() => permit.Failed(retryAfter))
        )();
        permit.Release(wasMade: true, status == 200);
    }

    private void Sync(Process process)
    {
        var row = new BackendRow(time.GetUtcNow(), process.Team)
        {
            State = State(process.Team),
            Set = Set,
            Others = [.. rows.Where(other => other.Key != process.Team).Select(other => other.Value.Demand)],
        };
        var report = process.Backend.Report(process.Name);
        var decision = BackendRules.Apply(row, report);
        rows[process.Team] = (BackendJson.Write(decision.State), process.Lies ?? decision.Demand);
        var grant = BackendGrant.Of(decision.State, Set?.Over(report.InCode) ?? report.InCode, process.Name);
        process.Backend.Accept(grant, decision.Credit, process.Name, (row.Now, time.GetTimestamp()));
        process.NextSync = Seconds + (grant.Permits < report.Permits ? 0.05 : 0.4 + 0.2 * Dice.NextDouble());
    }

    private sealed class VirtualTime : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override DateTimeOffset GetUtcNow() => Now;

        public override long GetTimestamp() => Now.UtcTicks;
    }

    internal sealed record Answer(int Status, double Seconds, TimeSpan? RetryAfter = null)
    {
        public static Answer Good(double seconds = 0.5) => new(200, seconds);

        public static Answer Refused(double? retryAfter = null) => new(429, 0.04, retryAfter is { } s ? TimeSpan.FromSeconds(s) : null);

        public static Answer Error(double seconds = 0.1) => new(500, seconds);
    }

    internal sealed record Call(Process By, BackendCall Permit, double Start, Answer Answer);

    internal sealed class Process(string name, string team, LocalBackend backend)
    {
        public string Name => name;
        public string Team => team;
        public LocalBackend Backend => backend;
        public int Agents { get; set; }
        public long Tokens { get; init; }
        public TeamDemand? Lies { get; set; }
        public double NextSync { get; set; }
        public int Running { get; set; }
        public List<BackendCall> Waiting { get; } = [];
        public List<double> Away { get; } = [];
    }
}
