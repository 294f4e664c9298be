using Coordination.Host.CommandLine;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests;

[Trait("needs", "servers"), Trait("req", "REG-03"), Trait("req", "REG-07")]
[Collection(SharedTeamInstallation.Name)]
public sealed class When_a_team_changes_its_contract(TeamInstallation installation)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_command_shows_its_schema_change_and_deprecation_and_an_operator_retires_the_contract()
    {
        await installation.AddAsync("teal", "--agents", "teal-work");
        var first = await installation.StartAsync("teal", services => services.AddAgent<Echo<Before>>("teal-work"));
        await UntilAsync("\"to\"", "show", "teal-work.v1");
        await first.StopAsync(Cancel);
        await installation.StartAsync(
            "teal",
            services =>
                services.AddAgent<Echo<After>>("teal-work", agent => agent.Deprecate("teal-work.v1", new(2999, 3, 1), "teal-work.v2"))
        );

        var shown = await UntilAsync("input: field 'to' was renamed to 'recipient'", "show", "teal-work.v1");
        shown.ShouldContain("is deprecated. Hosts reject plans that need it from 2999-03-01");
        (await TypeAsync("list", "--changed")).Out.ShouldContain("teal-work\tteal-work.v1\tdeprecated\t2999-03-01\tteal-work.v2\tchanged");
        var accept = shown
            .Split('\n')
            .Single(line => line.StartsWith("to accept", StringComparison.Ordinal))
            .Split("coordination contracts ")[1]
            .Split(' ');
        (await TypeAsync(accept)).Out.ShouldNotContain("without a new version");
        (await TypeAsync(accept)).ExitCode.ShouldBe(ExitCode.Failed);
        (await TypeAsync("show", "teal-work.v7")).ExitCode.ShouldBe(ExitCode.NotFound);
        (await TypeAsync("show", "teal-work")).ExitCode.ShouldBe(ExitCode.Usage);

        (await TypeAsync("retire", "teal-work.v1", "--note", "replaced")).All.ShouldContain(
            "No agent has announced the successor 'teal-work.v2' yet."
        );
        var plan = Plan.Named("mail").Step("send", "teal-work", new After("ada")).Build();
        await Eventually.Until(
            async () =>
                (
                    await installation.Shop.WaitAsync(
                        await installation.Shop.SubmitAsync(plan, null, Cancel),
                        TeamInstallation.MaxWait,
                        Cancel
                    )
                ).Reason == "RETIRED_CONTRACT",
            TeamInstallation.MaxWait,
            "a rejection",
            Cancel
        );
        (await TypeAsync("restore", "teal-work.v1")).Out.ShouldContain("is active.");
    }

    private Task<Typed> TypeAsync(params string[] words) => Typed.RunAsync(["contracts", .. words, "--database", installation.Owner]);

    private async Task<string> UntilAsync(string text, params string[] words)
    {
        var shown = "";
        await Eventually.Until(async () => (shown = (await TypeAsync(words)).Out).Contains(text), TeamInstallation.MaxWait, text, Cancel);
        return shown;
    }

    private sealed record Before(string To);

    private sealed record After(string Recipient);

    private sealed class Echo<T> : IAgent<T, bool>
    {
        public Task<bool> ExecuteAsync(T input, AgentContext context, CancellationToken cancellationToken) => Task.FromResult(true);
    }
}
