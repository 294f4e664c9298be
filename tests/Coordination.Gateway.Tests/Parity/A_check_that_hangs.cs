using Coordination.Workers;

namespace Coordination.Gateway.Tests.Parity;

[Trait("tier", "wide")]
public sealed class A_check_that_hangs(Language.Python python, Language.TypeScript typeScript)
    : IClassFixture<Language.Python>,
        IClassFixture<Language.TypeScript>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public Task Ends_the_attempt_with_its_cause_even_if_the_agent_catches_errors() =>
        Task.WhenAll(HangAsync(python), HangAsync(typeScript));

    private static async Task HangAsync(Language language)
    {
        using var target = new Target { Faults = { ["check right"] = "hang" } };
        var script = new Script(target.Port, [new("model", $"{language.Models.Begin(_ => "right")} caught")]);
        var run = await language.Host.Runs.SubmitAsync(
            ScriptAgent.Contract,
            script,
            null,
            plan => plan.Retry(new() { MaxAttempts = 1 }),
            Token
        );

        var end = await language.Host.RunToEndAsync(run.RunId, Token);

        end.Status.ShouldBe(RunInfo.Failed);
        end.Detail!.ShouldContain("has not returned within 30 seconds");
    }
}
