using Coordination.Monitor;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Deployment;

[Trait("tier", "wide")]
public sealed class An_export_that_is_too_large
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Suggests_one_step_only_if_that_helps()
    {
        await using var test = await CoordinationTestHost.StartAsync(c => c.Services.AddAgent<Reader>("reader"));
        var exporter = test.Services.GetRequiredService<StepReplays>().Exporter;

        var ofOne = await RefusalAsync(Plan.Named("one").Step("all", "reader", new Pages(9)));
        var ofTwo = await RefusalAsync(Plan.Named("two").Step("first", "reader", new Pages(5)).Step("second", "reader", new Pages(4)));

        ofOne.ShouldMatch("Step 'all' alone has more.*runs show .* --step all.*child runs");
        ofTwo.ShouldMatch("Export one step at a time.*runs export .* --step second");

        async Task<string> RefusalAsync(PlanBuilder plan)
        {
            var run = await test.Runs.SubmitAsync(plan, cancellationToken: Token);
            await test.RunToEndAsync(run, Token);
            return (await Should.ThrowAsync<Refusal>(() => exporter.ExportAsync(run, null, Viewer.AtCommandLine("test"), Token))).Detail!;
        }
    }

    private sealed record Pages(int Count);

    private sealed class Reader : IAgent<Pages, Pages>
    {
        public async Task<Pages> ExecuteAsync(Pages input, AgentContext context, CancellationToken cancellationToken)
        {
            for (var page = 0; page < input.Count; page++)
                await context.Read("page", page, _ => Task.FromResult(new string('x', 8_000_000)));
            return input;
        }
    }
}
