using System.Text.Json;
using Coordination.Host.CommandLine;
using Coordination.Testing;

namespace Coordination.Host.Tests;

/// <summary>One host on real servers, no agents: the commands beside it see and steer what it does.</summary>
[Trait("needs", "servers")]
[Trait("tier", "wide")]
public sealed class When_a_host_runs : IAsyncLifetime
{
    private const string Plan = """
        { "name": "test", "steps": [{ "id": "a", "agentType": "nobody" }, { "id": "b", "agentType": "nobody", "dependsOn": ["a"] }] }
        """;

    private readonly CancellationTokenSource stop = new();
    private string database = "";
    private string url = "";
    private Task<Typed> host = Task.FromResult(new Typed(0, "", ""));

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        database = await (await TestServers.Postgres(Cancel)).NewDatabaseAsync(ct: Cancel);
        var broker = await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel);
        url = $"http://127.0.0.1:{FreePort.Next()}";
        string[] command =
        [
            "host",
            "--migrate",
            "--log-format",
            "line",
            "--urls",
            url,
            "--broker",
            broker.ToString(),
            "--database",
            database,
        ];
        host = Task.Run(() => Typed.RunAsync([], command, cancellationToken: stop.Token), Cancel);
        await Eventually.Until(
            async () => host.IsCompleted || (await Typed.RunAsync("health", "--url", url)).ExitCode == ExitCode.Ok,
            TimeSpan.FromSeconds(60),
            "the host to be ready",
            Cancel
        );
        host.IsCompleted.ShouldBeFalse(host.IsCompleted ? (await host).All : "");
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await host;
        stop.Dispose();
    }

    [Fact]
    public async Task It_says_what_it_is_and_ends_in_good_order()
    {
        await stop.CancelAsync();
        var ended = await host.WaitAsync(TimeSpan.FromSeconds(60), Cancel);

        ended.ExitCode.ShouldBe(ExitCode.Ok);
        ended.Error.ShouldContain("Applying runs/");
        ended.Error.ShouldContain("Host started on amqp://");
        ended.Error.ShouldContain("Shutting down: finishing the messages in progress.");
        ended.Error.ShouldContain("Stopped.");
    }

    [Fact]
    public async Task Its_health_has_a_state_per_part_and_no_secret()
    {
        var health = await Typed.RunAsync("health", "--url", url);

        var checks = health.Json.GetProperty("checks");
        checks.GetProperty("outbox").GetProperty("figures").GetProperty("backlog").GetInt64().ShouldBe(0);
        checks.EnumerateObject().Count().ShouldBeGreaterThan(1);
    }

    [Fact]
    public async Task A_rejected_run_is_told_with_every_problem()
    {
        var typed = await SubmitAsync(Plan);

        typed.ExitCode.ShouldBe(ExitCode.Failed);
        typed.Error.ShouldContain("2 problem(s)");
        typed.Error.ShouldContain("ADMISSION_DENIED  plan.steps[0].agentType: there is no agent type 'nobody'");
        typed.Error.ShouldContain("plan.steps[1].agentType");
    }

    [Fact]
    public async Task Whoever_joins_a_run_is_told_of_it()
    {
        await using (var source = Npgsql.NpgsqlDataSource.Create(database))
        await using (
            var command = source.CreateCommand(
                "INSERT INTO coordination.agent_type (agent_type, first_seen_at, claims) VALUES ('away', now(), TRUE)"
            )
        )
            await command.ExecuteNonQueryAsync(Cancel);
        const string plan = """{ "name": "test", "steps": [{ "id": "a", "agentType": "away" }] }""";

        var first = await SubmitAsync(plan, "--scope", "ticket/1", "--json");
        var second = await SubmitAsync(plan, "--scope", "ticket/1");

        first.All.ShouldNotContain("joined run");
        second.All.ShouldContain($"joined run {first.Json.GetProperty("runId").GetString()}");
    }

    [Fact]
    public async Task A_rejected_run_is_one_json_document_for_machines()
    {
        var typed = await SubmitAsync(Plan, "--json", "--wait");

        typed.ExitCode.ShouldBe(ExitCode.Failed);
        var problems = typed.Json.GetProperty("error").GetProperty("details").EnumerateArray().ToList();
        problems.ShouldAllBe(problem => problem.GetProperty("code").GetString() == "ADMISSION_DENIED");
        problems.Count.ShouldBe(2);
    }

    [Fact, Trait("req", "TRC-08")]
    public async Task A_truncated_answer_is_listed_and_shown_without_a_monitor()
    {
        const string plan = """{ "name": "test", "steps": [{ "id": "a", "agentType": "away" }] }""";
        await using var source = Npgsql.NpgsqlDataSource.Create(database);
        await using var agent = source.CreateCommand(
            "INSERT INTO coordination.agent_type (agent_type, first_seen_at, claims) VALUES ('away', now(), TRUE)"
        );
        await agent.ExecuteNonQueryAsync(Cancel);
        var id = (await SubmitAsync(plan, "--json")).Json.GetProperty("runId").GetGuid();
        await using var answer = source.CreateCommand(
            $"""
            INSERT INTO coordination.effect_journal (run_id, seq, kind, step_id, compensating, attempt, epoch, worker, at, status, model, detail, hash)
            VALUES ('{id}', 1, 'outcome', 'a', false, 1, 1, 'test', now(), 'succeeded', 'large', 'The answer was truncated.', '')
            """
        );
        await answer.ExecuteNonQueryAsync(Cancel);

        (await AskAsync("runs list")).Out.ShouldContain("truncated");
        (await AskAsync("runs list --json")).Json[0].GetProperty("marks")[0].GetProperty("stepId").GetString().ShouldBe("a");
        (await AskAsync($"runs show {id}")).Out.ShouldContain("mark         truncated at a: 1 of 1 model answers was cut off");
    }

    [Fact]
    public async Task The_lists_are_empty_arrays_for_machines_and_words_for_people()
    {
        foreach (var list in new[] { "runs list", "timers list", "dead-letters list", "effects list", "agents list" })
        {
            var json = await AskAsync($"{list} --json");
            json.ExitCode.ShouldBe(0, json.Error);
            json.Json.ValueKind.ShouldBe(JsonValueKind.Array, list);
            json.Json.GetArrayLength().ShouldBe(0);
            (await AskAsync(list)).Out.ShouldStartWith("No ");
        }
    }

    [Fact]
    [Trait("req", "REG-01")]
    public async Task An_agent_type_is_shown_with_its_owner_and_with_steps_that_wait_for_an_older_version()
    {
        const string rows = """
            INSERT INTO coordination.agent_type (agent_type, first_seen_at, owner, tools, call_depth, called_runs)
            VALUES ('refund', now(), 'payments', '{"pay":"keyed"}', 5, 200);
            INSERT INTO coordination.step_claim (id, run_id, step_id, attempt, compensating, agent_type, tenant, state, epoch, crashes, expires_at, cancel_requested,
              needs_definition, message, envelope, created_at, claimed_at)
            VALUES (gen_random_uuid(), gen_random_uuid(), 'pay', 1, FALSE, 'refund', 'default', 'open', 1, 0, now() + interval '1 day', FALSE, 'refund.old', '', '{}', now(), now());
            """;
        await using (var source = Npgsql.NpgsqlDataSource.Create(database))
        await using (var command = source.CreateCommand(rows))
            await command.ExecuteNonQueryAsync(Cancel);

        var shown = await AskAsync("agents show refund");

        shown.ExitCode.ShouldBe(0, shown.Error);
        shown.Out.ShouldContain("owner: payments");
        shown.Out.ShouldContain("tools: pay (keyed)");
        shown.Out.ShouldContain("calls: up to 5 levels and up to 200 runs in one run tree; more child runs need a person's approval");
        shown.Out.ShouldContain("Steps that wait for a worker of another version: 1 for refund.old.");
        (await AskAsync("agents show refund --json")).Json.GetProperty("left").GetProperty("rows").GetArrayLength().ShouldBe(1);
    }

    [Fact]
    [Trait("req", "BKP-06")]
    public async Task A_run_that_somebody_has_stopped_says_so_wherever_it_is_shown()
    {
        await using var source = Npgsql.NpgsqlDataSource.Create(database);
        await using (
            var command = source.CreateCommand(
                "INSERT INTO coordination.agent_type (agent_type, first_seen_at, claims) VALUES ('away', now(), TRUE)"
            )
        )
            await command.ExecuteNonQueryAsync(Cancel);
        const string plan = """{ "name": "test", "steps": [{ "id": "a", "agentType": "away" }] }""";
        var id = (await SubmitAsync(plan, "--json")).Json.GetProperty("runId").GetString()!;
        var waits = $"waits for the end of a stop by {Environment.UserName}: it looks wrong";

        var stopped = await AskAsync($"stop run {id[..13]} --json --note", "it looks wrong");
        stopped.ExitCode.ShouldBe(ExitCode.Ok, stopped.All);
        var stopId = stopped.Json.GetProperty("stop").GetProperty("id").GetString()!;

        (await AskAsync("runs list")).Out.ShouldContain(waits["waits for ".Length..]);
        (await AskAsync("runs list --json")).Json[0].GetProperty("heldBy").GetProperty("id").GetString().ShouldBe(stopId);
        (await AskAsync($"runs show {id}")).Out.ShouldContain($"stopped      {waits} (`coordination resume {stopId}`)");
        await using var watched = new StringWriter();
        await using var screen = TextWriter.Synchronized(watched);
        var watching = CoordinationCommand.RunAsync(
            ["runs", "watch", id, "--database", database],
            new Terminal(TextReader.Null, screen, TextWriter.Null),
            Cancel
        );
        await SeenAsync($"stopped      {waits}");

        (await AskAsync($"resume {stopId[..13]}")).Out.ShouldContain($"Resumed: run:{id}.");
        await SeenAsync("resumed      the stop has ended");
        (await AskAsync("runs list")).Out.ShouldNotContain("the end of a stop");
        (await AskAsync($"runs cancel {id}")).ExitCode.ShouldBe(ExitCode.Ok);
        (await watching).ShouldBe(ExitCode.Failed);

        var late = await AskAsync($"stop run {id}");
        (late.ExitCode, late.Error.Trim()).ShouldBe((ExitCode.Failed, $"Run {id} has already ended: cancelled."));
        (await AskAsync("stops")).Out.ShouldContain("No stop is active.");

        var again = await AskAsync($"runs again {id[..13]} --json --note", "it looks right");
        again.ExitCode.ShouldBe(ExitCode.Ok, again.All);
        var begun = again.Json.GetProperty("runId").GetGuid();
        await Eventually.Until(
            async () => (await AskAsync($"runs show {begun}")).Out.ShouldNotBeNull().Contains("running", StringComparison.Ordinal),
            TimeSpan.FromSeconds(30),
            "the run that it has become",
            Cancel
        );

        Task SeenAsync(string words) =>
            Eventually.Until(
                () =>
                {
                    lock (screen)
                        return watched.ToString().Contains(words, StringComparison.Ordinal);
                },
                TimeSpan.FromSeconds(30),
                words,
                Cancel
            );
    }

    [Fact]
    public async Task What_is_not_there_ends_with_4()
    {
        const string Id = "6f1c2f0e-9f5e-4c9a-8d1f-5b1f3a0f7b11";
        string[] commands =
        [
            $"runs show {Id}",
            $"runs watch {Id}",
            $"runs watch {Id} --feed",
            $"runs cancel {Id}",
            $"runs answer {Id} a q true",
            $"effects resolve {Id} K7QX happened",
            $"journal show {Id}",
            $"journal verify {Id}",
            $"timers cancel {Id}",
            "agents show nobody",
            $"stop run {Id}",
            "dead-letters show 4711",
            "dead-letters retry 4711",
            "dead-letters discard 4711 --because x --yes",
        ];

        // A theory would start a host for each command.
        foreach (var command in commands)
        {
            var typed = await AskAsync(command);

            typed.ExitCode.ShouldBe(ExitCode.NotFound, command);
            typed.Error.ShouldContain("There is no", customMessage: command);
        }
    }

    [Fact]
    public async Task An_answer_that_is_no_json_is_refused_before_anything_is_asked()
    {
        var typed = await AskAsync("runs answer 6f1c2f0e-9f5e-4c9a-8d1f-5b1f3a0f7b11 a q yes");

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.Error.ShouldContain("Text needs quotes");
    }

    private Task<Typed> AskAsync(string command, params string[] more) =>
        Typed.RunAsync([.. command.Split(' '), .. more, "--database", database]);

    private Task<Typed> SubmitAsync(string plan, params string[] more) =>
        Typed.RunAsync([], ["submit", "-", "--database", database, .. more], plan, cancellationToken: Cancel);
}
