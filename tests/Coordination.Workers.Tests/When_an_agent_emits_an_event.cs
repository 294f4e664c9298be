namespace Coordination.Workers.Tests;

public sealed class When_an_agent_emits_an_event
{
    [Fact]
    public async Task A_nested_effect_keeps_it_although_the_enclosing_effect_fails()
    {
        var first = new TestAgentContext();
        await RunAsync(first);
        var replay = await first.NextAttemptAsync();
        await RunAsync(replay);

        foreach (var context in (TestAgentContext[])[first, replay])
            context.Emitted<Noted>().Select(one => one.Text).ShouldBe(["before", "paid", "after"]);

        static async Task RunAsync(AgentContext context)
        {
            context.Emit(new Noted("before"));
            await Should.ThrowAsync<EffectFailure>(
                context.Effect(
                    "settle",
                    EffectClass.Idempotent,
                    null,
                    async (_, _) =>
                    {
                        context.Emit(new Noted("settled"));
                        await context.Effect("pay", EffectClass.Keyed, null, (_, _) => EmitAsync(context, "paid"));
                        throw new PermanentFailure("The letter was refused.");
                    }
                )
            );
            context.Emit(new Noted("after"));
        }
    }

    [Fact]
    public async Task The_limit_counts_the_events_of_effects_and_stops_the_call_that_exceeds_it()
    {
        var context = new TestAgentContext();
        for (var i = 0; i < 20; i++)
            await context.Effect($"note-{i}", EffectClass.Keyed, null, (_, _) => EmitAsync(context, "within"));

        var error = await Should.ThrowAsync<EffectFailure>(
            context.Effect("last", EffectClass.Keyed, null, (_, _) => EmitAsync(context, "past"))
        );

        error.Message.ShouldContain("at most 20");
    }

    [Fact]
    public void One_that_is_too_large_is_refused() =>
        Should
            .Throw<PermanentFailure>(() => new TestAgentContext().Emit(new Noted(new string('a', 40_000))))
            .Message.ShouldContain("reference");

    [Fact]
    public void One_that_a_consumer_would_get_in_part_is_refused_with_the_member() =>
        Should.Throw<PermanentFailure>(() => new TestAgentContext().Emit(new Split((1, 2)))).Message.ShouldContain("/shares/item1");

    [Fact]
    public void One_with_the_usual_member_types_is_accepted()
    {
        var (context, sent) = (
            new TestAgentContext(),
            new Usual(1.10m, DayOfWeek.Monday, DateTimeOffset.UnixEpoch, Guid.Empty, [], null, 0)
        );

        context.Emit(sent);

        context.Emitted<Usual>().ShouldHaveSingleItem().Amount.ShouldBe(1.10m);
    }

    private static Task EmitAsync(AgentContext context, string text)
    {
        context.Emit(new Noted(text));
        return Task.CompletedTask;
    }

    public sealed record Noted(string Text);

    public sealed record Split((int, int) Shares);

    public sealed record Usual(
        decimal Amount,
        DayOfWeek Day,
        DateTimeOffset At,
        Guid Id,
        IReadOnlyList<string> Tags,
        string? Note,
        int Count
    );
}
