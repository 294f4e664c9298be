using Coordination.Host.CommandLine;
using Coordination.Host.Startup;
using Coordination.Testing;
using Coordination.Workers;
using Npgsql;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Coordination.Host.Tests;

/// <summary>Teams get other passwords, are removed and come back, while everybody else works.</summary>
[Trait("needs", "servers"), Trait("kind", "security"), Trait("req", "REG-09")]
[Collection(SharedTeamInstallation.Name)]
[Trait("tier", "wide")]
public sealed class When_a_team_changes(TeamInstallation installation)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Its_old_passwords_are_refused_after_a_rotation_and_open_connections_go_on()
    {
        await installation.AddAsync("post");
        var before = installation.Logins["post"];
        await using var session = await OpenAsync(before);
        await using var connection = await installation.ConnectAsync("post");

        var typed = await installation.TypeAsync("rotate", installation.NameOf("post"), "--management", installation.Management);

        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
        var after = installation.Logins["post"] = installation.LoginOf(typed);
        after.Name.ShouldBe(before.Name);
        (await Should.ThrowAsync<PostgresException>(() => OpenAsync(before))).SqlState.ShouldBe(PostgresErrorCodes.InvalidPassword);
        await Should.ThrowAsync<BrokerUnreachableException>(() => TeamInstallation.ConnectAsync(new Uri(before.Broker)));
        await (await OpenAsync(after)).DisposeAsync();
        await (await installation.ConnectAsync("post")).DisposeAsync();
        await using var asked = new NpgsqlCommand("SELECT count(*) FROM coordination.own_run", session);
        (await asked.ExecuteScalarAsync(Cancel)).ShouldBe(0L);
        await (await connection.CreateChannelAsync(cancellationToken: Cancel)).DisposeAsync();
    }

    [Fact]
    public async Task With_open_work_it_is_removed_only_when_that_is_said_and_its_steps_wait_for_the_next()
    {
        await installation.AddAsync("green", "--agents", TeamInstallation.Vacant);
        var (green, before) = (installation.NameOf("green"), installation.Logins["green"]);
        var run = await installation.Shop.SubmitAsync(
            Plan.Named("patient").Step("wait", TeamInstallation.Vacant, new TeamInstallation.Parcel(3))
        );
        await Eventually.Until(
            async () => (await installation.Shop.GetAsync(run, Cancel))?.Status == "running",
            TeamInstallation.MaxWait,
            "the run to begin",
            Cancel
        );

        var refused = await installation.TypeAsync("remove", green, "--management", installation.Management);
        refused.ExitCode.ShouldBe(ExitCode.Failed, refused.All);
        refused.All.ShouldContain("Unfinished steps: 1.");
        await (await OpenAsync(before)).DisposeAsync();

        var removed = await installation.TypeAsync("remove", green, "--anyway", "--management", installation.Management);
        removed.ExitCode.ShouldBe(ExitCode.Ok, removed.All);
        removed.Json.GetProperty("open").GetInt32().ShouldBe(1);
        (await Should.ThrowAsync<PostgresException>(() => OpenAsync(before))).SqlState.ShouldBe(PostgresErrorCodes.InvalidPassword);
        await Should.ThrowAsync<BrokerUnreachableException>(() => TeamInstallation.ConnectAsync(new Uri(before.Broker)));
        (await installation.TypeAsync("list")).Out.ShouldNotContain(green);
        (await installation.Shop.GetAsync(run, Cancel))!.Status.ShouldBe("running");

        await installation.AddAsync("green", "--agents", TeamInstallation.Vacant);
        await installation.StartAsync("green", TeamInstallation.Vacant);
        (await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe("completed");
    }

    [Fact]
    public async Task What_is_not_named_when_it_is_changed_stays()
    {
        await installation.AddAsync("pluto", "--agents", "pluto-work", "--tenant", "pluto");

        var typed = await installation.TypeAsync(
            "add",
            installation.NameOf("pluto"),
            "--voters",
            "pluto-vote",
            "--management",
            installation.Management
        );

        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
        typed.Out.ShouldNotContain("passwords");
        typed.Error.ShouldContain("agents pluto-work; voters pluto-vote; tenant pluto");
        typed.Error.ShouldContain("The passwords are unchanged and are not shown again");
        await (await installation.ConnectAsync("pluto")).DisposeAsync();
    }

    [Fact]
    public async Task What_the_broker_refuses_changes_nothing_and_can_be_done_again()
    {
        var wrong = new UriBuilder(installation.Management) { Password = "wrong" }.Uri.ToString();
        var name = installation.NameOf("clumsy");

        var typed = await installation.TypeAsync("add", name, "--management", wrong);

        typed.ExitCode.ShouldBe(ExitCode.WrongCredentials, typed.All);
        (await installation.TypeAsync("list")).Out.ShouldNotContain(name);
        await installation.AddAsync("clumsy");
        (await installation.TypeAsync("rotate", name, "--management", wrong)).ExitCode.ShouldBe(ExitCode.WrongCredentials);
        (await installation.TypeAsync("remove", name, "--management", wrong)).ExitCode.ShouldBe(ExitCode.WrongCredentials);
        await (await OpenAsync(installation.Logins["clumsy"])).DisposeAsync();
        await (await installation.ConnectAsync("clumsy")).DisposeAsync();
    }

    [Fact]
    public async Task It_loses_no_agent_type_whose_work_is_under_way_unless_that_is_said()
    {
        var run = await installation.Shop.SubmitAsync(Plan.Named("busy").Step("slow", "blue-work", new TeamInstallation.Parcel(1)));
        await Eventually.Until(
            async () => (await installation.Shop.GetAsync(run, Cancel))?.Status == "running",
            TeamInstallation.MaxWait,
            "the run to begin",
            Cancel
        );

        var typed = await installation.TypeAsync(
            "add",
            installation.NameOf("blue"),
            "--agents",
            "other-work",
            "--management",
            installation.Management
        );

        typed.ExitCode.ShouldBe(ExitCode.Failed, typed.All);
        typed.All.ShouldContain("would lose blue-work");
        installation.Open(run);
        (await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe("completed");
    }

    [Fact]
    public async Task It_is_made_while_others_work_on_the_same_tables()
    {
        const string Waits =
            "SELECT 'yes' FROM pg_locks WHERE relation = 'coordination.step_claim'::regclass AND NOT granted AND mode = 'AccessExclusiveLock'";
        await using var owner = NpgsqlDataSource.Create(installation.Owner);
        await using var busy = await owner.OpenConnectionAsync(Cancel);
        await using var work = await busy.BeginTransactionAsync(Cancel);
        await using (var locks = new NpgsqlCommand("LOCK TABLE coordination.step_claim IN ROW EXCLUSIVE MODE", busy, work))
            await locks.ExecuteNonQueryAsync(Cancel);

        var typed = installation.TypeAsync(
            "add",
            installation.NameOf("patient"),
            "--agents",
            "patient-work",
            "--management",
            installation.Management
        );
        await Eventually.Until(
            async () => (await owner.ReadAsync(Waits)).Count > 0,
            TeamInstallation.MaxWait,
            "the command to wait",
            Cancel
        );
        await Eventually.Until(async () => (await owner.ReadAsync(Waits)).Count == 0, TeamInstallation.MaxWait, "it to give way", Cancel);
        await work.CommitAsync(Cancel);

        (await typed).ExitCode.ShouldBe(ExitCode.Ok, (await typed).All);
    }

    [Theory]
    [InlineData(PostgresErrorCodes.DeadlockDetected)]
    [InlineData(PostgresErrorCodes.LockNotAvailable)]
    public void Work_that_never_gives_way_is_named_and_what_to_do(string state) =>
        Failures
            .Explain(new PostgresException("busy", "ERROR", "ERROR", state))
            .Message.ShouldBe(
                "Running work has locked the rows that this command changes, so they were not changed. Run the same command again."
            );

    /// <summary>The commands for the broker; those for the database are run where it has its shipped roles.</summary>
    [Fact]
    [Trait("needs", "containers")]
    public async Task What_is_printed_for_the_broker_makes_its_user_when_a_person_types_it()
    {
        var typed = await installation.TypeAsync("add", installation.NameOf("by-hand"), "--agents", "by-hand", "--print");
        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
        var user = new Uri(installation.LoginOf(typed).Broker);
        var rabbit = await TestServers.Rabbit(Cancel);
        await Should.ThrowAsync<BrokerUnreachableException>(() => TeamInstallation.ConnectAsync(user));

        foreach (var line in typed.Json.GetProperty("broker").EnumerateArray())
            await rabbit.TypeAsync(line.GetString()!);

        await using var connection = await TeamInstallation.ConnectAsync(user);
        await using var channel = await connection.CreateChannelAsync(cancellationToken: Cancel);
        await channel.ExchangeDeclareAsync("agent-by-hand", "fanout", durable: true, cancellationToken: Cancel);
        var refused = await Should.ThrowAsync<OperationInterruptedException>(() =>
            channel.ExchangeDeclareAsync("agent-red-work", "fanout", durable: true, cancellationToken: Cancel)
        );
        refused.ShutdownReason!.ReplyCode.ShouldBe((ushort)403);
    }

    private static async Task<NpgsqlConnection> OpenAsync(TeamInstallation.Login login)
    {
        var connection = new NpgsqlConnection(new NpgsqlConnectionStringBuilder(login.Database) { Pooling = false }.ConnectionString);
        try
        {
            await connection.OpenAsync(Cancel);
            return connection;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }
}
