using System.Collections.Concurrent;

namespace Coordination.Workers.Tests;

public sealed class When_an_effect_is_logged
{
    [Theory]
    [InlineData("", "Effect model@1 (no scope) ")]
    [InlineData("order=7", "Effect model@1 (order=7) ")]
    public void Its_scope_is_never_a_pair_of_empty_parentheses(string scope, string start)
    {
        var (lines, error) = (new ConcurrentQueue<string>(), new IOException());
        using var log = new LogCollector(lines);

        log.EffectRetried(error, "model@1", scope, 1, "RATE_LIMITED", "HTTP 429.", 100);
        log.EffectFailed(error, "model@1", scope, 3, "RATE_LIMITED", "HTTP 429.");
        log.EffectInDoubt("model@1", scope, "effect:KEY:1");
        log.EffectDegraded("model@1", scope, 2);
        log.EffectReplayed("model@1", scope);

        lines.Select(line => line[..start.Length]).ShouldBe(Enumerable.Repeat(start, 5));
    }
}
