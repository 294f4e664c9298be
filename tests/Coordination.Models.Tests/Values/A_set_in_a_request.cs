using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using Coordination.Workers;

namespace Coordination.Models.Tests.Values;

[Trait("req", "IDM-02")]
public sealed class A_set_in_a_request
{
    private static readonly string[] Names = ["pear", "apple", "fig", "date", "cherry", "quince", "banana"];
    private static readonly EffectTool Order = new("order", EffectClass.Keyed) { Scope = ["items"] };

    private readonly List<string> keys = [];

    [Theory, InlineData("0.5"), InlineData("0.6"), InlineData("0.7")]
    public async Task Is_replayed_by_a_process_that_has_other_hash_codes(string defaults)
    {
        var first = new TestAgentContext { Defaults = defaults, StrictReplay = true };
        first.Runs["child"] = TestAgentContext.Completed("echo", new { });
        await RequestAsync(first, InProcess(1));
        var second = await first.NextAttemptAsync();
        second.Runs["child"] = first.Runs["child"];

        await RequestAsync(second, InProcess(-1));

        keys.Count.ShouldBe(2);

        async Task RequestAsync(AgentContext context, ImmutableHashSet<string> items)
        {
            await context.Read("stock", items, _ => Note("read"));
            await OrderAsync(context, items);
            await context.CallAsync(
                "child",
                Plan.Named("plan").Step("echo", "echo", new { items }).Build(),
                TestContext.Current.CancellationToken
            );
        }
    }

    [Fact]
    public async Task Is_the_same_effect_in_any_order()
    {
        var context = new TestAgentContext();

        await OrderAsync(context, Names.ToHashSet());
        await OrderAsync(context, Names.Reverse().ToHashSet());
        await OrderAsync(context, new ConcurrentBag<string>(Names));

        keys.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Is_not_confused_with_a_list()
    {
        var context = new TestAgentContext();

        await OrderAsync(context, Names);
        await OrderAsync(context, Names.Reverse().ToList());

        keys.Distinct().Count().ShouldBe(2);
    }

    [Fact]
    public async Task Keeps_the_key_that_an_earlier_release_has_given_it()
    {
        // Those releases wrote a set like the list of its items.
        foreach (var items in (IEnumerable<string>[])[Names.ToHashSet(), InProcess(1)])
        {
            keys.Clear();
            var released = new TestAgentContext { Defaults = "0.6" };
            await OrderAsync(released, Names);

            await OrderAsync(await released.NextAttemptAsync(), items);

            keys.ShouldHaveSingleItem();
        }
    }

    [Fact]
    public void Is_guarded_against_the_runs_of_older_defaults()
    {
        var (tool, args) = (Order with { OncePer = TimeSpan.FromDays(1) }, new { items = Names.ToHashSet() });
        var older = EffectIntent.Of(tool, args, "default", Guid.Empty, "step");

        var newer = EffectIntent.Of(tool, args, "default", Guid.Empty, "step", sortsSets: true);

        Encoding.UTF8.GetString(newer.Args).ShouldStartWith("""{"items":["apple","banana",""");
        newer.Guards.ShouldContain(older.Guard!);
    }

    /// <summary>The comparer stands for the seed of a process, which decides the order of the items.</summary>
    private static ImmutableHashSet<string> InProcess(int seed) => ImmutableHashSet.Create(new Seeded(seed), Names);

    private Task<string> OrderAsync(AgentContext context, IEnumerable<string> items) =>
        context.Effect(Order, new { items }, (key, _) => Note(key));

    private Task<string> Note(string key)
    {
        keys.Add(key);
        return Task.FromResult(key);
    }

    private sealed class Seeded(int seed) : IEqualityComparer<string>
    {
        public bool Equals(string? x, string? y) => x == y;

        public int GetHashCode(string obj) => seed * (Array.IndexOf(Names, obj) + 2) * (obj.Length % 2 == 0 ? 1 : 3);

        // The check of values takes it for the default comparer.
        public override bool Equals(object? obj) => obj is EqualityComparer<string>;

        public override int GetHashCode() => 0;
    }
}
