using System.Diagnostics;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Testing;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests.Databases;

/// <summary>The application runs in this process. Every command that writes runs as a second process.</summary>
[Trait("tier", "wide")]
public sealed class When_commands_use_a_file(When_commands_use_a_file.Embedded application)
    : IClassFixture<When_commands_use_a_file.Embedded>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task One_of_two_processes_answers_a_question_while_the_application_writes()
    {
        var run = await application.WaitingAsync("asker");
        (await application.DoAsync("runs list --status waiting")).Out.ShouldContain($"runs answer {run} one ok JSON");
        (await application.DoAsync($"runs show {run.ToString()[..30]} --history")).Out.ShouldContain("Pay the invoice?");

        var answering = Task.WhenAll(
            application.RunAsProcessAsync($"runs answer {run} one ok true"),
            application.RunAsProcessAsync($"runs answer {run} one ok false")
        );
        while (!answering.IsCompleted)
            (await application.EndAsync(await application.SubmitAsync("payer"))).Status.ShouldBe("completed");

        var answers = await answering;
        answers
            .Select(one => one.ExitCode)
            .ShouldBe([ExitCode.Ok, ExitCode.Failed], ignoreOrder: true, string.Concat(answers.Select(one => one.All)));
        (await application.EndAsync(run)).Outputs["one"].GetProperty("yes").GetBoolean().ShouldBe(answers[0].ExitCode == ExitCode.Ok);
        (await application.DoAsync($"audit list --run {run}")).Out.ShouldContain("run.answer");
    }

    [Fact]
    public async Task Another_process_resolves_an_effect_in_doubt()
    {
        var run = await application.WaitingAsync("mailer");

        await application.DoAsProcessAsync(
            $"effects resolve {run} {await application.EffectKeyAsync(run)} happened --result {{\"yes\":true}}"
        );

        (await application.EndAsync(run)).Outputs["one"].GetProperty("yes").GetBoolean().ShouldBeTrue();
    }

    [Fact]
    public async Task Another_process_reconciles_effects_in_doubt()
    {
        var run = await application.WaitingAsync("mailer");
        var file = application.PathOf("doubts.csv");
        var export = (await application.RunAsProcessAsync($"effects export --run {run}")).Out;
        await File.WriteAllTextAsync(file, export.Replace(",1,,,", """,1,happened,{"yes":true},""", StringComparison.Ordinal), Cancel);

        await application.DoAsProcessAsync($"effects reconcile {file} --yes");

        (await application.EndAsync(run)).Outputs["one"].GetProperty("yes").GetBoolean().ShouldBeTrue();
    }

    [Fact]
    public async Task Another_process_answers_a_ballot()
    {
        var (run, ballot) = await application.DisputedAsync();
        (await application.DoAsync($"runs show {run}")).Out.ShouldContain($"{ballot}");

        await application.DoAsProcessAsync($"ballots answer {ballot} refund");

        (await application.EndAsync(run)).Status.ShouldBe("completed");
        (await application.DoAsync($"ballots show {ballot}")).Out.ShouldContain("decided: refund, by people");
    }

    [Fact]
    public async Task Another_process_cancels_a_run_and_settles_its_effect()
    {
        var run = await application.WaitingAsync("mailer");

        var folder = Directory.CreateTempSubdirectory("export-");
        await application.DoAsync($"runs export --unfinished --agent mailer --to {folder.FullName}");
        File.Exists(Path.Combine(folder.FullName, $"replay-{run}.json")).ShouldBeTrue();
        folder.Delete(recursive: true);

        await application.DoAsProcessAsync($"runs cancel {run}");
        (await application.EndAsync(run)).Status.ShouldBe("cancelled");
        await application.DoAsProcessAsync($"effects resolve {run} {await application.EffectKeyAsync(run)} did-not-happen");

        (await application.JsonAsync($"effects list --run {run} --status indoubt")).GetArrayLength().ShouldBe(0);
        (await application.DoAsync($"journal verify {run}")).Out.ShouldContain("intact");
    }

    [Fact]
    public async Task Another_process_runs_a_run_again()
    {
        var run = await application.WaitingAsync("asker");
        await application.DoAsync($"runs cancel {run}");
        await application.EndAsync(run);

        var rerun = (await application.RunAsProcessAsync($"runs again {run} --json")).Json.GetProperty("runId").GetGuid();

        await Eventually.Until(
            async () => (await application.Runs.GetQuestionsAsync(rerun, Cancel)).Count == 1,
            TimeSpan.FromSeconds(30),
            "the rerun's question",
            Cancel
        );
        (await application.TypeAsync($"runs again {run}")).Error.ShouldContain($"already resubmitted as run {rerun}");
    }

    [Fact]
    public async Task Another_process_records_a_reversal()
    {
        var run = await application.WaitingAsync("mailer");
        var key = await application.EffectKeyAsync(run);
        await application.DoAsync($"runs cancel {run}");
        (await application.EndAsync(run)).StandingActs.ShouldHaveSingleItem();

        await application.DoAsProcessAsync($"runs undo {run} --by-hand one");

        await Eventually.Until(
            async () => (await application.EndAsync(run)).StandingActs is [],
            TimeSpan.FromSeconds(30),
            "the record",
            Cancel
        );
        (await application.RunAsProcessAsync($"effects release {run} {key}")).All.ShouldContain("holds no OncePer guard");
        await application.DoAsync($"effects resolve {run} {key} happened");
    }

    [Fact]
    public async Task Another_process_pauses_and_resumes_work()
    {
        await application.DoAsProcessAsync("stop agent payer");
        var run = await application.SubmitAsync("payer");
        await Eventually.Until(
            async () =>
                (await application.JsonAsync($"runs show {run}")).GetProperty("steps")[0].GetProperty("waitReason").GetString() == "paused",
            TimeSpan.FromSeconds(30),
            "the step to pause",
            Cancel
        );
        (await application.DoAsync("runs list --status running")).Out.ShouldContain("the end of a stop by");

        await application.DoAsProcessAsync("resume all");

        (await application.EndAsync(run)).Status.ShouldBe("completed");
    }

    [Fact]
    public async Task Another_process_imports_prices()
    {
        var file = application.PathOf("prices.json");
        await File.WriteAllTextAsync(file, """{"house-model":{"input_cost_per_token":3e-06,"output_cost_per_token":1.5e-05}}""", Cancel);

        await application.DoAsProcessAsync($"prices import {file}");

        (await application.DoAsync("prices list")).Out.ShouldContain("house-model");
    }

    [Fact]
    public async Task Another_process_manages_a_schedule()
    {
        var plan = application.PathOf("plan.json");
        await File.WriteAllTextAsync(
            plan,
            """{"name":"nightly","steps":[{"id":"one","agentType":"payer","input":{"yes":true}}]}""",
            Cancel
        );

        await application.DoAsProcessAsync($"schedules add nightly {plan} --cron @yearly");
        await application.DoAsync("schedules pause nightly");
        var run = (await application.RunAsProcessAsync("schedules run nightly --json")).Json.GetProperty("runId").GetGuid();

        (await application.EndAsync(run)).Status.ShouldBe("completed");
        await application.DoAsync("schedules resume nightly");
        await application.DoAsync("schedules delete nightly");
        (await application.JsonAsync("schedules list")).GetArrayLength().ShouldBe(0);
    }

    [Fact]
    public async Task Another_process_sets_and_removes_an_admission_limit()
    {
        await application.DoAsProcessAsync("admission set agent payer --runs 0");
        await Eventually.Until(async () => !await IsAdmittedAsync(), TimeSpan.FromSeconds(30), "the limit", Cancel);

        await application.DoAsProcessAsync("admission remove agent payer");
        await Eventually.Until(IsAdmittedAsync, TimeSpan.FromSeconds(30), "the removal", Cancel);

        async Task<bool> IsAdmittedAsync() =>
            await Record.ExceptionAsync(async () => await application.EndAsync(await application.SubmitAsync("payer"))) is null;
    }

    [Fact]
    public async Task Another_process_manages_a_budget()
    {
        var budgets = application.Services.GetRequiredService<Workers.BudgetClient>();

        await application.DoAsProcessAsync("budgets set agent asker --tokens 100 --per month");
        await application.DoAsProcessAsync("budgets raise agent:asker/month --tokens 50");

        (await budgets.ListAsync(Cancel)).ShouldHaveSingleItem().LimitTokens.ShouldBe(150);
        await application.DoAsync("budgets cancel agent:asker/month");
        await application.DoAsync("budgets remove agent:asker/month");
        (await budgets.ListAsync(Cancel)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Every_reading_command_works()
    {
        var run = await application.SubmitAsync("payer");
        await application.EndAsync(run);
        var unknown = Guid.NewGuid();
        var arguments = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["backends show"] = "unknown",
            ["ballots compare"] = "-",
            ["ballots show"] = $"{unknown}",
            ["ballots verify"] = "--all",
            ["budgets show"] = "unknown",
            ["contracts export"] = "unknown.v1 --to unknown",
            ["contracts show"] = "unknown.v1",
            ["dead-letters show"] = "404",
            ["journal show"] = $"{run}",
            ["journal verify"] = $"{run}",
            ["locks show"] = "unknown",
            ["operations show"] = $"{unknown}",
            ["records history"] = "unknown",
            ["records show"] = "unknown",
            ["registry users"] = "agent payer",
            ["runs export"] = $"{run} --to -",
            ["runs show"] = $"{run} --transcript",
            ["runs watch"] = $"{run}",
            ["schedules show"] = "unknown",
        };

        var failures = new List<string>();
        // The check needs a program, so the gateway's tests run it on a file.
        foreach (var command in EmbeddedCommands.Reading.Except(["deployment check"]).Append("migrate --check"))
        {
            var line = $"{command} {arguments.GetValueOrDefault(command)}".TrimEnd();
            var typed = await application.TypeAsync(line, input: """{ "rule": "majority" }""");
            var mayBeMissing = line.Contains("unknown") || line.EndsWith(" 404", StringComparison.Ordinal) || line.Contains($"{unknown}");
            if (typed.ExitCode != ExitCode.Ok && !(mayBeMissing && typed.ExitCode == ExitCode.NotFound))
                failures.Add($"{line}: {typed.ExitCode} {typed.Error}");
        }

        failures.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("migrate", "migrates its file when it starts")]
    [InlineData("host", "its only host")]
    [InlineData("monitor", "can serve its monitor")]
    [InlineData("teams list", "teams need PostgreSQL")]
    [InlineData("agents list", "reads only PostgreSQL")]
    [InlineData("runs watch 0199 --feed", "live feed")]
    [InlineData("backends reset openai", "only inside its process")]
    public async Task Other_commands_are_refused_with_the_reason(string line, string reason)
    {
        var typed = await application.TypeAsync(line);

        typed.ExitCode.ShouldBe(ExitCode.Usage, typed.All);
        typed.Error.ShouldContain(reason);
    }

    [Theory]
    [InlineData("")]
    [InlineData("Data Source=")]
    [InlineData("sqlite://")]
    public async Task A_missing_file_is_named_and_not_created(string prefix)
    {
        var folder = application.PathOf("missing");

        await RefusedAsync(prefix + Path.Combine(folder, "a.db"), ExitCode.Usage, "a.db does not exist");

        Path.Exists(folder).ShouldBeFalse();
    }

    [Fact]
    public Task A_quoted_path_may_contain_a_semicolon() =>
        RefusedAsync($"Data Source=\"{application.PathOf("a;b.db")}\";Pooling=false", ExitCode.Usage, "a;b.db does not exist");

    [Theory]
    [InlineData("", "is not a Coordination database")]
    [InlineData("These are notes, long enough to fill a header.", "is not a SQLite database")]
    public async Task Another_kind_of_file_is_named_and_left_alone(string text, string cause)
    {
        var file = application.PathOf($"notes-{text.Length}");
        await File.WriteAllTextAsync(file, text, Cancel);

        await RefusedAsync(file, ExitCode.Usage, cause);

        (await File.ReadAllTextAsync(file, Cancel)).ShouldBe(text);
    }

    [Theory]
    [InlineData("monitor", "is older than this command")]
    [InlineData("runs", "AddRuns()")]
    public async Task An_outdated_file_is_not_migrated(string module, string cause)
    {
        var file = application.PathOf($"{module}.db");
        await ExecuteAsync(application.Database, $"VACUUM INTO '{file}'");
        await ExecuteAsync(file, $"DELETE FROM \"{SchemaModule.HistoryTable(module)}\"");

        await RefusedAsync(file, ExitCode.PendingMigrations, cause);

        (await Typed.RunAsync("migrate", "--check", "--database", file)).ExitCode.ShouldBe(ExitCode.PendingMigrations);
    }

    private static async Task RefusedAsync(string database, int exitCode, string cause)
    {
        var typed = await Typed.RunAsync("stop", "everything", "--database", database);
        typed.ExitCode.ShouldBe(exitCode, typed.All);
        typed.Error.ShouldContain(cause);
    }

    private static async Task ExecuteAsync(string file, string sql)
    {
        await using var connection = new SqliteConnection($"Data Source={file};Pooling=false");
        await connection.OpenAsync(Cancel);
        await using var command = new SqliteCommand(sql, connection);
        await command.ExecuteNonQueryAsync(Cancel);
    }

    public sealed class Embedded : Application
    {
        private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-file-");

        public string PathOf(string name) => Path.Combine(folder.FullName, name);

        public override async ValueTask InitializeAsync()
        {
            Database = PathOf("coordination.db");
            await StartAsync(coordination => coordination.UseInMemory().UseSqlite(Database));
        }

        /// <summary>Runs a command that must succeed as a process of its own.</summary>
        public async Task DoAsProcessAsync(string line)
        {
            var typed = await RunAsProcessAsync(line);
            typed.ExitCode.ShouldBe(ExitCode.Ok, typed.All);
        }

        internal async Task<Typed> RunAsProcessAsync(string line)
        {
            var program = Path.Combine(AppContext.BaseDirectory, "coordination.dll");
            using var process = Process.Start(
                new ProcessStartInfo("dotnet", [program, .. line.Split(' '), "--database", Database])
                {
                    UseShellExecute = false,
                    RedirectStandardOutput = true,
                    RedirectStandardError = true,
                }
            )!;
            using var deadline = new CancellationTokenSource(MaxWait);
            await using var kill = deadline.Token.Register(process.Kill);
            var output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(Cancel), process.StandardError.ReadToEndAsync(Cancel));
            await process.WaitForExitAsync(Cancel);
            return new Typed(process.ExitCode, output[0], output[1]);
        }

        protected override Task CleanUpAsync()
        {
            folder.Delete(recursive: true);
            return Task.CompletedTask;
        }
    }
}
