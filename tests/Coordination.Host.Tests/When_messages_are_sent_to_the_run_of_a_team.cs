using System.Text.Json;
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

[Trait("needs", "servers")]
[Collection(SharedTeamInstallation.Name)]
[Trait("tier", "wide")]
public sealed class When_messages_are_sent_to_the_run_of_a_team(TeamInstallation installation) : IDisposable
{
    private readonly string file = Path.GetTempFileName();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => File.Delete(file);

    [Fact]
    public async Task Its_submitter_a_team_for_people_and_an_operator_may_send_and_the_export_replays()
    {
        var desk = (await installation.StartAsync("desk", _ => { })).Services.GetRequiredService<RunClient>();
        var run = await ListenAsync();
        await installation.Shop.SendAsync(run, "chat", "shop", "1", Cancel);
        await WaitsAsync(run);
        var stranger = Should.ThrowAsync<RunMessageException>(
            installation.Blue.GetRequiredService<RunClient>().SendAsync(run, "chat", "blue", "2", Cancel)
        );
        await desk.SendAsync(run, "chat", "desk", "2", Cancel);
        (await TypeAsync("send", $"{run}", "chat", "{\"no\": \"text\"}", "--id", "misfit")).ExitCode.ShouldBe(ExitCode.Ok);
        await TypeAsync("send", $"{run}", "other", "\"\\u001b[2J\u202e\"", "--id", "unread");
        (await TypeAsync("send", $"{run}", "chat", "end")).ExitCode.ShouldBe(ExitCode.Usage);
        (await TypeAsync("show", $"{run}")).All.ShouldContain("messages     4");
        await TypeAsync("send", $"{run}", "chat", "\"end\"");

        (await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel))
            .Outputs["listen"]
            .GetProperty("note")
            .GetString()
            .ShouldBe("shop,desk");
        (await stranger).Cause.ShouldBe(MessageRefusal.UnknownRun);
        var (shown, late) = ((await TypeAsync("show", $"{run}")).All, await TypeAsync("send", $"{run}", "chat", "1"));
        shown.ShouldContain("messages     5: 1 unread, 1 skipped");
        shown.ShouldContain($"{installation.Logins["desk"].Name}\tread by listen\t\"desk\"");
        shown.ShouldContain("skipped by listen: payload");
        shown.ShouldNotContain("\u202e", Case.Sensitive);
        (late.ExitCode, late.Error.Contains("has already ended: completed", StringComparison.Ordinal)).ShouldBe((ExitCode.Failed, true));
        (await TypeAsync("send", $"{run}", "chat", "\"shop\"", "--id", "1")).All.ShouldContain("already, and read it");
        (await TypeAsync("again", $"{run}", "--from", "listen", "--dry-run")).Error.ShouldContain("does not get the 5 message(s)");

        await TypeAsync("export", $"{run}", "--to", file);
        (await TestAgentContext.FromExport(file, "listen").ReplayAsync(new TeamInstallation.Listener(), Cancel)).Note.ShouldBe("shop,desk");
        await Should.ThrowAsync<ReplayDivergedException>(TestAgentContext.FromExport(file, "listen").ReplayAsync(new Counter(1), Cancel));
        await Should.ThrowAsync<ReplayDivergedException>(TestAgentContext.FromExport(file, "listen").ReplayAsync(new Counter(4), Cancel));
    }

    [Fact]
    public async Task The_submitter_can_send_and_watch_with_the_command_line()
    {
        var run = await ListenAsync();
        string[] asShop = ["--database", installation.Logins["shop"].Database];

        var sent = await Typed.RunAsync(["runs", "send", $"{run}", "chat", "\"end\"", .. asShop]);
        var watched = await Typed.RunAsync(["runs", "watch", $"{run}", "--feed", .. asShop]);

        (sent.ExitCode, sent.Error).ShouldBe((ExitCode.Ok, ""));
        watched.ExitCode.ShouldBe(ExitCode.Ok, watched.All);
        watched.Out.ShouldContain("listen | Listening.");
    }

    [Fact]
    public async Task A_payload_that_no_plan_or_output_could_carry_is_refused_or_skipped()
    {
        var run = await ListenAsync();
        await WaitsAsync(run);
        await using var shop = NpgsqlDataSource.Create(installation.Logins["shop"].Database);

        var refused = await Should.ThrowAsync<ArgumentException>(installation.Shop.SendAsync(run, "chat", "a\0b", "1", Cancel));
        await shop.ReadAsync($"SELECT outcome FROM coordination.message_send('{run}', '2', 'chat', '\"a\\u0000b\"')");
        await installation.Shop.SendAsync(run, "chat", "end", "3", Cancel);

        refused.Message.ShouldContain("U+0000");
        (await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe("completed");
        (await TypeAsync("show", $"{run}")).All.ShouldContain("1 skipped");
    }

    [Fact]
    public async Task Over_AMQP_they_may_overtake_the_submission_and_a_refusal_is_published()
    {
        await using var connection = await TeamInstallation.ConnectAsync(installation.Virtual);
        await using var channel = await connection.CreateChannelAsync(cancellationToken: Cancel);
        const string Refusals = "coordination.run-message-refused.v1";
        await channel.ExchangeDeclareAsync(Refusals, ExchangeType.Fanout, durable: true, cancellationToken: Cancel);
        var queue = (await channel.QueueDeclareAsync(cancellationToken: Cancel)).QueueName;
        await channel.QueueBindAsync(queue, Refusals, "", cancellationToken: Cancel);
        var (run, never) = (Guid.CreateVersion7(), Guid.CreateVersion7());
        await using var owner = NpgsqlDataSource.Create(installation.Owner);
        var foreign = Message(run, "foreign", "blue");
        await installation.SendAsync("shop", Message(run, "1", "early"));
        await installation.SendAsync("blue", foreign);
        await Eventually.Until(
            async () => (await owner.ReadAsync($"SELECT id FROM coordination.run_message WHERE run_id = '{run}'")).Count == 2,
            TeamInstallation.MaxWait,
            "both messages to be stored",
            Cancel
        );

        await ListenAsync(run);
        await WaitsAsync(run);
        await installation.SendAsync(
            "shop",
            Message(run, "1", "changed"),
            Message(run, "large", new string('x', 70_000)),
            Message(run, "2", "end")
        );
        (await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel))
            .Outputs["listen"]
            .GetProperty("note")
            .GetString()
            .ShouldBe("early");
        // With few hops left the host does not wait for the run.
        var hurried = Message(never, "lost", "");
        hurried = Store.Team.With(hurried, EnvelopeHeaders.Hops, "5");
        foreign = Message(run, "again", "blue");
        await installation.SendAsync("shop", Message(run, "3", "late"), hurried);
        await installation.SendAsync("blue", foreign);

        var refused = new List<string>();
        await Eventually.Until(
            async () =>
            {
                // The exchange also carries the late refusals of other tests.
                if (
                    await channel.BasicGetAsync(queue, autoAck: true, Cancel) is { } got
                    && JsonElement.Parse(got.Body.Span) is var body
                    && new[] { run, never }.Contains(body.GetProperty("runId").GetGuid())
                )
                    refused.Add($"{body.GetProperty("id")} {body.GetProperty("cause")}");
                return refused.Count(one => !one.StartsWith("foreign", StringComparison.Ordinal)) == 4;
            },
            TeamInstallation.MaxWait,
            "four refusals",
            Cancel
        );
        ((string[])["1 id-conflict", "large too-large", "3 run-ended", "lost unknown-run"]).ShouldBeSubsetOf(refused);
        (await installation.ParkedAsync(foreign)).Reason.ShouldBe(ReasonCode.SenderMismatch);
        (await owner.ReadAsync($"SELECT id FROM coordination.run_message WHERE run_id IN ('{run}', '{never}') ORDER BY id")).ShouldBe([
            "1",
            "2",
        ]);
        await using var shop = NpgsqlDataSource.Create(installation.Logins["shop"].Database);
        (await shop.ReadAsync($"SELECT outcome FROM coordination.message_send('{run}', '3', 'chat', '\"late\"')")).ShouldBe(["run-ended"]);
    }

    [Fact]
    public async Task Another_team_neither_reads_nor_takes_them()
    {
        var run = await ListenAsync();
        await WaitsAsync(run);
        await installation.Shop.SendAsync(run, "other", "secret", "1", Cancel);
        await using var owner = NpgsqlDataSource.Create(installation.Owner);
        await using var red = NpgsqlDataSource.Create(installation.Logins["red"].Database);
        await using var blue = NpgsqlDataSource.Create(installation.Logins["blue"].Database);
        var claim = (await owner.ReadAsync($"SELECT id::text FROM coordination.step_claim WHERE run_id = '{run}'")).Single();
        var next = $"SELECT payload FROM coordination.message_next('{claim}', 'other')";

        (await blue.ReadAsync(next)).ShouldBeEmpty();
        await Should.ThrowAsync<PostgresException>(blue.ReadAsync($"SELECT '' FROM coordination.message_take('{claim}', '1', NULL)"));
        (await red.ReadAsync(next)).ShouldBe(["\"secret\""]);
        await installation.Shop.CancelAsync(run, "ana", cancellationToken: Cancel);
    }

    [Theory]
    [InlineData("blue-work", "tell")]
    [InlineData("red-work", "delegate")]
    public async Task A_step_of_another_team_may_send_to_its_root_run(string agentType, string note)
    {
        var plan = Plan.Named("chat")
            .Step("send", agentType, new TeamInstallation.Parcel(0, note))
            .Step("listen", "red-work", new TeamInstallation.Parcel(0, "listen"), after: ["send"]);

        var run = await installation.Shop.SubmitAsync(plan, null, Cancel);

        (await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe("completed");
    }

    [Fact]
    public async Task A_team_may_not_send_before_its_step_is_dispatched()
    {
        var plan = Plan.Named("chat")
            .Step("listen", "red-work", new TeamInstallation.Parcel(0, "listen"))
            .Step("later", "blue-work", new TeamInstallation.Parcel(0), after: ["listen"]);
        var run = await installation.Shop.SubmitAsync(plan, null, Cancel);
        await WaitsAsync(run);
        await using var blue = NpgsqlDataSource.Create(installation.Logins["blue"].Database);

        (await blue.ReadAsync($"SELECT outcome FROM coordination.message_send('{run}', '1', 'chat', '1')")).ShouldBe(["unknown-run"]);
        await installation.Shop.CancelAsync(run, "ana", cancellationToken: Cancel);
    }

    [Fact]
    public async Task A_refusal_is_the_detail_of_the_step_that_sent()
    {
        var run = await installation.Shop.SubmitAsync(
            Plan.Named("chat").Step("send", "red-work", new TeamInstallation.Parcel(0, "flood")),
            null,
            Cancel
        );

        (await installation.Shop.WaitAsync(run, TeamInstallation.MaxWait, Cancel)).Status.ShouldBe("failed");
        (await TypeAsync("show", $"{run}")).All.ShouldContain("The payload has");
    }

    private Task<Guid> ListenAsync(Guid? id = null) =>
        installation.Shop.SubmitAsync(
            Plan.Named("chat").Step("listen", "red-work", new TeamInstallation.Parcel(0, "listen")),
            new SubmitOptions { RunId = id },
            Cancel
        );

    private Task WaitsAsync(Guid run) =>
        Eventually.Until(
            async () => (await TypeAsync("show", $"{run}")).All.Contains("waits for a message 'chat'", StringComparison.Ordinal),
            TeamInstallation.MaxWait,
            "the step to wait",
            Cancel
        );

    private Task<Typed> TypeAsync(params string[] words) => Typed.RunAsync(["runs", .. words, "--database", installation.Owner]);

    private static OutgoingMessage Message(Guid run, string id, string text) =>
        TeamInstallation.Message(
            Wire.RunsEndpoint,
            new SendRunMessage
            {
                RunId = run,
                Id = id,
                Name = "chat",
                Payload = JsonSerializer.SerializeToElement(text),
            },
            run
        );

    /// <summary>Receives a fixed number of messages.</summary>
    private sealed class Counter(int count) : IAgent<TeamInstallation.Parcel, int>
    {
        public async Task<int> ExecuteAsync(TeamInstallation.Parcel input, AgentContext context, CancellationToken cancellationToken)
        {
            for (var i = 0; i < count; i++)
                await context.TryReceiveAsync<string>("chat", cancellationToken);
            return count;
        }
    }
}
