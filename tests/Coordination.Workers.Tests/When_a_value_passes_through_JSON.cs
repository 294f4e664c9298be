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
        var payment = await new TestAgentContext().Read<Payment>(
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
