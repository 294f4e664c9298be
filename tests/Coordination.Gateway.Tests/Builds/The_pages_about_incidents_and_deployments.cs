using Coordination.Gateway.Tests.Supervision;
using Coordination.Testing;

namespace Coordination.Gateway.Tests.Builds;

[Trait("tier", "wide")]
public sealed class The_pages_about_incidents_and_deployments
{
    public static TheoryData<string> Sdks => Sdk.Names;

    [Theory, MemberData(nameof(Sdks))]
    public async Task Show_a_replay_and_a_check_that_work(string sdk)
    {
        await using var production = new Production(sdk);
        var (pay, ask) = (new Line("pay", "refund", 49_900), new Line("ask", "close"));
        var build = new Build(
            new()
            {
                ["ticket"] = [pay],
                ["first"] = [pay, ask],
                ["second"] = [ask],
            }
        );
        await production.BeginAsync(build);
        await production.ExportAsync("ticket", "incidents/ticket-4711.json");

        await production.Folder.RunAsync(production.CommandOf("incident", build));

        var blocks = ManualBlock.Of("docs/operating/deploying-agents.md").ToList();
        var typed = blocks
            .SelectMany(block => block.Lines)
            .First(line =>
                line.StartsWith("coordination deployment check", StringComparison.Ordinal)
                && line.Contains(sdk == "python" ? "-- python" : "-- node")
            );
        build.Code["first"] = [pay with { N = 4_990 }, ask];
        production.Folder.Variables["Coordination__Database"] = "runs.db";
        var check = production.Folder.Start([
            Workspace.Tool,
            .. typed.Split(" -- ")[0].Split(' ')[1..],
            "--",
            .. production.CommandOf("worker", build),
        ]);
        (await check.ExitCodeAsync()).ShouldBe(1, check.Output);
        var shown = blocks
            .Single(block => block.Text.Contains("(and is held)"))
            .Text.Replace("0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55", $"{production.Runs["first"]}");
        check.Output.ShouldStartWith(shown);
    }
}
