using Coordination.Host.CommandLine;
using Coordination.Testing;
using Coordination.Workers;
using Npgsql;

namespace Coordination.Host.Tests.Databases;

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class When_commands_use_the_monitors_words(PostgresApplication postgres, When_commands_use_a_file.Embedded embedded)
    : IClassFixture<PostgresApplication>,
        IClassFixture<When_commands_use_a_file.Embedded>
{
    private const string CommentedPlan = """
        // Asks before paying.
        { "name": "a//b", "steps": [ /* one step */ { "id": "one", "agentType": "asker", "input": { "yes": false, /* so far */ }, }, ], }
        """;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory, InlineData(true), InlineData(false)]
    public async Task Short_ids_name_runs_ballots_stops_effects_and_operations(bool onFile)
    {
        Application application = onFile ? embedded : postgres;
        var (run, ballot) = await application.DisputedAsync();
        var mail = await application.WaitingAsync("mailer");
        var tail = $"{run}"[^6..];

        foreach (var form in new[] { Shown(run), $"…{tail}", $"..{tail}", $"...{tail.ToUpperInvariant()}", tail, $"{run}"[..30] })
            (await application.DoAsync($"ballots list --run {form}")).Out.ShouldContain($"{ballot}");
        foreach (var list in new[] { "audit", "timers", "dead-letters" })
            await application.DoAsync($"{list} list --run {Shown(run)}");
        (await application.DoAsync($"ballots show {Shown(ballot)}")).Out.ShouldContain("Refund at once?");
        (await application.TypeAsync($"runs show ffffffff…{tail}")).ExitCode.ShouldBe(ExitCode.NotFound);

        await application.DoAsync($"stop run {Shown(run)} --for 10m --connect-timeout 1m");
        await application.DoAsync($"resume {Shown((await application.JsonAsync("stops list"))[0].GetProperty("id"))}");
        (await application.JsonAsync("stops")).GetArrayLength().ShouldBe(0);

        var key = (await application.JsonAsync($"effects list --run {Shown(mail)} --status in-doubt"))[0].GetProperty("key");
        await application.DoAsync($"effects resolve {Shown(mail)} {Shown(key)} compensate");
        await application.EndAsync(mail);
        var operation = (await application.JsonAsync("operations list"))[0].GetProperty("id");
        (await application.DoAsync($"operations show {Shown(operation)} --json")).Out.ShouldContain($"{operation}");
    }

    [Fact]
    public async Task An_ambiguous_id_is_refused_and_a_prefix_precedes_a_suffix()
    {
        string[] ids =
        [
            "aaaaaaaa-0000-4000-8000-000000cccccc",
            "bbbbbbbb-0000-4000-8000-000000cccccc",
            "cccccccc-0000-4000-8000-000000000000",
        ];
        foreach (var id in ids)
            await embedded.EndAsync(
                await embedded.Runs.SubmitAsync(
                    Plan.Named("twin").Step("one", "payer", new { yes = true }),
                    new() { RunId = Guid.Parse(id) },
                    Cancel
                )
            );

        (await embedded.TypeAsync("runs cancel …cccccc")).Error.ShouldContain("Several run ids match");
        (await embedded.DoAsync("runs show cccccc")).Out.ShouldContain(ids[2]);
    }

    [Fact]
    public async Task A_plan_with_comments_is_submitted_and_short_ids_name_its_budget_and_timer()
    {
        var run = Guid.NewGuid();
        var submitted = await postgres.TypeAsync($"submit - --run-id {run} --budget 1", CommentedPlan);
        submitted.ExitCode.ShouldBe(ExitCode.Ok, submitted.All);
        await Eventually.Until(
            async () => (await postgres.Runs.GetQuestionsAsync(run, Cancel)).Count == 1,
            TimeSpan.FromSeconds(60),
            "the question",
            Cancel
        );

        (await postgres.DoAsync($"runs show {Shown(run)}")).Out.ShouldContain("a//b");
        (await postgres.DoAsync($"budgets raise run:{$"{run}"[..8]} --usd 2")).Out.ShouldContain($"Raised budget run:{run}");
        var timer = (await postgres.JsonAsync($"timers list --run {run}"))[0].GetProperty("token");
        (await postgres.DoAsync($"timers move {Shown(timer)} 2h")).Out.ShouldContain($"{timer} is due in 7200 s");
    }

    [Fact]
    public async Task A_cancelled_run_names_the_effects_that_may_remain()
    {
        var run = await embedded.WaitingAsync("mailer");
        (await embedded.DoAsync($"runs show {run}")).Out.ShouldNotContain("was not compensated");
        await embedded.DoAsync($"runs cancel {run}");
        await embedded.EndAsync(run);

        (await embedded.DoAsync($"runs show {run}")).Out.ShouldContain("mail@1 in step one was not compensated (outcome unknown)");

        await embedded.DoAsync($"effects resolve {run} {await embedded.EffectKeyAsync(run)} did-not-happen");
        (await embedded.JsonAsync($"runs show {run}")).GetProperty("uncompensatedEffects").GetArrayLength().ShouldBe(0);
        (await embedded.JsonAsync("journal verify --all")).GetProperty("runs").GetInt32().ShouldBePositive();
    }

    [Fact]
    public async Task Verifying_all_journals_names_each_damaged_one()
    {
        Guid[] runs = [await postgres.SubmitAsync("payer"), await postgres.SubmitAsync("payer"), await postgres.SubmitAsync("payer")];
        await Task.WhenAll(runs.Select(postgres.EndAsync));
        (await postgres.DoAsync("journal verify --all")).Out.ShouldContain("verified, intact");
        await using var database = NpgsqlDataSource.Create(postgres.Database);
        await using var damage = database.CreateCommand("UPDATE coordination.effect SET calls = 7 WHERE run_id = ANY ($1)");
        damage.Parameters.AddWithValue(runs[1..]);
        await damage.ExecuteNonQueryAsync(Cancel);

        var typed = await postgres.TypeAsync("journal verify --all");

        typed.ExitCode.ShouldBe(ExitCode.Failed);
        runs.Select(run => typed.Error.Contains($"{run}", StringComparison.Ordinal)).ShouldBe([false, true, true]);
    }

    private static string Shown(object id) => $"{id}"[..8] + "…" + $"{id}"[^4..];
}
