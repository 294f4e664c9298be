using Coordination.Workers;

namespace Coordination.Models.Tests.Backends;

/// <summary>The order in which one process admits calls. Calls that are added earlier belong to older steps.</summary>
[Trait("req", "BKP-09"), Trait("req", "UPS-12")]
public sealed class Calls_that_wait_for_a_permit
{
    private static readonly BackendGrant OnePermit = new() { Settings = new(), Permits = 1 };
    private static readonly BackendGrant ByTokens = new() { Settings = new() { TokensPerMinute = 6_000 } };

    private readonly PermitQueue queue = new(new BackendObservations());
    private readonly Dictionary<BackendCall, string> names = [];
    private int steps;

    [Fact]
    public void Take_turns_by_tenant_and_then_by_key_with_the_oldest_step_first()
    {
        Add("b-old", 1, tenant: "b");
        Add("b", 10, tenant: "b");
        Add("a1", 5, tenant: "a", key: "1");
        Add("a2", 5, tenant: "a", key: "2");

        Admit(7).ShouldBe(["a1", "b-old", "a2", "b", "a1", "b", "a2"]);
    }

    [Fact]
    public void Go_by_rank_but_for_the_fourth_and_the_eighth_of_eight()
    {
        Add("oldest", 2, rank: 3);
        Add("locked", 20, rank: 0);
        Add("high", 5, rank: 1);
        Add("normal", 5);

        string[] three = ["locked", "locked", "locked"];
        Admit(16).ShouldBe([.. three, "high", .. three, "oldest", .. three, "normal", .. three, "oldest"]);
    }

    [Fact]
    public void Take_turns_by_agent_type_within_one_lane()
    {
        Add("import", 20, agentType: "import");
        Add("chat", 2, agentType: "chat");

        Admit(5).ShouldBe(["chat", "import", "chat", "import", "import"]);
    }

    [Fact]
    public void Keep_the_turn_of_a_step_that_was_suspended_and_has_returned()
    {
        Add("a", 20, key: "a");
        Add("z", 20, key: "z");
        var quiet = Add("quiet", 1, key: "m");
        Admit(1).ShouldBe(["a"]);

        queue.Withdraw(quiet).ShouldBeTrue();
        Add("quiet", 1, key: "m");

        Admit(2).ShouldBe(["quiet", "z"]);
    }

    [Fact]
    public void Take_turns_for_tokens_and_a_large_call_is_not_starved_by_small_ones()
    {
        Add("small", 50, key: "busy", tokens: 100);
        Add("large", 1, key: "quiet", tokens: 300);

        List<string> admitted = [];
        for (var second = 0; second < 5; second++)
        {
            queue.AddCredit(new RateCredit(0, 100), ByTokens.Settings);
            admitted.AddRange(Pump(ByTokens));
        }

        admitted.ShouldBe(["small", "large", "small"]);
    }

    [Fact]
    public void Are_each_admitted_once_from_20_000_lanes()
    {
        var calls = Enumerable.Range(0, 20_000).Select(caller => Add("single", 1, key: $"{caller}")).ToList();

        queue.Pump(new BackendGrant(), TimeSpan.Zero, isLifted: false, default);

        calls.ShouldAllBe(call => call.Decided.IsCompleted);
        (queue.Waiting.Count, queue.InFlight).ShouldBe((0, 20_000));
    }

    /// <summary>Returns the last of the calls.</summary>
    private BackendCall Add(
        string name,
        int count,
        int rank = 2,
        string tenant = "",
        string key = "",
        string agentType = "a",
        long tokens = 0
    )
    {
        BackendCall call = null!;
        for (var i = 0; i < count; i++)
        {
            var request = new BackendRequest
            {
                AgentType = agentType,
                Lane = new Lane(rank, tenant, key),
                Step = new Guid(++steps, 0, 0, new byte[8]),
                Tokens = tokens,
            };
            call = new BackendCall(new LocalBackend("b", null, TimeSpan.Zero, TimeProvider.System), request);
            names[call] = name;
            queue.Add(call);
        }

        return call;
    }

    private List<string> Admit(int count) => [.. Enumerable.Range(0, count).Select(_ => Pump(OnePermit).ShouldHaveSingleItem())];

    /// <summary>Returns the names of the admitted calls, which end at once.</summary>
    private List<string> Pump(BackendGrant grant)
    {
        var waiting = queue.Waiting.OldestFirst.ToList();
        queue.Pump(grant, TimeSpan.Zero, isLifted: false, default);
        var admitted = waiting.FindAll(call => call.Decided.IsCompleted);
        admitted.ForEach(call => queue.Release(call, default));
        return admitted.ConvertAll(call => names[call]);
    }
}
