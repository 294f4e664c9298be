using Coordination.Faults.Locks;

namespace Coordination.Faults.Tests;

/// <summary>The checker accepts a clean run, and reports each single fault in it.</summary>
public sealed class A_lock_checker_with_planted_faults
{
    private const string Name = "account/1";
    private static readonly Guid First = Guid.NewGuid();
    private static readonly Guid Second = Guid.NewGuid();
    private static readonly Access Frozen = new(Name, Token: 1, Written: null, First, "one", Guid.NewGuid());
    private static readonly Access Successor = new(Name, Token: 2, Written: 1, First, "one", Guid.NewGuid());
    private static readonly Access Next = new(Name, Token: 3, Written: 2, Second, "one", Guid.NewGuid());

    private static readonly LockEvidence Clean = new()
    {
        Accesses = [Frozen, Successor, Next, Frozen with { Written = 1, IsAccepted = false }],
        Holds = [new(Name, First, true), new(Name, First, false), new(Name, Second, true), new(Name, Second, false)],
        Records = [new(Name, 1, First), new(Name, 2, Second)],
        Runs = [new(First, "records", "completed"), new(Second, "records", "completed")],
    };

    private static readonly Dictionary<string, LockEvidence> Planted = new(StringComparer.Ordinal)
    {
        ["granted to two runs"] = Clean with { Holds = [new(Name, First, true), new(Name, Second, true)] },
        ["two runs used"] = Clean with { Accesses = [Successor, Next, Successor with { Token = 4, Written = 3 }] },
        ["rightful holder"] = Clean with { Accesses = [Successor, Next with { Token = 1, IsAccepted = false }] },
        ["lower token"] = Clean with { Accesses = [Successor, Frozen, Next] },
        ["lost an update"] = Clean with { Accesses = [Successor, Next with { Written = 1 }] },
        ["two executions"] = Clean with { Accesses = [Successor, Next with { Token = 2 }] },
        ["one version for each"] = Clean with { Records = [.. Clean.Records, new(Name, 3, Second)] },
        ["miscounted"] = Clean with { Records = [new(Name, 1, First), new(Name, 1, Second)] },
        ["without a write"] = Clean with { Accesses = [Frozen, Next with { Written = 1 }] },
        ["is running"] = Clean with { Runs = [.. Clean.Runs, new(Guid.NewGuid(), "locks", "running")] },
        ["is left"] = Clean with { Left = ["a request"] },
    };

    public static TheoryData<string> Faults => [.. Planted.Keys];

    [Fact]
    public void Finds_nothing_in_a_clean_run() => LockChecks.Check(Clean).ShouldBeEmpty();

    [Theory]
    [MemberData(nameof(Faults))]
    public void Reports(string fault) =>
        LockChecks.Check(Planted[fault]).ShouldContain(found => found.What.Contains(fault, StringComparison.Ordinal));
}
