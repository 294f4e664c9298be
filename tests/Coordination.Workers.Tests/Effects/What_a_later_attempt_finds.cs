namespace Coordination.Workers.Tests.Effects;

/// <summary>An agent begins again from its first line: what it has saved is there, and what it does not ask for again is named.</summary>
public sealed class What_a_later_attempt_finds
{
    private static readonly EffectTool Pay = new("pay", EffectClass.Keyed) { Scope = ["order"] };

    [Fact]
    public async Task The_last_value_that_was_kept_under_a_name()
    {
        var first = new TestAgentContext();
        first.Kept("page", 1).ShouldBe(1);
        await first.KeepAsync("page", 2);
        await first.KeepAsync("page", 3);
        await first.KeepAsync("files", new[] { "a.cs" });

        var second = await first.NextAttemptAsync();

        second.Kept("page", 1).ShouldBe(3);
        second.Kept("files", Array.Empty<string>()).ShouldBe(["a.cs"]);
        await Should.ThrowAsync<ArgumentException>(second.KeepAsync("too much", new string('x', 9_000_000)));
    }

    [Fact]
    public async Task An_effect_that_the_agent_has_made_and_does_not_ask_for_any_more()
    {
        var first = new TestAgentContext();
        var key = await first.Effect(Pay, new { order = "1" }, (made, _) => Task.FromResult(made));
        await first.Effect(Pay, new { order = "2" }, (_, _) => Task.FromResult(2));
        await first.Read("rate", null, _ => Task.FromResult(3));
        first.Session.Forgotten.ShouldBeEmpty();

        var second = await first.NextAttemptAsync();
        await second.Effect(Pay, new { order = "2" }, (_, _) => Task.FromResult(9));

        second.Session.Forgotten.ShouldBe([$"pay@1 ({key})"]);
    }
}
