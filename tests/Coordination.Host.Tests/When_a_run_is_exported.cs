using Coordination.Host.CommandLine;
using Coordination.Host.Tests.Budgets;
using Coordination.Workers;

namespace Coordination.Host.Tests;

[Trait("needs", "servers"), Trait("req", "TRC-06")]
public sealed class When_a_run_is_exported(Spenders fleet) : IClassFixture<Spenders>
{
    [Fact]
    public async Task The_command_writes_a_file_that_a_test_loads_and_the_audit_log_records_it()
    {
        const string Plan = """{ "name": "fees", "steps": [{ "id": "one", "agentType": "writer", "input": { "calls": 1 } }] }""";
        var run = (await fleet.DoAsync("submit - --json", Plan)).Json.GetProperty("runId").GetGuid();
        (await fleet.EndAsync(run)).ShouldBe("completed");
        var folder = Directory.CreateTempSubdirectory("export-");
        var file = Path.Combine(folder.FullName, "incidents", "fees.json");

        (await fleet.DoAsync($"runs export {run} --to {file}")).Out.ShouldContain("TestAgentContext.FromExport: one");

        TestAgentContext.FromExport(file, "one").RunId.ShouldBe(run);
        (await fleet.DoAsync($"runs export {run} --to -")).Json.GetProperty("format").GetString().ShouldBe("coordination-run");
        (await fleet.DoAsync("audit list")).Out.ShouldContain($"export for replay of run {run}");
        (await fleet.TypeAsync($"runs export {run} --to {folder.FullName}")).Error.ShouldContain("It is a folder.");
        (await fleet.TypeAsync($"runs export {Guid.NewGuid()}")).ExitCode.ShouldBe(ExitCode.NotFound);
        (await fleet.TypeAsync($"runs export --unfinished --agent nobody --to {folder.FullName}")).ExitCode.ShouldBe(ExitCode.NotFound);
        (await fleet.DoAsync($"runs export --unfinished --to {folder.FullName}")).Out.ShouldContain("Wrote ");
        (await fleet.TypeAsync($"runs export {run} --unfinished")).Error.ShouldContain("either a RUN or --unfinished");
        (await fleet.TypeAsync("runs export --unfinished")).Error.ShouldContain("needs --to FOLDER");
        folder.Delete(recursive: true);
    }
}
