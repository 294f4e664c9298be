using System.Text.Json;
using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.TestHost.Tests;

[Trait("kind", "security")]
public sealed class The_sum_of_a_guard
{
    private static readonly EffectTool Refund = new("refund", EffectClass.Keyed)
    {
        Scope = ["items", "cents"],
        Requires = new("order") { Equal = { ["items"] = "/items" }, AtMost = { ["cents"] = "/total" } },
    };

    private int made;

    [Theory]
    [InlineData("\"a\"", "60", "\"a\"", "40", true), InlineData("\"a\"", "60", "\"a\"", "41", false)]
    [InlineData("[\"a\"]", "100", "[\"a\",\"a\"]", "100", false), InlineData("[\"a\",\"b\"]", "60", "[\"b\",\"a\"]", "60", false)]
    [InlineData("\"a\"", "60", "\"b\"", "60", false), InlineData("[\"a\",\"b\"]", "60", "\"b\"", "40", true)]
    [InlineData("\"a\"", "[30,30]", "\"\\u0061\"", "\"40.01\"", false), InlineData("7", "6e1", "7.0", "50", false)]
    [InlineData("\"a\"", "100", "7", "100", true)]
    public async Task Covers_all_values_of_a_fact_in_any_spelling(string items, string cents, string nextItems, string nextCents, bool fits)
    {
        var context = Trusting(new() { Defaults = TestDefaults.Newest });
        await PayAsync(context, Refund, items, cents);

        var failure = await Record.ExceptionAsync(() => PayAsync(context, Refund, nextItems, nextCents));

        (failure as EffectFailure)?.Code.ShouldBe(ReasonCode.AdmissionDenied);
        (failure is null, made).ShouldBe((fits, fits ? 2 : 1));
    }

    [Fact]
    public async Task Covers_parallel_calls()
    {
        var context = Trusting(new() { Defaults = TestDefaults.Newest });

        await Should.ThrowAsync<EffectFailure>(() => Task.WhenAll(Enumerable.Range(40, 8).Select(cents => PayAsync(context, cents))));

        made.ShouldBe(2);
    }

    [Fact]
    public async Task Counts_a_replayed_effect_once_and_one_that_a_checkpoint_has_skipped_too()
    {
        var context = Trusting(new() { Defaults = TestDefaults.Newest });
        context.Kept("paid", false).ShouldBeFalse();
        await PayAsync(context, 60);
        context = Trusting(await context.NextAttemptAsync());
        context.Kept("paid", false).ShouldBeFalse();
        await PayAsync(context, 60);
        await PayAsync(context, 30);
        await context.KeepAsync("paid", true);
        await PayAsync(context, 7);
        context = Trusting(await context.NextAttemptAsync());
        context.Kept("paid", false).ShouldBeTrue();
        await PayAsync(context, 7);

        await Should.ThrowAsync<EffectFailure>(() => PayAsync(context, 4));
        await PayAsync(context, 3);

        made.ShouldBe(4);
    }

    [Fact]
    public async Task Leaves_out_an_effect_that_has_certainly_failed()
    {
        var context = Trusting(new() { Defaults = TestDefaults.Newest });
        await Should.ThrowAsync<EffectFailure>(() =>
            context.Effect(Refund, new { items = "a", cents = 99 }, (_, _) => Task.FromException(new PermanentFailure("Declined.")))
        );

        await PayAsync(context, 100);

        made.ShouldBe(1);
    }

    [Fact]
    public async Task Is_shared_by_the_tools_that_require_the_same_limit()
    {
        var context = Trusting(new() { Defaults = TestDefaults.Newest });
        await PayAsync(context, 100);

        await Should.ThrowAsync<EffectFailure>(() => PayAsync(context, Refund with { Name = "voucher" }, "\"a\"", "100"));
    }

    [Theory, InlineData("0.6", EffectClass.Keyed), InlineData("0.7", EffectClass.Pure)]
    public async Task Does_not_apply_to_earlier_defaults_or_to_reads(string defaults, EffectClass effectClass)
    {
        var context = Trusting(new() { Defaults = defaults });

        await PayAsync(context, Refund with { Class = effectClass }, "\"a\"", "100");
        await PayAsync(context, Refund with { Class = effectClass }, "\"a\"", "99");

        made.ShouldBe(2);
    }

    [Fact]
    public async Task Is_replaced_by_a_limit_for_each_call_on_request()
    {
        var context = Trusting(new() { Defaults = TestDefaults.Newest });
        var each = Refund with
        {
            Requires = new("order") { AtMost = { ["cents"] = "/total" }, PerCall = true },
        };

        await PayAsync(context, each, "\"a\"", "100");
        await PayAsync(context, each, "\"a\"", "99");

        await Should.ThrowAsync<EffectFailure>(() => PayAsync(context, each, "\"a\"", "101"));
    }

    [Theory]
    [InlineData("""["a"]""", """["a","a"]""", false), InlineData("""["a","b"]""", """["b","a"]""", false)]
    [InlineData("""["a"]""", """["a","b"]""", false), InlineData("""["a"]""", """["b"]""", true)]
    [InlineData("""["twice"]""", """["twice","c"]""", true), InlineData("""["twice"]""", """["twice","twice"]""", false)]
    public async Task Without_an_amount_counts_the_elements_of_a_list_in_the_scope(string items, string nextItems, bool fits)
    {
        var context = Trusting(new() { Defaults = TestDefaults.Newest });
        context.Trust("order", JsonElement.Parse("""{"items":["twice","twice","c"]}"""));
        var byItems = Refund with
        {
            Scope = ["items"],
            Requires = new("order") { Equal = { ["items"] = "/items" } },
        };
        await PayAsync(context, byItems, items, "0");

        var failure = await Record.ExceptionAsync(() => PayAsync(context, byItems, nextItems, "0"));

        (failure as EffectFailure)?.Code.ShouldBe(ReasonCode.AdmissionDenied);
        (failure is null, made).ShouldBe((fits, fits ? 2 : 1));
        await PayAsync(context, byItems with { Name = "label" }, items, "0");
    }

    /// <summary>The first order is listed twice.</summary>
    private static TestAgentContext Trusting(TestAgentContext context)
    {
        const string Orders = """[{"items":["a","b"],"total":100},{"items":["b","a"],"total":100,"page":2},{"items":7,"total":100}]""";
        foreach (var order in JsonElement.Parse(Orders).EnumerateArray())
            context.Trust("order", order);
        return context;
    }

    private Task<int> PayAsync(AgentContext context, int cents) => PayAsync(context, Refund, "\"a\"", $"{cents}");

    private Task<int> PayAsync(AgentContext context, EffectTool tool, string items, string cents) =>
        context.Effect(
            tool,
            JsonElement.Parse($$"""{"items":{{items}},"cents":{{cents}}}"""),
            (_, _) => Task.FromResult(Interlocked.Increment(ref made))
        );
}
