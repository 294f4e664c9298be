using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Npgsql;

namespace Coordination.Host.Tests.Submissions;

[Trait("needs", "servers"), Trait("req", "BKP-02"), Collection(SharedTeamInstallation.Name)]
public sealed class When_a_team_meets_an_admission_limit(TeamInstallation installation)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Its_client_is_refused_and_the_host_rejects_what_bypasses_the_client()
    {
        var (team, login) = (installation.NameOf("shop"), installation.Logins["shop"]);
        var plan = Plan.Named("limited").Step("one", "blue-work", new TeamInstallation.Parcel(1));
        var (first, forged, bare) = (Guid.CreateVersion7(), Guid.CreateVersion7(), Guid.CreateVersion7());
        (await TypeAsync(login.Database, "set", "team", team, "--runs", "9")).ExitCode.ShouldBe(ExitCode.Failed);
        (await TypeAsync(installation.Owner, "set", "team", team, "--runs", "1")).Out.ShouldContain("is 1 unfinished run(s)");
        try
        {
            await installation.Shop.SubmitAsync(plan, new() { RunId = first }, Token);
            var refusal = await Should.ThrowAsync<AdmissionException>(
                installation.Shop.SubmitAsync(plan, new() { Requester = "another" }, Token)
            );
            refusal.Cause.ShouldBe(AdmissionRefusal.TeamRuns);
            await Eventually.Until(
                async () => await installation.Shop.GetAsync(first, Token) is not null,
                TeamInstallation.MaxWait,
                "the run",
                Token
            );

            // The team sends one submission to the broker with a slot that it has taken without a limit, and one without a slot.
            await using var own = NpgsqlDataSource.Create(login.Database);
            (
                await own.ReadAsync(
                    $"SELECT coordination.admission_take('{forged}', 'default', 'x', NULL, 'team:{team}', NULL, NULL, TRUE)"
                )
            ).ShouldBe(["admitted"]);
            var submission = new SubmitRun
            {
                RunId = forged,
                Plan = plan,
                Requester = "x",
            };
            await installation.SendAsync("shop", TeamInstallation.Message(Wire.RunsEndpoint, submission, forged));
            await installation.SendAsync("shop", TeamInstallation.Message(Wire.RunsEndpoint, submission with { RunId = bare }, bare));

            (await installation.Shop.WaitAsync(bare, TeamInstallation.MaxWait, Token)).Reason.ShouldBe(ReasonCode.QueueFull);
            await Eventually.Until(
                async () => await installation.Shop.GetAsync(forged, Token) is not null,
                TeamInstallation.MaxWait,
                "the run",
                Token
            );
            (await Typed.RunAsync("runs", "show", $"{forged}", "--database", installation.Owner, "--json")).Out.ShouldContain(
                "room under the admission limit"
            );
            (await TypeAsync(installation.Owner, "list")).Out.ShouldContain($"team:{team}\t1\t\t2");
            (await TypeAsync(installation.Owner, "list")).Out.ShouldMatch($"team:{team}\tteam:{team}\tdefault\t[^\t]+\t1\t\tyes");
            installation.Open(first);
            installation.Open(forged);
            (await installation.Shop.WaitAsync(first, TeamInstallation.MaxWait, Token)).Status.ShouldBe("completed");
            (await installation.Shop.WaitAsync(forged, TeamInstallation.MaxWait, Token)).Status.ShouldBe("completed");
            installation.Open(bare);
            await installation.Shop.SubmitAsync(plan, new() { RunId = bare }, Token);
            (await installation.Shop.WaitAsync(bare, TeamInstallation.MaxWait, Token)).Status.ShouldBe("completed");
        }
        finally
        {
            await TypeAsync(installation.Owner, "remove", "team", team);
        }
    }

    [Fact]
    public async Task Its_client_is_refused_at_the_limit_of_a_key_and_uses_up_none_of_another_login()
    {
        var (plan, options) = (
            Plan.Named("keyed").Step("one", "blue-work", new TeamInstallation.Parcel(1)),
            new SubmitOptions { FairnessKey = "acme" }
        );
        await TypeAsync(installation.Owner, "set", "key", "keyed/*", "--at-once", "1", "--runs", "2");
        try
        {
            Guid[] runs =
            [
                await installation.Shop.SubmitAsync(plan, options, Token),
                await installation.Shop.SubmitAsync(plan, options, Token),
            ];

            var refusal = await Should.ThrowAsync<AdmissionException>(installation.Shop.SubmitAsync(plan, options, Token));

            refusal.Cause.ShouldBe(AdmissionRefusal.KeyRuns);
            var operators = new RunClient(
                installation.Host<IUnitOfWorkFactory>(),
                installation.Host<EnvelopeFactory>(),
                TimeProvider.System
            );
            var other = await operators.SubmitAsync(plan, options, Token);
            installation.Open(other);
            (await operators.WaitAsync(other, TeamInstallation.MaxWait, Token)).Status.ShouldBe("completed");
            Array.ForEach(runs, run => installation.Open(run));
            foreach (var run in runs)
                (await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Token)).Status.ShouldBe("completed");
        }
        finally
        {
            await TypeAsync(installation.Owner, "remove", "key", "keyed/*");
        }
    }

    [Theory]
    [InlineData("set agent a", ExitCode.Usage, "needs a number of runs")]
    [InlineData("set agent a --runs 100001", ExitCode.Usage, "from 0 to 100,000")]
    [InlineData("set agent a --usd-per-day 5", ExitCode.Usage, "Only a caller")]
    [InlineData("set caller a*b --runs 1", ExitCode.Usage, "only the last may be *")]
    [InlineData("set customer a --runs 1", ExitCode.Usage, "agent, caller, team, key, tenant or workflow")]
    [InlineData("set agent a --at-once 1", ExitCode.Usage, "Only a key, a tenant or a workflow")]
    [InlineData("set key a/* --at-once 0", ExitCode.Usage, "from 1 to 100,000")]
    [InlineData("set key acme --at-once 1", ExitCode.Usage, "WORKFLOW/TENANT/KEY")]
    [InlineData("set key */default/acme --at-once 1", ExitCode.Usage, "Only the last character")]
    [InlineData("set key import/*/acme --at-once 1", ExitCode.Usage, "only the last character")]
    [InlineData("set key import/default/50% --at-once 1", ExitCode.Usage, "% as %25")]
    [InlineData("set tenant Shop --at-once 1", ExitCode.Usage, "a-z, 0-9")]
    [InlineData("remove agent a", ExitCode.NotFound, "There is no limit agent:a")]
    public async Task A_mistyped_command_says_what_is_wrong(string line, int exitCode, string text)
    {
        var typed = await TypeAsync(installation.Owner, line.Split(' '));

        typed.ExitCode.ShouldBe(exitCode);
        typed.Error.ShouldContain(text);
    }

    private static Task<Typed> TypeAsync(string database, params string[] words) =>
        Typed.RunAsync(["admission", .. words, "--database", database]);
}
