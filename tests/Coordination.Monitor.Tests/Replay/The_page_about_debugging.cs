using System.Runtime.CompilerServices;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Monitor.Tests.Replay;

[Trait("req", "TRC-06")]
public sealed class The_page_about_debugging(Recorder recorder) : IClassFixture<Recorder>
{
    public sealed record Refund(string Text);

    [Fact]
    public async Task Shows_a_replay_and_a_regression_test_that_work()
    {
        var (bank, cancellationToken) = (new List<int>(), TestContext.Current.CancellationToken);
        await using var provider = ScriptedProvider.Start(_ => Reply.Text("49.90"));
        var live = new SupportAgent(provider.Client(WireFormat.Anthropic), bank);
        var order = recorder.Define(async (input, attempt) => (await live.ExecuteAsync(input, attempt, cancellationToken)).Text);
        var file = await recorder.ExportAsync(await recorder.Host.RunAsync(Plan.Named("ticket").Step("support", "agent", order)));

        var context = TestAgentContext.FromExport(file, "support");
        var agent = new SupportAgent(TestAgentContext.OfflineModel, bank);

        var refund = await context.ReplayAsync(agent, cancellationToken);

        refund.ShouldBe(context.RecordedOutput<Refund>());

        (context, var fixedAgent) = (
            TestAgentContext.FromExport(file, "support"),
            new SupportAgent(TestAgentContext.OfflineModel, bank, 100)
        );
        var difference = await Should.ThrowAsync<ReplayDivergedException>(context.ReplayAsync(fixedAgent, cancellationToken));

        (difference.Call, difference.Path, difference.Actual).ShouldBe(("refund@1", "cents", "4990"));

        bank.ShouldBe([49_900]);
        var page = await File.ReadAllTextAsync(Path.GetFullPath("../../../../docs/guides/debugging.md", Here()), cancellationToken);
        var code = Squeezed(await File.ReadAllTextAsync(Here(), cancellationToken));
        page.ShouldContain(difference.Message);
        page.Split("```csharp\n")[1..].Select(rest => Squeezed(rest.Split("```")[0])).ShouldAllBe(block => code.Contains(block));
    }

    private static string Here([CallerFilePath] string here = "") => here;

    private static string Squeezed(string code) => string.Concat(code.Where(c => !char.IsWhiteSpace(c)));

    private sealed class SupportAgent(IChatClient model, List<int> bank, int centsPerEuro = 1_000) : IAgent<Order, Refund>
    {
        public async Task<Refund> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken)
        {
            var euros = (await context.Ask(model, [new(ChatRole.User, "What do we refund?")])).Text;
            var cents = (int)(decimal.Parse(euros, System.Globalization.CultureInfo.InvariantCulture) * centsPerEuro);
            await context.Effect("refund", EffectClass.Keyed, new { cents }, (_, token) => Task.Run(() => bank.Add(cents), token));
            return new Refund($"{cents}");
        }
    }
}
