namespace Coordination.EndToEnd.Tests.Analysis;

/// <summary>COORD011.</summary>
[Trait("tier", "ci")]
public sealed class A_handler_for_the_exception_of_a_function
{
    [Theory]
    [InlineData(
        """try { await context.Read("r", null, _ => checks.Screen(order.Id)); } catch (Sanctioned) { return 0; } catch (Exception) { }"""
    )]
    [InlineData(
        """try { await context.Read("r", null, _ => http.GetStringAsync("/")); } catch (HttpRequestException e) when (e.StatusCode is not null) { }"""
    )]
    [InlineData(
        """try { var n = await context.Read("r", null, _ => bank.Get()); log.LogInformation("{N}", n); return n.ToString(); } catch (Sanctioned) { }"""
    )]
    [InlineData(
        """try { await context.Effect("e", Keyed, null, (_, _) => throw new PermanentFailure("No.")); } catch (PermanentFailure) { }"""
    )]
    [InlineData(
        """try { await context.Effect("e", Keyed, null, (_, _) => bank.Pay()); } catch (Declined) { }""",
        """class Declined() : PermanentFailure("No.");"""
    )]
    [InlineData("""try { await context.Transaction<Ledger>("t", null, async (l, _) => l.Add(order)); } catch (DbUpdateException) { }""")]
    [InlineData("""try { await context.Effect("e", Keyed, null, (_, _) => bank.Pay()); } catch (InvalidOperationException) { }""")]
    [InlineData("""try { await context.Read("r", null, _ => http.GetStringAsync("/")); } catch (TaskCanceledException) { }""")]
    [InlineData("""try { await context.Read("r", null, _ => bank.Get()); } catch (TimeoutException) { }""")]
    [InlineData(
        "try { await Screen(context); } catch (Sanctioned) { }",
        """Task Screen(AgentContext c) => c.Read("r", null, _ => checks.Screen(""));"""
    )]
    [InlineData(
        """await Guarded(() => context.Read("r", null, _ => bank.Get()));""",
        "static async Task Guarded(Func<Task> f) { try { await f(); } catch (HttpRequestException) { } }"
    )]
    [InlineData("""var read = context.Read("r", null, _ => bank.Get()); try { await read; } catch (Sanctioned) { }""")]
    [InlineData("""try { await checks.Screen("a"); await context.Read("r", null, _ => checks.Screen("b")); } catch (Sanctioned) { }""")]
    [InlineData("""try { await context.Read("r", null, _ => bank.Get()); } catch (Exception e) when (e is Sanctioned) { }""")]
    [InlineData(
        """try { await context.Read("r", null, _ => bank.Get()); } catch (Exception e) when (e is not (Sanctioned or OperationCanceledException)) { }"""
    )]
    [InlineData(
        """try { await context.Read("r", null, _ => bank.Get()); } catch (Exception e) { if (e is Sanctioned { Message: "" }) throw; }"""
    )]
    [InlineData(
        """try { await context.Read("r", null, _ => bank.Get()); } catch (Exception e) { return e switch { Sanctioned => 1, _ => 2 }; }"""
    )]
    [InlineData(
        """try { await context.Read("r", null, _ => bank.Get()); } catch (Exception e) when (IsMissing(e)) { }""",
        "static bool IsMissing(Exception e) => e is HttpRequestException;"
    )]
    [InlineData(
        """var tool = context.Tool(AIFunctionFactory.Create(checks.Screen), new("s")); try { await context.ToolLoop(model).GetResponseAsync("", new() { Tools = [tool] }); } catch (Sanctioned) { }"""
    )]
    public Task Is_reported_with_the_clause_that_works(string code, string members = "") =>
        new AnalyzedAgent(code, members).ShouldReportAsync("COORD011", "catch (EffectFailure failure) when (failure.InnerException is ");

    [Theory]
    [InlineData(
        """await Policy.Handle<HttpRequestException>().RetryAsync(2).ExecuteAsync(() => context.Read("r", null, _ => bank.Get()));"""
    )]
    [InlineData(
        """await Retry.ExecuteAsync(async _ => await context.Read("r", null, _ => bank.Get()));""",
        "static readonly ResiliencePipeline Retry = new ResiliencePipelineBuilder().AddRetry(new() { ShouldHandle = new PredicateBuilder().Handle<HttpRequestException>() }).Build();"
    )]
    public Task Is_reported_in_a_policy_of_Polly(string code, string members = "") =>
        new AnalyzedAgent(code, members).ShouldReportAsync(
            "COORD011",
            "Handle<EffectFailure>(failure => failure.InnerException is HttpRequestException)"
        );

    [Theory]
    [InlineData("""try { await context.Model(model).GetResponseAsync(""); } catch (HttpRequestException) { }""")]
    public Task Is_reported_around_a_model(string code) => new AnalyzedAgent(code).ShouldReportAsync("COORD011", "The failure of a model");

    [Theory]
    [InlineData("""try { await context.CallAsync<int>("c", "child", order); } catch (PermanentFailure) { }""")]
    public Task Is_reported_around_a_child_run(string code) => new AnalyzedAgent(code).ShouldReportAsync("COORD011", "RunFailure");

    [Theory]
    [InlineData(
        """try { await context.Read("r", null, _ => checks.Screen("")); } catch (EffectFailure failure) when (failure.InnerException is Sanctioned) { }"""
    )]
    [InlineData(
        """try { await context.Read("r", null, _ => checks.Screen("")); } catch (Exception e) when (e is Sanctioned || e.InnerException is Sanctioned) { }"""
    )]
    [InlineData(
        """try { await context.Read("r", null, _ => checks.Screen("")); } catch (Exception e) when (e is EffectFailure or Sanctioned) { }"""
    )]
    [InlineData(
        """try { await context.Read("r", null, _ => checks.Screen("")); } catch (Exception e) when (e is EffectFailure { InnerException: Sanctioned }) { }"""
    )]
    [InlineData(
        """await context.Read("r", null, async _ => { try { return await checks.Screen(""); } catch (Sanctioned) { return false; } });"""
    )]
    [InlineData("""try { if (await context.Read("r", null, _ => bank.Get()) > 0) throw new Sanctioned(); } catch (Sanctioned) { }""")]
    [InlineData("""try { return int.Parse(await context.Read("r", null, _ => http.GetStringAsync("/"))); } catch (FormatException) { }""")]
    [InlineData(
        """try { System.Text.Json.JsonDocument.Parse(await context.Read("r", null, _ => http.GetStringAsync("/"))); } catch (System.Text.Json.JsonException) { }"""
    )]
    [InlineData(
        """try { await context.WithTimeoutAsync("t", TimeSpan.Zero, _ => context.Read("r", null, _ => bank.Get())); } catch (TimeoutException) { }"""
    )]
    [InlineData(
        """try { await context.Read("r", null, _ => bank.Get()); await context.CallAsync<int>("c", "child", order); } catch (RunFailure) { } catch (OperationCanceledException) { }"""
    )]
    [InlineData(
        """try { await context.Read("r", null, _ => bank.Get()); } catch (Exception e) when (e is not OperationCanceledException) { }"""
    )]
    [InlineData(
        """try { try { await context.Read("r", null, _ => checks.Screen("")); } catch (EffectFailure f) when (f.InnerException is Sanctioned s) { throw s; } } catch (Sanctioned) { }"""
    )]
    [InlineData(
        """await Policy.Handle<EffectFailure>().Or<HttpRequestException>().RetryAsync(2).ExecuteAsync(() => context.Read("r", null, _ => bank.Get()));"""
    )]
    [InlineData(
        """await context.Read("r", null, _ => Policy.Handle<HttpRequestException>().RetryAsync(2).ExecuteAsync(() => bank.Get()));"""
    )]
    public Task Is_accepted_if_it_can_get_its_exception(string code) => new AnalyzedAgent(code).ShouldPassAsync();
}
