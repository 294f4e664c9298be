using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Coordination.Host.Settings;
using Coordination.Sagas.Runs;
using Coordination.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests;

public sealed class The_defaults_of_the_host
{
    [Theory]
    [InlineData("", "", LoopPolicy.Warn, false)]
    [InlineData("", "Hold", LoopPolicy.Hold, false)]
    [InlineData(TestDefaults.Newest, "", LoopPolicy.Hold, true)]
    [InlineData(TestDefaults.Newest, "Warn", LoopPolicy.Warn, true)]
    public async Task Follow_the_variables_that_Compose_sets(string defaults, string loops, LoopPolicy expected, bool hasStrictSchemas)
    {
        var environment = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase)
        {
            ["Coordination__Database"] = "Host=db.invalid;Username=app",
            ["Coordination__Defaults"] = defaults,
            ["Coordination__Runs__Loops"] = loops,
        };
        var terminal = new Terminal(TextReader.Null, TextWriter.Null, TextWriter.Null) { Environment = environment };
        var services = new ServiceCollection();

        services.AddHosted(SettingsReader.Read(SettingsReader.Configuration(terminal, []), Needs.Database));

        await using var provider = services.BuildServiceProvider();
        var runs = provider.GetRequiredService<RunsOptions>();
        (runs.Loops, runs.StrictSchemas).ShouldBe((expected, hasStrictSchemas));
    }

    [Theory]
    [InlineData("host")]
    [InlineData("dev", "--", "true")]
    [InlineData("gateway", "--", "true")]
    [InlineData("gateway", "--test", "--", "true")]
    public async Task Must_be_those_of_a_known_release(params string[] command)
    {
        var typed = await Typed.RunAsync(new(StringComparer.OrdinalIgnoreCase) { ["Coordination__Defaults"] = "9.9" }, command);

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.All.ShouldContain("Coordination:Defaults is \"9.9\": it must be 0.5, 0.6 or 0.7.");
    }
}
