namespace Coordination.EndToEnd.Tests.Analysis;

/// <summary>COORD012.</summary>
[Trait("tier", "ci")]
public sealed class A_real_timer
{
    [Theory]
    [InlineData("""await context.AskPersonAsync<bool>("a", new("?")).WaitAsync(TimeSpan.FromSeconds(4));""")]
    [InlineData(
        "var asked = Ask(context); await asked.WaitAsync(TimeSpan.FromSeconds(4), ct);",
        """static async Task Ask(AgentContext c) => await c.AskPersonAsync<bool>("a", new("?"));"""
    )]
    [InlineData(
        """await Task.WhenAll(order.Lines.Select(line => context.CallAsync<int>("c", "child", line))).WaitAsync(TimeSpan.FromSeconds(4));"""
    )]
    [InlineData("""using var limit = new CancellationTokenSource(4000); await context.AskPersonAsync<bool>("a", new("?"), limit.Token);""")]
    [InlineData(
        "using var limit = new CancellationTokenSource(4000); await context.SleepAsync(TimeSpan.FromDays(1)).WaitAsync(limit.Token);"
    )]
    [InlineData(
        "using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct); limit.CancelAfter(4000); await Call(context, limit.Token);",
        """static Task Call(AgentContext c, CancellationToken t) => c.CallAsync<int>("c", "child", 1, t);"""
    )]
    [InlineData(
        "using var limit = new CancellationTokenSource(4000); using var both = CancellationTokenSource.CreateLinkedTokenSource(ct, limit.Token); await context.SleepAsync(default, both.Token);"
    )]
    [InlineData(
        "using var limit = new CancellationTokenSource(); _ = Task.Delay(4000).ContinueWith(_ => limit.Cancel()); await context.SleepAsync(default, limit.Token);"
    )]
    [InlineData(
        "using var limit = new CancellationTokenSource(); using var timer = new Timer(_ => limit.Cancel(), null, 4000, -1); await context.SleepAsync(default, limit.Token);"
    )]
    [InlineData("""await Task.WhenAny(context.AskPersonAsync<bool>("a", new("?")), Task.Delay(4000));""")]
    [InlineData(
        """var late = Task.Delay(TimeSpan.FromHours(1), ct); List<Task> all = [late]; all.Add(context.VoteAsync<DayOfWeek>("v", "p", "?", null)); await Task.WhenAny(all);"""
    )]
    [InlineData(
        "await Within(context.SleepAsync(TimeSpan.FromDays(1)));",
        "static Task Within(Task work) => Task.WhenAny(work, Task.Delay(4000));"
    )]
    [InlineData(
        "await new ResiliencePipelineBuilder().AddTimeout(TimeSpan.FromSeconds(4)).Build().ExecuteAsync(async t => await context.SleepAsync(default, t));"
    )]
    public Task Is_reported_around_a_wait(string code, string members = "") =>
        new AnalyzedAgent(code, members).ShouldReportAsync("COORD012", "context.WithTimeoutAsync");

    [Theory]
    [InlineData("""await context.Read("r", null, t => bank.Get().WaitAsync(TimeSpan.FromSeconds(4), t));""")]
    [InlineData(
        """var n = await context.AskPersonAsync<int>("a", new("?")); await Task.FromResult(n).WaitAsync(TimeSpan.FromSeconds(4));"""
    )]
    [InlineData("""await context.AskPersonAsync<bool>("a", new("?")).WaitAsync(ct);""")]
    [InlineData("""await context.AskPersonAsync<bool>("a", new("?")).WaitAsync(Timeout.InfiniteTimeSpan, ct);""")]
    [InlineData(
        """await Task.WhenAny(context.AskPersonAsync<bool>("a", new("?")), context.SleepAsync(TimeSpan.FromHours(1)), Task.Delay(Timeout.Infinite, ct));"""
    )]
    [InlineData("""await Task.WhenAny(context.SleepAsync(default), context.Effect("e", Keyed, null, (_, t) => Task.Delay(5, t)));""")]
    [InlineData(
        """await Task.WhenAny(Ask(), context.SleepAsync(default)); async Task Ask() { await Task.Delay(5); await context.AskPersonAsync<bool>("a", new("?")); }"""
    )]
    [InlineData(
        "using var loser = CancellationTokenSource.CreateLinkedTokenSource(ct); using var other = new CancellationTokenSource(5); await context.SleepAsync(default, loser.Token); loser.Cancel();"
    )]
    public Task Is_accepted_elsewhere(string code) => new AnalyzedAgent(code).ShouldPassAsync();
}
