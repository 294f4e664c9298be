using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using RabbitMQ.Client;

namespace Coordination.Host.Tests;

/// <summary>Each team has its own user of the broker and its own role of the database, and does its own work with them and nothing else.</summary>
[Trait("needs", "servers"), Trait("kind", "security"), Trait("req", "REG-09")]
[Collection(SharedTeamInstallation.Name)]
public sealed class When_teams_are_apart(TeamInstallation installation)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static TheoryData<string> Forgeries() => [.. Forged.Keys];

    // What red sends about a run of the shop whose step blue carries out.
    private static readonly Dictionary<string, Func<Guid, (string Endpoint, object Message)>> Forged = new(StringComparer.Ordinal)
    {
        ["the end of another team's step"] = run =>
            (
                Wire.RunsEndpoint,
                new StepCompleted
                {
                    RunId = run,
                    StepId = "slow",
                    Attempt = 1,
                    Output = Json("{}"),
                }
            ),
        ["the failure of another team's step"] = run =>
            (
                Wire.RunsEndpoint,
                new StepFailed
                {
                    RunId = run,
                    StepId = "slow",
                    Attempt = 1,
                    Class = FailureClass.Permanent,
                    Reason = ReasonCode.NonRetryable,
                    IncidentId = "x",
                }
            ),
        ["a timer"] = run =>
            (
                Wire.RunsEndpoint,
                new RunTimerDue
                {
                    RunId = run,
                    Kind = "deadline",
                    Attempt = 0,
                }
            ),
        ["a cancellation"] = run => (Wire.RunsEndpoint, new CancelRun { RunId = run, RequestedBy = "the shop" }),
        ["a person's answer"] = run =>
            (
                Wire.RunsEndpoint,
                new InputAnswered
                {
                    RunId = run,
                    StepId = "slow",
                    QuestionId = "q",
                    Answer = Json("true"),
                    AnsweredBy = "ada",
                }
            ),
        ["a ballot's decision"] = run =>
            (
                Wire.RunsEndpoint,
                new RunBallotDecided
                {
                    RunId = run,
                    StepId = "slow",
                    BallotId = run,
                    Outcome = "DECIDED",
                    Option = "refund",
                    Detail = "by votes",
                }
            ),
        ["another team's vote"] = run =>
            (
                Wire.BallotsEndpoint,
                new CastVote
                {
                    BallotId = run,
                    VoteId = run,
                    Round = 1,
                    Voter = "blue-vote",
                    Choice = "refund",
                }
            ),
        ["a person's decision"] = run =>
            (
                Wire.BallotsEndpoint,
                new AnswerBallot
                {
                    BallotId = run,
                    Option = "refund",
                    AnsweredBy = "ada",
                }
            ),
        ["another team's agent"] = _ =>
            (
                Wire.RegistryEndpoint,
                new AgentAnnounced
                {
                    AgentType = "blue-work",
                    Instance = "x",
                    Build = "1",
                    Contracts = [],
                    Compensates = false,
                }
            ),
    };

    [Fact]
    public async Task A_run_goes_through_the_agents_of_several_and_only_who_submitted_it_sees_it()
    {
        var run = await installation.Shop.SubmitAsync(
            Plan.Named("both")
                .Step("quick", "red-work", new TeamInstallation.Parcel(5))
                .Step("slow", "blue-work", new TeamInstallation.Parcel(7))
        );
        installation.Open(run);

        var ended = await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel);

        ended.Status.ShouldBe("completed", ended.Reason);
        ended.Outputs.Count.ShouldBeGreaterThan(0);
        (await installation.Blue.GetRequiredService<RunClient>().GetAsync(run, Cancel)).ShouldBeNull();
        (await installation.Host<RunClient>().GetAsync(run, Cancel))!.Status.ShouldBe("completed");
    }

    [Fact]
    public async Task Votes_of_several_decide_and_the_agent_does_what_was_decided()
    {
        var run = await installation.Shop.SubmitAsync(
            Plan.Named("decided")
                .Step(
                    "pay",
                    "red-work",
                    new TeamInstallation.Parcel(5),
                    decision: new DecisionPlan
                    {
                        Policy = "refund",
                        Question = "Pay it back?",
                        Allow = "refund",
                        Others = ["review"],
                    }
                )
        );

        var ended = await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel);

        ended.Status.ShouldBe("completed", ended.Reason);
    }

    [Theory]
    [MemberData(nameof(Forgeries))]
    public async Task What_one_forges_is_parked_as_an_attempt_and_changes_nothing(string what)
    {
        var run = await SlowAsync();
        var (endpoint, message) = Forged[what](run);
        var (sent, stored) = (TeamInstallation.Message(endpoint, message, run), TeamInstallation.Message(endpoint, message, run));

        await installation.SendAsync("red", sent);
        await installation.StoreAsync("red", stored);

        foreach (var attempt in new[] { sent, stored })
        {
            var letter = await installation.ParkedAsync(attempt);
            letter.Reason.ShouldBe(ReasonCode.SenderMismatch, letter.Detail);
            // Whoever tries it again does not become its sender.
            (await installation.Host<IDeadLetters>().RetryAsync(letter.Id, "ada", Cancel)).ShouldBeTrue();
            (await installation.ParkedAsync(attempt)).Reason.ShouldBe(ReasonCode.SenderMismatch);
        }
        (await installation.Shop.GetAsync(run, Cancel))!.Status.ShouldBe("running");
        installation.Open(run);
        (await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe("completed");
    }

    [Fact]
    public async Task A_row_for_another_team_s_agents_is_not_passed_on()
    {
        var run = await SlowAsync();
        var order = TeamInstallation.Message(
            Wire.AgentEndpoint("blue-work"),
            new ExecuteStep
            {
                RunId = run,
                StepId = "forged",
                Attempt = 1,
                AgentType = "blue-work",
                Input = Json("""{"cents":1}"""),
                TimeoutMs = 60_000,
            },
            run
        );

        // A running program of the team could claim the row before the host, and postpone it each time the broker refuses it.
        await installation.AddAsync("absent", "--agents", "absent-work");
        await installation.StoreAsync("absent", order);

        (await installation.ParkedAsync(order)).Reason.ShouldBe(ReasonCode.SenderMismatch);
        installation.Open(run);
        (await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe("completed");
    }

    [Fact]
    public async Task A_team_speaks_for_no_other_tenant()
    {
        var run = Guid.CreateVersion7();
        var submission = TeamInstallation.Message(
            Wire.RunsEndpoint,
            new SubmitRun
            {
                RunId = run,
                Requester = "red",
                Plan = Plan.Named("other").Step("one", "red-work", new TeamInstallation.Parcel(1)),
            },
            run,
            tenant: "other"
        );

        await installation.SendAsync("red", submission);

        (await installation.ParkedAsync(submission)).Reason.ShouldBe(ReasonCode.SenderMismatch);
    }

    [Fact]
    public async Task A_team_of_a_tenant_does_the_tenant_s_work_without_naming_it()
    {
        await installation.AddAsync("venus", "--agents", "venus-work", "--tenant", "venus");
        var client = (await installation.StartAsync("venus", "venus-work")).GetRequiredService<RunClient>();
        await Eventually.Until(
            async () => (await client.GetAgentTypesAsync(Cancel)).Contains("venus-work"),
            TeamInstallation.MaxWait,
            "the agent to be announced",
            Cancel
        );

        var run = await client.SubmitAsync(Plan.Named("theirs").Step("one", "venus-work", new TeamInstallation.Parcel(1)), null, Cancel);

        (await client.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe("completed");
        await using var owner = NpgsqlDataSource.Create(installation.Owner);
        (await owner.ReadAsync($"SELECT tenant FROM coordination.run WHERE run_id = '{run}'")).ShouldBe(["venus"]);
        (await Typed.RunAsync("runs", "show", $"{run}", "--database", installation.Owner)).Out.ShouldContain("tenant       venus");
        await Should.ThrowAsync<ArgumentException>(() =>
            client.SubmitAsync(
                Plan.Named("theirs").Step("one", "venus-work", new TeamInstallation.Parcel(1)),
                new SubmitOptions { Tenant = "Venus!" },
                Cancel
            )
        );
    }

    [Fact]
    public async Task An_agent_is_sent_no_work_of_a_tenant_that_its_team_is_not_for()
    {
        var plan = Plan.Named("other").Step("one", "red-work", new TeamInstallation.Parcel(1, "secret of mars"));

        var run = await installation.Host<RunClient>().SubmitAsync(plan, new SubmitOptions { Tenant = "mars" }, Cancel);

        var refused = await installation.Host<RunClient>().WaitAsync(run, TeamInstallation.MaxWait, Cancel);
        (refused.Status, refused.Reason).ShouldBe(("rejected", ReasonCode.AdmissionDenied));
        $"{refused.Problems}".ShouldContain("does not work for tenant");
    }

    [Fact]
    public async Task A_voter_is_asked_by_no_tenant_that_its_team_is_not_for()
    {
        var ballots = installation.Host<BallotClient>();
        var ballot = await ballots.OpenAsync(
            new BallotRequest
            {
                Policy = "refund",
                Question = "Secret of mars?",
                Options = [new BallotOption { Name = "refund" }, new BallotOption { Name = "refuse" }],
                Requester = "mars",
                Tenant = "mars",
            },
            Cancel
        );

        (await ballots.WaitAsync(ballot, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe("refused");
    }

    [Fact]
    public async Task A_message_that_names_no_user_is_nobody_s()
    {
        var run = Guid.CreateVersion7();
        var message = TeamInstallation.Message(Wire.RunsEndpoint, new CancelRun { RunId = run, RequestedBy = "nobody" }, run);
        await using var connection = await installation.ConnectAsync("red");
        await using var channel = await connection.CreateChannelAsync(cancellationToken: Cancel);
        var properties = new BasicProperties
        {
            ContentType = "application/json",
            MessageId = message.MessageId.ToString(),
            Headers = message.Headers.ToDictionary(pair => pair.Key, pair => (object?)pair.Value, StringComparer.Ordinal),
        };

        await channel.BasicPublishAsync(Wire.RunsEndpoint, "", mandatory: true, properties, message.Body, Cancel);

        (await installation.ParkedAsync(message)).Reason.ShouldBe(ReasonCode.UnregisteredSender);
    }

    [Fact]
    public async Task A_team_sees_no_row_of_another_s_work_and_cannot_say_that_another_wrote_its_own()
    {
        var run = await SlowAsync();
        await using var owner = NpgsqlDataSource.Create(installation.Owner);
        await using var red = NpgsqlDataSource.Create(installation.Logins["red"].Database);
        await using var blue = NpgsqlDataSource.Create(installation.Logins["blue"].Database);
        var claims = $"SELECT agent_type FROM coordination.step_claim WHERE run_id = '{run}' AND step_id = 'slow'";

        (await owner.ReadAsync(claims)).ShouldBe(["blue-work"]);
        (await blue.ReadAsync(claims)).ShouldBe(["blue-work"]);
        (await red.ReadAsync(claims)).ShouldBeEmpty();
        (await red.ReadAsync($"SELECT status FROM coordination.own_run WHERE run_id = '{run}'")).ShouldBeEmpty();
        await red.ShouldRefuseAsync("UPDATE coordination.outbox SET written_by = 'postgres'");
        await red.ShouldRefuseAsync("SELECT * FROM coordination.ballot");
        await red.ShouldRefuseAsync("SELECT * FROM coordination.run");
        installation.Open(run);
        await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel);
    }

    [Theory]
    [InlineData("Red", "", "is not a valid team name")]
    [InlineData("green", "--agents red-work", "already belongs to team")]
    [InlineData("green", "--agents a --for-people", "cannot have agents or voters")]
    [InlineData("green", "--agents x'y", "is not a valid agent type")]
    public async Task What_cannot_be_a_team_is_refused_with_the_reason(string name, string more, string because)
    {
        var typed = await Typed.RunAsync([
            "teams",
            "add",
            name,
            .. more.Split(' ', StringSplitOptions.RemoveEmptyEntries),
            "--database",
            installation.Owner,
        ]);

        typed.ExitCode.ShouldBe(ExitCode.Usage, typed.All);
        typed.Error.ShouldContain(because);
    }

    /// <summary>A run of the shop that blue is at work on.</summary>
    private async Task<Guid> SlowAsync()
    {
        var run = await installation.Shop.SubmitAsync(Plan.Named("slow").Step("slow", "blue-work", new TeamInstallation.Parcel(7)));
        await using var source = NpgsqlDataSource.Create(installation.Owner);
        await Eventually.Until(
            async () => (await source.ReadAsync($"SELECT state FROM coordination.step_claim WHERE run_id = '{run}'")).Count == 1,
            TeamInstallation.MaxWait,
            "blue to take the step",
            Cancel
        );
        return run;
    }

    private static System.Text.Json.JsonElement Json(string text) =>
        System.Text.Json.JsonSerializer.Deserialize<System.Text.Json.JsonElement>(text);
}
