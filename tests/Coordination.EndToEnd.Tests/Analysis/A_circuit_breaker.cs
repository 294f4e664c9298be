namespace Coordination.EndToEnd.Tests.Analysis;

/// <summary>COORD019.</summary>
public sealed class A_circuit_breaker
{
    private const string Wait = "async t => await context.SleepAsync(default, t)";

    [Fact]
    public Task Is_reported_if_it_handles_every_exception_around_a_wait() =>
        Around("Handle<Exception>()", Wait).ShouldReportAsync("COORD019", "Handle<EffectFailure>()");

    [Theory]
    [InlineData("Handle<EffectFailure>()", Wait)]
    [InlineData("Handle<Exception>(error => error is not OperationCanceledException)", Wait)]
    [InlineData("Handle<Exception>()", """async t => await context.Read("r", null, _ => bank.Get())""")]
    public Task Is_not_reported_if_no_wait_counts(string predicate, string work) => Around(predicate, work).ShouldPassAsync();

    private static AnalyzedAgent Around(string predicate, string work) =>
        new(
            $"await new ResiliencePipelineBuilder().AddCircuitBreaker(new() {{ ShouldHandle = new PredicateBuilder().{predicate} }}).Build().ExecuteAsync({work});",
            ""
        );
}
