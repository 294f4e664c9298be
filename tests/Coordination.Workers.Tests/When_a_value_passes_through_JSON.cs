namespace Coordination.Workers.Tests;

[Trait("req", "IDM-05")]
public sealed class When_a_value_passes_through_JSON
{
    [Fact]
    public async Task Private_setters_fields_and_read_only_collections_reach_the_agent_and_its_replay()
    {
        var first = new TestAgentContext();
        var live = await first.Read("policy", null, _ => Task.FromResult(Policy.With(300)));
        await first.Effect("pay", EffectClass.Keyed, new { live.Deductible }, (_, _) => Task.CompletedTask);

        var replayed = await (await first.NextAttemptAsync()).Read("policy", null, _ => Task.FromResult(Policy.With(1)));

        foreach (var policy in (Policy[])[live, replayed])
            (policy.Deductible, policy.Limits, policy.Claims.Single()).ShouldBe((300, (300, 600), 300));
    }

    [Fact, Trait("req", "IDM-02")]
    public async Task Calls_that_differ_only_in_a_tuple_are_different_calls()
    {
        var (context, paid) = (new TestAgentContext(), new List<int>());
        var pay = new EffectTool("pay", EffectClass.Keyed) { Scope = ["payment"] };

        foreach (var cents in (int[])[1, 2])
            await context.Effect(pay, new { payment = ("ada", cents) }, (_, _) => Task.Run(() => paid.Add(cents), CancellationToken.None));

        paid.ShouldBe([1, 2]);
    }

    [Fact]
    public async Task A_member_that_cannot_be_restored_reaches_the_first_execution()
    {
        var payment = await new TestAgentContext { Defaults = "0.5" }.Read<Payment>(
            "payment",
            null,
            _ => Task.FromResult<Payment>(new CardPayment(5, "visa"))
        );

        payment.ShouldBe(new CardPayment(5, "visa"));
    }

    [Fact]
    public async Task Strict_replay_refuses_that_member_by_name_and_with_the_remedy()
    {
        var context = new TestAgentContext { StrictReplay = true };

        var error = await Should.ThrowAsync<PermanentFailure>(
            context.Read<Payment>("payment", null, _ => Task.FromResult<Payment>(new CardPayment(5, "visa")))
        );

        error.Message.ShouldContain("/brand");
        error.Message.ShouldContain("[JsonDerivedType]");
    }

    [Fact]
    public async Task A_result_that_is_a_tuple_is_restored()
    {
        var first = new TestAgentContext();
        await first.Effect("charge", EffectClass.Keyed, null, (_, _) => Task.FromResult(("r-1", 7)));

        var replayed = await (await first.NextAttemptAsync()).Effect("charge", EffectClass.Keyed, null, (_, _) => Task.FromResult(("", 0)));

        replayed.ShouldBe(("r-1", 7));
    }

    [Fact]
    public async Task Internal_properties_distinguish_calls_and_reach_the_first_execution()
    {
        var context = new TestAgentContext { Defaults = "0.5" };

        foreach (var cents in (int[])[1, 2])
            (await context.Read("price", new Quote { Cents = cents }, _ => Task.FromResult(new Quote { Cents = cents }))).Cents.ShouldBe(
                cents
            );
    }

    [Fact]
    public async Task A_dictionary_that_ignores_case_reaches_the_first_execution()
    {
        var rates = new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase) { ["EUR"] = 1 };

        (await new TestAgentContext { Defaults = "0.5" }.Read("rates", null, _ => Task.FromResult(rates))).ShouldContainKey("eur");
    }

    [Fact]
    public async Task A_replay_is_held_at_a_value_that_it_would_change()
    {
        var first = new TestAgentContext { Defaults = "0.5" };
        await ReadAsync(first);

        var held = await Should.ThrowAsync<InputRequiredException>(ReadAsync(await first.NextAttemptAsync()));

        held.Question.ShouldContain("cannot restore");

        static Task ReadAsync(AgentContext context) => context.Read("wei", null, _ => Task.FromResult(new System.Numerics.BigInteger(5)));
    }

    [Fact]
    public async Task A_member_that_cannot_be_written_is_named()
    {
        var error = await Should.ThrowAsync<PermanentFailure>(
            new TestAgentContext().Read("score", null, _ => Task.FromResult(new { risk = new { rate = double.NaN } }))
        );

        error.Message.ShouldContain("/risk/rate");
    }

    public sealed class Quote
    {
        public string Currency { get; init; } = "EUR";
        internal int Cents { get; init; }
    }

    public record Payment(int Cents);

    public sealed record CardPayment(int Cents, string Brand) : Payment(Cents);

    public sealed class Policy
    {
        private readonly List<int> claims = [];

        private Policy() { }

        public int Deductible { get; private set; }
        public (int Low, int High) Limits { get; private set; }
        public IReadOnlyList<int> Claims => claims;

        public static Policy With(int cents) =>
            new()
            {
                Deductible = cents,
                Limits = (cents, 2 * cents),
                claims = { cents },
            };
    }
}
