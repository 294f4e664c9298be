namespace Coordination.EndToEnd.Tests.Analysis;

/// <summary>COORD015.</summary>
[Trait("tier", "ci")]
public sealed class Async_void
{
    [Theory]
    [InlineData("order.Lines.ForEach(async line => await context.SleepAsync(default));")]
    [InlineData("""Parallel.ForEach(order.Lines, async line => await context.Read("r", line, _ => bank.Get()));""")]
    [InlineData(
        "Action pay = async () => await Pay(context); pay();",
        """Task Pay(AgentContext c) => c.Effect("e", Keyed, null, (_, _) => bank.Pay());"""
    )]
    [InlineData("Sleep(); async void Sleep() => await context.SleepAsync(default);")]
    [InlineData("_ = 0;", "async void Sleep(AgentContext c) => await c.SleepAsync(default);")]
    [InlineData("Changed += async () => await context.SleepAsync(default);", "event Action Changed;")]
    [InlineData("new Timer(async _ => await context.SleepAsync(default));")]
    public Task Is_reported_if_it_calls_the_context(string code, string members = "") =>
        new AnalyzedAgent(code, members).ShouldReportAsync("COORD015", "Return a Task");

    [Theory]
    [InlineData("""order.Lines.ForEach(async line => await Task.Yield()); order.Lines.ForEach(line => context.Publish(""));""")]
    [InlineData("await Task.WhenAll(order.Lines.Select(async line => await context.SleepAsync(default)));")]
    public Task Is_accepted_otherwise(string code) => new AnalyzedAgent(code).ShouldPassAsync();
}
