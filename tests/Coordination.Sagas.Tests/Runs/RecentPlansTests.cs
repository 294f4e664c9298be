using Coordination.Sagas.Runs;

namespace Coordination.Sagas.Tests.Runs;

public sealed class RecentPlansTests
{
    private readonly RecentPlans plans = new();
    private readonly Guid run = Guid.NewGuid();

    [Fact]
    public void A_plan_is_read_once_for_the_messages_of_its_run() => plans.Of(run, Text("a")).ShouldBeSameAs(plans.Of(run, Text("a")));

    [Fact]
    public void Another_plan_in_the_same_place_is_not_taken_for_it()
    {
        plans.Of(run, Text("a"));

        plans.Of(run, Text("b")).Name.ShouldBe("b");
    }

    [Fact]
    public void A_large_plan_is_not_kept()
    {
        var large = Text(new string('x', 10_000));

        plans.Of(run, large).ShouldNotBeSameAs(plans.Of(run, large));
    }

    private static string Text(string name) => $$"""{"name":"{{name}}","steps":[]}""";
}
