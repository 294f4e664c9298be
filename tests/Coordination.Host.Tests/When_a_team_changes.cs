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
[Collection(OnTheStreet.Name)]
public sealed class When_a_team_changes(Street street)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Its_old_passwords_are_refused_after_a_rotation_and_open_connections_go_on()
    {
        await street.AddAsync("post");
        var before = street.Logins["post"];
        await using var session = await OpenAsync(before);
        await using var connection = await street.ConnectAsync("post");

        var typed = await street.TypeAsync("rotate", street.NameOf("post"), "--management", street.Management);

        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
        var after = street.Logins["post"] = street.LoginOf(typed);
        after.Name.ShouldBe(before.Name);
        (await Should.ThrowAsync<PostgresException>(() => OpenAsync(before))).SqlState.ShouldBe(PostgresErrorCodes.InvalidPassword);
        await Should.ThrowAsync<BrokerUnreachableException>(() => Street.ConnectAsync(new Uri(before.Broker)));
        await (await OpenAsync(after)).DisposeAsync();
        await (await street.ConnectAsync("post")).DisposeAsync();
        await using var asked = new NpgsqlCommand("SELECT count(*) FROM coordination.own_run", session);
        (await asked.ExecuteScalarAsync(Cancel)).ShouldBe(0L);
        await (await connection.CreateChannelAsync(cancellationToken: Cancel)).DisposeAsync();
    }

    [Fact]
    public async Task With_open_work_it_is_removed_only_when_that_is_said_and_its_steps_wait_for_the_next()
    {
        await street.AddAsync("green", "--agents", Street.Vacant);
        var (green, before) = (street.NameOf("green"), street.Logins["green"]);
        var run = await street.Shop.SubmitAsync(Plan.Named("patient").Step("wait", Street.Vacant, new Street.Parcel(3)));
        await Eventually.Until(
            async () => (await street.Shop.GetAsync(run, Cancel))?.Status == "running",
            Street.Patience,
            "the run to begin",
            Cancel
        );

        var refused = await street.TypeAsync("remove", green, "--management", street.Management);
        refused.ExitCode.ShouldBe(ExitCode.Failed, refused.All);
        refused.All.ShouldContain("Unfinished steps: 1.");
        await (await OpenAsync(before)).DisposeAsync();

        var removed = await street.TypeAsync("remove", green, "--anyway", "--management", street.Management);
        removed.ExitCode.ShouldBe(ExitCode.Ok, removed.All);
        removed.Json.GetProperty("open").GetInt32().ShouldBe(1);
        (await Should.ThrowAsync<PostgresException>(() => OpenAsync(before))).SqlState.ShouldBe(PostgresErrorCodes.InvalidPassword);
        await Should.ThrowAsync<BrokerUnreachableException>(() => Street.ConnectAsync(new Uri(before.Broker)));
        (await street.TypeAsync("list")).Out.ShouldNotContain(green);
        (await street.Shop.GetAsync(run, Cancel))!.Status.ShouldBe("running");

        await street.AddAsync("green", "--agents", Street.Vacant);
        await street.StartAsync("green", Street.Vacant);
        (await street.Shop.WaitAsync(run, Street.Patience, Cancel)).Status.ShouldBe("completed");
    }

    [Fact]
    public async Task What_is_not_named_when_it_is_changed_stays()
    {
        await street.AddAsync("pluto", "--agents", "pluto-work", "--tenant", "pluto");

        var typed = await street.TypeAsync("add", street.NameOf("pluto"), "--voters", "pluto-vote", "--management", street.Management);

        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
        typed.Out.ShouldNotContain("passwords");
        typed.Error.ShouldContain("agents pluto-work; voters pluto-vote; tenant pluto");
        typed.Error.ShouldContain("The passwords are unchanged and are not shown again");
        await (await street.ConnectAsync("pluto")).DisposeAsync();
    }

    [Fact]
    public async Task What_the_broker_refuses_changes_nothing_and_can_be_done_again()
    {
        var wrong = new UriBuilder(street.Management) { Password = "wrong" }.Uri.ToString();
        var name = street.NameOf("clumsy");

        var typed = await street.TypeAsync("add", name, "--management", wrong);

        typed.ExitCode.ShouldBe(ExitCode.WrongCredentials, typed.All);
        (await street.TypeAsync("list")).Out.ShouldNotContain(name);
        await street.AddAsync("clumsy");
        (await street.TypeAsync("rotate", name, "--management", wrong)).ExitCode.ShouldBe(ExitCode.WrongCredentials);
        (await street.TypeAsync("remove", name, "--management", wrong)).ExitCode.ShouldBe(ExitCode.WrongCredentials);
        await (await OpenAsync(street.Logins["clumsy"])).DisposeAsync();
        await (await street.ConnectAsync("clumsy")).DisposeAsync();
    }

    [Fact]
    public async Task It_loses_no_agent_type_whose_work_is_under_way_unless_that_is_said()
    {
        var run = await street.Shop.SubmitAsync(Plan.Named("busy").Step("slow", "blue-work", new Street.Parcel(1)));
        await Eventually.Until(
            async () => (await street.Shop.GetAsync(run, Cancel))?.Status == "running",
            Street.Patience,
            "the run to begin",
            Cancel
        );

        var typed = await street.TypeAsync("add", street.NameOf("blue"), "--agents", "other-work", "--management", street.Management);

        typed.ExitCode.ShouldBe(ExitCode.Failed, typed.All);
        typed.All.ShouldContain("would lose blue-work");
        street.Open(run);
        (await street.Shop.WaitAsync(run, Street.Patience, Cancel)).Status.ShouldBe("completed");
    }

    [Fact]
    public async Task It_is_made_while_others_work_on_the_same_tables()
    {
        const string Waits =
            "SELECT 'yes' FROM pg_locks WHERE relation = 'coordination.step_claim'::regclass AND NOT granted AND mode = 'AccessExclusiveLock'";
        await using var owner = NpgsqlDataSource.Create(street.Owner);
        await using var busy = await owner.OpenConnectionAsync(Cancel);
        await using var work = await busy.BeginTransactionAsync(Cancel);
        await using (var locks = new NpgsqlCommand("LOCK TABLE coordination.step_claim IN ROW EXCLUSIVE MODE", busy, work))
            await locks.ExecuteNonQueryAsync(Cancel);

        var typed = street.TypeAsync("add", street.NameOf("patient"), "--agents", "patient-work", "--management", street.Management);
        await Eventually.Until(async () => (await owner.ReadAsync(Waits)).Count > 0, Street.Patience, "the command to wait", Cancel);
        await Eventually.Until(async () => (await owner.ReadAsync(Waits)).Count == 0, Street.Patience, "it to give way", Cancel);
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
        var typed = await street.TypeAsync("add", street.NameOf("by-hand"), "--agents", "by-hand", "--print");
        typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
        var user = new Uri(street.LoginOf(typed).Broker);
        var rabbit = await TestServers.Rabbit(Cancel);
        await Should.ThrowAsync<BrokerUnreachableException>(() => Street.ConnectAsync(user));

        foreach (var line in typed.Json.GetProperty("broker").EnumerateArray())
            await rabbit.TypeAsync(line.GetString()!);

        await using var connection = await Street.ConnectAsync(user);
        await using var channel = await connection.CreateChannelAsync(cancellationToken: Cancel);
        await channel.ExchangeDeclareAsync("agent-by-hand", "fanout", durable: true, cancellationToken: Cancel);
        var refused = await Should.ThrowAsync<OperationInterruptedException>(() =>
            channel.ExchangeDeclareAsync("agent-red-work", "fanout", durable: true, cancellationToken: Cancel)
        );
        refused.ShutdownReason!.ReplyCode.ShouldBe((ushort)403);
    }

    private static async Task<NpgsqlConnection> OpenAsync(Street.Login login)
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
