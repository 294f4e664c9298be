using Coordination.Host.CommandLine;
using Coordination.Testing;

namespace Coordination.Host.Tests.Budgets;

[Trait("req", "LCK-08")]
public sealed class The_loop_policy
{
    [Theory]
    [InlineData("Hlod", "Coordination:Runs:Loops is \"Hlod\": it must be one of Warn, Hold.")]
    [InlineData("7", "it must be Warn or Hold")]
    public async Task Is_refused_at_start_if_it_is_misspelt(string value, string cause)
    {
        var typed = await Typed.RunAsync(
            new(StringComparer.OrdinalIgnoreCase) { ["Coordination__Runs__Loops"] = value },
            [
                "host",
                "--broker",
                "amqp://127.0.0.1:1",
                "--database",
                "Host=127.0.0.1;Port=1;Database=x;Username=x",
                "--connect-timeout",
                "0",
            ]
        );

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.All.ShouldContain(cause);
    }

    [Fact]
    public void Is_Hold_in_every_host_configuration_of_the_manual() =>
        ManualBlock
            .All.Where(block =>
                block.Text.Contains(".AddRuns(")
                || block.Text.Contains("\"Coordination\": {")
                || (block.Text.Contains("export Coordination__") && block.Text.Contains("coordination host"))
            )
            .Where(block => !(block.Text.Contains("Defaults") && block.Text.Contains(TestDefaults.Newest)))
            .Select(block => block.Place)
            .ShouldBeEmpty();

    [Fact]
    public void Is_Hold_in_a_new_Compose_installation_and_stays_Warn_in_an_existing_one()
    {
        var compose = File.ReadAllText(Path.Combine(ManualBlock.Root, "docker-compose.yml"));
        compose.ShouldContain("Coordination__Defaults: ${COORDINATION_DEFAULTS:-}");
        compose.ShouldContain("Coordination__Runs__Loops: ${COORDINATION_LOOPS:-}");
        ManualBlock
            .Of("docs/operating/compose.md")
            .First()
            .Lines.ShouldContain($"echo COORDINATION_DEFAULTS={TestDefaults.Newest} >> .env");
    }
}
