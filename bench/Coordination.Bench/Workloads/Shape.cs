namespace Coordination.Bench.Workloads;

/// <summary>What makes a program's work durable.</summary>
internal enum Engine
{
    None,
    Coordination,
    Dbos,
}

/// <summary>A workload. Its size is a number of tool calls, or of turns.</summary>
internal sealed record Shape(string Name, int UsualSize, bool Approves = false, bool KeepsSummaries = false, int KeepsEvery = 0)
{
    private const int PatchEvery = 10;

    /// <summary>800 kB, as the provider counts.</summary>
    private const int ContextTokens = 200_000;

    public static readonly Shape NoWaits = new("no-waits", 30);
    public static readonly Shape Approvals = NoWaits with { Name = "approvals", Approves = true };
    public static readonly Shape Checkpoints = Approvals with { Name = "checkpoints", KeepsSummaries = true };
    public static readonly Shape FrequentCheckpoints = Checkpoints with { Name = "frequent-checkpoints", KeepsEvery = PatchEvery };
    public static readonly Shape Chat = new("chat", 20);
    public static readonly Shape Resumption = new("resumption", 300);
    public static readonly IReadOnlyList<Shape> All = [NoWaits, Approvals, Checkpoints, FrequentCheckpoints, Chat, Resumption];

    /// <summary>The same work on an engine. A plain program never waits, and DBOS needs no checkpoints because it waits in memory.</summary>
    public Shape On(Engine engine)
    {
        if (engine == Engine.Coordination || !Approves)
            return this;
        return engine == Engine.Dbos ? Approvals : NoWaits;
    }

    /// <summary>Does the work once.</summary>
    /// <exception cref="InvalidOperationException">It failed, or our agent was not suspended exactly once for each approval.</exception>
    public async Task RunAsync(Contestant contestant, int size, CancellationToken ct)
    {
        if (this == Chat)
        {
            var conversation = $"{Guid.NewGuid()}";
            for (var turn = 1; turn <= size; turn++)
                await contestant.Caller.ChatAsync(new Line(conversation, $"What about item {turn}?"), ct);
            return;
        }
        int[] patches = [.. Enumerable.Range(1, size).Where(call => call % PatchEvery == 0)];
        var job = new Coding(new Script(size, patches, 4_000, 20_000).ToJson(), ContextTokens, Approves, KeepsSummaries, KeepsEvery);
        var starts = await contestant.Caller.CodeAsync(job, () => { }, ct);
        var expected = Approves && contestant.Engine == Engine.Coordination ? patches.Length + 1 : 1;
        if (starts != expected)
            throw new InvalidOperationException($"The agent of {Name} started {starts} times instead of {expected}.");
    }
}
