using System.Net;
using System.Net.Sockets;
using Coordination.Gateway.Tests.Supervision;
using Coordination.Testing;
using Microsoft.Data.Sqlite;

namespace Coordination.Gateway.Tests.Builds;

/// <summary>The command <c>deployment check</c>. <see cref="Parity.A_recorded_step"/> has the cases that C# shares.</summary>
[Trait("tier", "wide")]
public sealed class The_deployment_check
{
    private static readonly Line Pay = new("pay", "refund", 49_900);
    private static readonly Line Ask = new("ask", "close");
    private static readonly Build Waiting = new(new() { ["ticket"] = [Pay, Ask] });

    public static TheoryData<string> Sdks => Sdk.Names;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory, MemberData(nameof(Sdks))]
    public async Task Gives_one_verdict_for_an_installation_and_its_exports_and_changes_only_the_audit_log(string sdk)
    {
        await using var production = new Production(sdk);
        await production.BeginAsync(Waiting);
        await production.StopAsync();
        await production.Folder.RunAsync(Workspace.Tool, "runs", "export", "--unfinished", "--database", "runs.db", "--to", "in-flight");
        var (file, rows) = (await production.ExportAsync("ticket"), await RowsAsync(production));
        var edited = new Build(new() { ["ticket"] = [Pay with { N = 4_990 }, Ask] });

        foreach (
            var source in (string[][])
                [
                    ["--database", "runs.db"],
                    ["--from", "in-flight"],
                    ["--from", file],
                ]
        )
            (await OutputAsync(production.StartCheck(edited, source), exitCode: 1)).ShouldContain(
                "1 step would pay 4990 instead of 49900 (and is held)."
            );
        await OutputAsync(production.StartCheck(edited, "--from", file, "--accept", "held"), exitCode: 0);

        (await RowsAsync(production)).Except(rows).ShouldHaveSingleItem().ShouldContain("audit");
        rows.Except(await RowsAsync(production)).ShouldBeEmpty();
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task Finds_a_missing_definition_and_a_validator_that_refuses_the_input_of_a_pending_step(string sdk)
    {
        await using var production = new Production(sdk);
        await production.BeginAsync(Waiting);
        var plan = Workers.Plan.Named("two").Step("first", "support", new Job("ask", 1));
        await production.DeployAsync(new(new(Waiting.Code) { ["ask"] = [Ask] }));
        await production.Host.Runs.SubmitAsync(
            plan.Step("second", "support", new Job("banned", 1), after: ["first"]),
            cancellationToken: Token
        );
        await production.Host.AdvanceAsync(TimeSpan.Zero, Token);

        var (steps, _) = await production.CheckAsync(Waiting with { Definition = "second", Banned = "banned" });

        steps.Select(step => step.Outcome).Order().ShouldBe(["Fails", "NeedsOldWorker", "NeedsOldWorker"]);
        steps.Single(step => step.Outcome == "Fails").Detail.ShouldContain("The id is banned.");
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task Needs_no_backend_for_a_step_of_the_oldest_defaults_or_for_the_answer_of_a_fallback(string sdk)
    {
        await using var production = new Production(sdk);
        var build = new Build(
            new() { ["ticket"] = [new("think", "a"), new("fallback", "b"), new("picky", "c"), new("tell", "mail"), Ask] }
        );
        await production.BeginAsync(build with { Defaults = "0.5" });
        var old = await production.ExportAsync("ticket", "old.json");
        await production.BeginAsync(build);

        (await production.CheckAsync(build)).Steps.Select(step => step.Outcome + step.Detail).ShouldBe(["Resumes", "Resumes"]);
        (await production.ReplayAsync(build, old, await production.ExportAsync("ticket"))).ShouldBe(["suspended", "suspended"]);
    }

    [Theory]
    [InlineData("python", "urllib"), InlineData("typescript", "fetch"), InlineData("typescript", "http")]
    public async Task Sends_no_request_that_an_agent_makes_outside_its_context_and_neither_does_a_replay(string sdk, string client)
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        await using var production = new Production(sdk);
        await production.BeginAsync(Waiting);
        var edited = new Build(new() { ["ticket"] = [Pay, new("post", client, ((IPEndPoint)server.LocalEndpoint).Port), Ask] });

        var verdict = (await production.CheckAsync(edited)).Steps.ShouldHaveSingleItem();
        var end = (await production.ReplayAsync(edited, await production.ExportAsync("ticket"))).ShouldHaveSingleItem();

        verdict.Outcome.ShouldBe("NotChecked");
        ((string[])[verdict.Detail, end]).ShouldAllBe(text => text.Contains("HTTP POST") && text.Contains("has refused it"));
        while (server.Pending())
        {
            using var connection = await server.AcceptSocketAsync(Token);
            (await connection.ReceiveAsync(new byte[1], Token)).ShouldBe(0);
        }
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task Reports_a_type_that_takes_a_default_for_a_renamed_member_of_a_result(string sdk)
    {
        await using var production = new Production(sdk);
        await production.BeginAsync(new(new() { ["same"] = [new("receipt"), Ask], ["renamed"] = [new("receipt"), Ask] }));

        var (steps, _) = await production.CheckAsync(
            new(new() { ["same"] = [new("receipt"), Ask], ["renamed"] = [new("receipt", N: 1), Ask] })
        );

        steps.Select(step => step.Outcome).ShouldBe(["Resumes", "Diverges"]);
        steps[1].Detail.ShouldContain("a value at /cents");
    }

    [Fact]
    public async Task Judges_a_question_that_changes_a_second_time_as_a_worker_will_after_its_answer()
    {
        await using var production = new Production("typescript");
        await production.BeginAsync(Waiting);
        var (run, third) = (production.Runs["ticket"], Asking(2));
        await production.DeployAsync(Asking(1));
        await production.Host.AnswerAsync(run, "close", true, Token);

        var verdict = (await production.CheckAsync(third)).Steps.ShouldHaveSingleItem();

        await production.DeployAsync(third);
        await production.Host.AnswerAsync(run, "close#2", true, Token);
        (await production.Host.Runs.GetQuestionsAsync(run, Token)).ShouldHaveSingleItem().QuestionId.ShouldStartWith("nondeterminism:");
        verdict.Outcome.ShouldBe("Held");

        static Build Asking(int text) => new(new() { ["ticket"] = [Pay, Ask with { N = text }] });
    }

    [Fact]
    public async Task Has_no_verdict_for_a_program_that_crashes_and_names_the_cause_of_each_mistake()
    {
        await using var production = new Production("python");
        await production.BeginAsync(Waiting);
        production.Folder.Write("notes.json", "{}");
        string[] installation = ["--database", "runs.db"];

        (await OutputAsync(production.StartCheck(new(new() { ["ticket"] = [new("crash")] }), installation), 1)).ShouldContain(
            "The check has no result."
        );
        (await OutputAsync(production.StartCheck(Waiting, [.. installation, "--agent", "suport"]), 4)).ShouldContain(
            "did you mean 'support'"
        );
        (await OutputAsync(production.StartCheck(Waiting, [.. installation, "--agent", "echo"]), 0)).ShouldContain("Nothing was checked");
        (await OutputAsync(production.StartCheck(Waiting, "--from", "missing"), 2)).ShouldContain("is missing");
        (await OutputAsync(production.StartCheck(Waiting, "--from", "notes.json"), 2)).ShouldContain("is not a run export");
        (await OutputAsync(production.Folder.Start(Workspace.Tool, "deployment", "check", "--", "dotnet", "run"), 2)).ShouldContain(
            "DeploymentCheck.RunAsync"
        );
    }

    [Fact, Trait("needs", "servers")]
    public async Task Reads_an_installation_on_servers_and_tells_a_team_how_to_get_an_export()
    {
        await using var installation = await Conformance.Installation.StartAsync("python");
        await using var builds = new Production("python");
        var (worker, runs) = (builds.CommandOf("worker", new(new() { ["ticket"] = [Ask] })), installation.Runs);
        using var gateway = new Child([Workspace.Tool, "gateway", "--", .. worker], installation.Login);
        await Eventually.Until(async () => (await runs.GetAgentTypesAsync(Token)).Contains("support"), Child.Timeout, "the agent");
        var run = await runs.SubmitAsync(EditedAgent.Contract, new("ticket", Port: 1), cancellationToken: Token);
        await Eventually.Until(async () => await runs.GetQuestionsAsync(run.RunId, Token) is [_], Child.Timeout, "the question");
        string[] command = [Workspace.Tool, "deployment", "check", "--", .. worker];

        using var ofOperator = new Child(command, installation.Login);
        (await OutputAsync(ofOperator, exitCode: 0)).ShouldContain("1 step resumes unchanged.");
        await installation.AddTeamAsync();
        using var ofTeam = new Child(command, installation.Login);

        (await OutputAsync(ofTeam, exitCode: 1)).ShouldContain("runs export --unfinished --agent TYPE");
    }

    private static async Task<string> OutputAsync(Child command, int exitCode)
    {
        (await command.ExitCodeAsync()).ShouldBe(exitCode, command.Output);
        return command.Output;
    }

    /// <summary>Returns every row of the database, after the name of its table.</summary>
    private static async Task<List<string>> RowsAsync(Production production)
    {
        await using var connection = new SqliteConnection($"Data Source={production.Folder.PathOf("runs.db")};Pooling=false");
        await connection.OpenAsync(Token);
        List<string> rows = [];
        foreach (var table in await ReadAsync("SELECT name FROM sqlite_master WHERE type = 'table' AND name NOT LIKE 'sqlite%'"))
            rows.AddRange((await ReadAsync($"SELECT * FROM \"{table}\"")).Select(row => $"{table}: {row}"));
        return rows;

        async Task<List<string>> ReadAsync(string query)
        {
            await using var command = new SqliteCommand(query, connection);
            await using var reader = await command.ExecuteReaderAsync(Token);
            List<string> found = [];
            while (await reader.ReadAsync(Token))
                found.Add(
                    string.Join(
                        '|',
                        Enumerable
                            .Range(0, reader.FieldCount)
                            .Select(i => reader[i] is byte[] bytes ? Convert.ToHexString(bytes) : reader[i])
                    )
                );
            return found;
        }
    }
}
