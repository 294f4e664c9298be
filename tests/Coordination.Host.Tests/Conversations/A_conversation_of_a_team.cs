using Coordination.Client;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Host.Tests.Conversations;

[Trait("needs", "servers"), Trait("kind", "security"), Trait("req", "REG-09")]
[Collection(SharedTeamInstallation.Name)]
public sealed class A_conversation_of_a_team(TeamInstallation installation)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Is_closed_to_other_teams()
    {
        await installation.AddAsync("scribes", "--agents", "scribe,teller");
        await installation.StartAsync(
            "scribes",
            services => services.AddSingleton<Teller.Bank>().AddAgent<Teller>(Teller.Contract).AddAgent<Scribe>(Scribe.Contract)
        );
        await Eventually.Until(
            async () => (await installation.Shop.GetAgentTypesAsync(Token)).Count(type => type is "scribe" or "teller") == 2,
            TeamInstallation.MaxWait,
            "the agent",
            Token
        );
        var blue = installation.Blue.GetRequiredService<RunClient>();
        var (own, other) = (installation.Shop.Conversation(Scribe.Contract, "17"), blue.Conversation(Scribe.Contract, "17"));
        await using var blueLogin = NpgsqlDataSource.Create(installation.Logins["blue"].Database);
        await using var shopLogin = NpgsqlDataSource.Create(installation.Logins["shop"].Database);
        await using var agentLogin = NpgsqlDataSource.Create(installation.Logins["scribes"].Database);
        var first = await own.SendAsync(new("secret"), "1", null, Token);
        var waiting = await own.SendAsync(new("wait"), "2", null, Token);
        var queued = await own.SendAsync(new("read"), "3", null, Token);
        await Eventually.Until(
            async () => await agentLogin.ReadAsync(Load(waiting)) is [_, _],
            TeamInstallation.MaxWait,
            "the second turn",
            Token
        );

        // The same key is another conversation.
        (await other.GetTurnsAsync(cancellationToken: Token)).ShouldBeEmpty();
        (await blue.WaitAsync(await other.SendAsync(new("b"), "1", null, Token), TeamInstallation.MaxWait, Token)).Value.ShouldBe("1:b");
        (await other.DeleteAsync(Token)).ShouldBeTrue();
        await Should.ThrowAsync<InvalidOperationException>(() =>
            blue.Conversation(Scribe.Contract, "17", "acme").SendAsync(new("b"), "1", null, Token)
        );

        // Only the agent's team reaches the history, and only during the current turn.
        await blueLogin.ShouldRefuseAsync("SELECT input FROM coordination.conversation_turn");
        (await blueLogin.ReadAsync(Load(waiting))).ShouldBeEmpty();
        (await agentLogin.ReadAsync($"{Load(first)} UNION ALL {Load(queued)}")).ShouldBeEmpty();
        await blueLogin.ReadAsync(Propose("'[]'"));
        (await Should.ThrowAsync<PostgresException>(() => agentLogin.ReadAsync(Propose("repeat('x', 33554433)")))).Message.ShouldContain(
            "32 MB"
        );
        await installation.Shop.SendAsync(waiting, "go", "", null, Token);
        (await installation.Shop.WaitAsync(queued, TeamInstallation.MaxWait, Token)).Value.ShouldBe("1:secret");

        // A run cannot take the place of another team's turn, and a turn cannot adopt another team's run.
        var pending = Guid.Parse((await shopLogin.ReadAsync(Send(Guid.NewGuid())))[0]);
        var plan = Plan.Named("scribe")
            .Step("scribe", "scribe", new Scribe.Line("read"), contract: TurnContract.Mark(Scribe.Contract.Name));
        await blue.SubmitAsync(plan, new() { RunId = pending }, Token);
        (await blue.WaitAsync(pending, TeamInstallation.MaxWait, Token)).Status.ShouldBe("rejected");
        var foreign = Guid.Parse((await blueLogin.ReadAsync(Send(first)))[0]);
        foreign.ShouldNotBe(first.RunId);
        await installation.Shop.SubmitAsync(
            Plan.Named("pay").Step("pay", "red-work", new TeamInstallation.Parcel(1)),
            new() { RunId = foreign },
            Token
        );
        await installation.Shop.WaitAsync(foreign, TeamInstallation.MaxWait, Token);
        await installation.Host<WaitSweep>().SweepAsync(Token);
        (await own.GetTurnsAsync(cancellationToken: Token))[^1].Status.ShouldBe(TurnStatus.Running);
        (await other.GetTurnsAsync(cancellationToken: Token)).ShouldHaveSingleItem().Status.ShouldBe(TurnStatus.Rejected);

        // A host sends a lost submission in its team's name, and only that team learns how its turns have ended.
        var blueUnits = installation.Blue.GetRequiredService<IUnitOfWorkFactory>();
        var (cancelled, resent) = (
            await Scribe.LoseAsync(blueUnits, "18", "a", Token),
            await Scribe.LoseAsync(blueUnits, "18", "b", Token)
        );
        await blue.CancelAsync(cancelled, "ana", cancellationToken: Token);
        (await blue.WaitAsync(cancelled, TeamInstallation.MaxWait, Token)).Status.ShouldBe("cancelled");
        (await installation.Shop.GetAsync(cancelled, Token)).ShouldBeNull();
        await installation
            .Host<IUnitOfWorkFactory>()
            .ExecuteAsync(
                $"UPDATE coordination.conversation_turn SET sent_at = {TimeSpan.FromHours(-1):fromNow} WHERE run_id = {resent}",
                Token
            );
        await installation.Host<WaitSweep>().SweepAsync(Token);
        (await blue.WaitAsync(new RunHandle<string>(resent), TeamInstallation.MaxWait, Token)).Value.ShouldBe("1:b");
        var failed = await blue.Conversation(Teller.Contract, "18").SendAsync(new("18", "note pay fail", 900), "1", null, Token);
        (await blue.WaitAsync(failed.RunId, TeamInstallation.MaxWait, Token)).StandingActs.ShouldBe(["teller: refund@1 (done)"]);
        (await shopLogin.ReadAsync($"SELECT tool FROM coordination.standing_acts('{failed}')")).ShouldBeEmpty();

        // A message interrupts only its own team's turns.
        var (mine, theirs) = (blue.Conversation(Scribe.Contract, "19"), installation.Shop.Conversation(Scribe.Contract, "19"));
        var spared = await theirs.SendAsync(new("wait"), "1", null, Token);
        var interrupted = await mine.SendAsync(new("wait"), "1", null, Token);
        var options = new SubmitOptions
        {
            WhenBusy = WhenBusy.Interrupt,
            ConversationBudget = new() { Usd = 5m },
        };
        await blue.WaitAsync(await mine.SendAsync(new("b"), "2", options, Token), TeamInstallation.MaxWait, Token);
        (await blue.WaitAsync(interrupted.RunId, TeamInstallation.MaxWait, Token)).Status.ShouldBe("cancelled");
        await installation.Shop.SendAsync(spared, "go", "", null, Token);
        (await installation.Shop.WaitAsync(spared, TeamInstallation.MaxWait, Token)).Value.ShouldBe("0:");
        (await mine.DeleteAsync(Token)).ShouldBeTrue();

        string Propose(string part) => $"SELECT '' FROM coordination.conversation_propose('{waiting}', 'scribe', 1, {part}, TRUE, '9')";
    }

    private static string Load(Guid run) => $"SELECT content FROM coordination.conversation_load('{run}', 'scribe', 1)";

    private static string Send(Guid nonce) =>
        $$"""SELECT of_run::text FROM coordination.conversation_send('default', 'scribe', '17', 'direct', '{{nonce}}', '{"text":""}', '{}')""";
}
