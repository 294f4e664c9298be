using System.Text.Json;
using Coordination.Host.CommandLine;
using Coordination.Testing;

namespace Coordination.Host.Tests;

/// <summary><c>stop</c>, <c>resume</c> and <c>stops</c> on a real database.</summary>
[Trait("needs", "servers"), Trait("req", "BKP-06")]
public sealed class When_work_is_stopped
{
    [Fact]
    public async Task It_is_shown_with_who_stopped_it_and_why_until_somebody_ends_it()
    {
        var database = await DatabaseAsync();

        var stopped = await Typed.RunAsync("stop", "agent", "refund", "--note", "the bank books twice", "--database", database);
        var shown = await Typed.RunAsync("stops", "--json", "--database", database);

        (stopped.ExitCode, stopped.Error).ShouldBe((ExitCode.Ok, ""));
        stopped.Out.ShouldContain("Stopped: agent:refund.");
        stopped.Out.ShouldContain("No call is in flight.");
        stopped.Out.ShouldContain("No agent of type 'refund' has announced itself. The stop will apply if one appears later.");
        var stop = JsonSerializer.Deserialize<JsonElement>(shown.Out).EnumerateArray().Single();
        stop.GetProperty("covers").GetString().ShouldBe("agent:refund");
        stop.GetProperty("note").GetString().ShouldBe("the bank books twice");
        stop.GetProperty("setBy").GetString().ShouldBe(Environment.UserName);
        var id = stop.GetProperty("id").GetString()!;

        (await Typed.RunAsync("resume", id, "--database", database)).Out.ShouldContain("Resumed: agent:refund.");
        (await Typed.RunAsync("stops", "--database", database)).Out.ShouldContain("No stop is active.");
        (await Typed.RunAsync("resume", id, "--database", database)).ExitCode.ShouldBe(ExitCode.NotFound);
        (await Typed.RunAsync("audit", "list", "--database", database)).Out.ShouldContain("stop.end");
    }

    [Fact]
    public async Task Pause_is_an_alias_of_stop()
    {
        var database = await DatabaseAsync();

        var paused = await Typed.RunAsync("pause", "agent", "refund", "--note", "double bookings", "--database", database);
        var shown = await Typed.RunAsync("stops", "--json", "--database", database);

        (paused.ExitCode, paused.Error).ShouldBe((ExitCode.Ok, ""));
        var stop = shown.Json.EnumerateArray().Single();
        stop.GetProperty("covers").GetString().ShouldBe("agent:refund");
        stop.GetProperty("note").GetString().ShouldBe("double bookings");
    }

    [Fact]
    public async Task Whoever_gives_a_name_that_nobody_has_is_told_and_may_have_meant_another()
    {
        var database = await DatabaseAsync();
        await using (var source = Npgsql.NpgsqlDataSource.Create(database))
        await using (
            var command = source.CreateCommand(
                """
                INSERT INTO coordination.agent_type (agent_type, first_seen_at, owner, tools) VALUES ('refund', now(), 'payments', '{"pay":"keyed"}');
                INSERT INTO coordination.effect (tenant, effect_key, run_id, step_id, compensating, tool, class, scope, args_hash, status, calls, version, created_at, changed_at)
                VALUES ('default', 'k', gen_random_uuid(), 'a', FALSE, 'mail@2', 'keyed', '', '', 'succeeded', 1, 1, now(), now());
                INSERT INTO coordination.effect_journal (run_id, seq, kind, step_id, compensating, attempt, epoch, worker, at, tool, args, hash)
                VALUES (gen_random_uuid(), 1, 'intent', 'a', FALSE, 1, 1, 'w', now(), 'model@1', '{"model":"gpt-5","provider":"openai","prompt":{"text":"cut off', '');
                """
            )
        )
            await command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);

        string[] known =
        [
            "agent refund",
            "owner payments",
            "tool pay",
            "tool mail",
            "tool model",
            "model gpt-5",
            "model openai",
            "tenant default",
        ];
        var said = await Task.WhenAll(known.Select(SaidAsync));
        said.ShouldAllBe(words => !words.Contains("The stop will apply if one appears later."));

        (await SaidAsync("owner payment")).ShouldContain("No agent type belongs to 'payment' (did you mean 'payments'?).");
        (await SaidAsync("tool mails")).ShouldContain(
            "No agent has announced a tool 'mails' or called it recently (did you mean 'mail'?)."
        );
        (await SaidAsync("model gpt-6")).ShouldContain("No agent has called a model or provider 'gpt-6' recently (did you mean 'gpt-5'?).");
        (await SaidAsync("tenant acme")).ShouldContain(
            "No run of tenant 'acme' has started recently. The stop will apply if one appears later."
        );

        async Task<string> SaidAsync(string what) => (await Typed.RunAsync(["stop", .. what.Split(' '), "--database", database])).Out;
    }

    [Fact]
    public async Task A_database_without_tables_is_named_as_the_cause()
    {
        var ct = TestContext.Current.CancellationToken;
        var empty = await (await TestServers.Postgres(ct)).NewDatabaseAsync(ct: ct);

        var typed = await Typed.RunAsync("stops", "--database", empty);

        typed.ExitCode.ShouldBe(ExitCode.PendingMigrations);
        typed.Error.ShouldContain("coordination migrate");
    }

    [Theory]
    [InlineData("stop agent", ExitCode.Usage)]
    [InlineData("stop everything refund", ExitCode.Usage)]
    [InlineData("stop run first", ExitCode.Usage)]
    [InlineData("stop tree 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55", ExitCode.NotFound)]
    [InlineData("stop run 0199e0f2", ExitCode.NotFound)]
    [InlineData("resume first", ExitCode.Usage)]
    public async Task What_cannot_be_stopped_is_refused(string command, int exitCode)
    {
        var typed = await Typed.RunAsync([.. command.Split(' '), "--database", await DatabaseAsync()]);

        typed.ExitCode.ShouldBe(exitCode);
        typed.Error.ShouldNotBeEmpty();
    }

    private static async Task<string> DatabaseAsync()
    {
        var ct = TestContext.Current.CancellationToken;
        var database = await (await TestServers.Postgres(ct)).NewInstallationAsync(ct);
        (await Typed.RunAsync("migrate", "--database", database)).ExitCode.ShouldBe(ExitCode.Ok);
        return database;
    }
}
