using Coordination.Testing;
using TicketTriage.Running;

namespace Coordination.TicketTriage.Tests;

/// <summary>The sample's option <c>--crash</c>.</summary>
[Trait("tier", "wide")]
public sealed class When_the_sample_kills_its_worker : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("ticket-triage").FullName;

    private static string[] Readme =>
        ManualBlock.Of("README.md").First(block => block.Mark == "text").Text.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    [Fact]
    public async Task It_prints_what_the_README_shows_and_the_journal_agrees()
    {
        var output = await CrashAsync();

        output.ShouldBe(Readme);
        output.ShouldAllBe(line => line.Length <= 100);
        var data = Path.Combine(folder, "crash-demo");
        (await File.ReadAllLinesAsync(Path.Combine(data, "refunds.jsonl"))).Length.ShouldBe(3);
        Count("kind = 'intent' AND tool = 'refund@1'").ShouldBe(4);
        Count("kind = 'outcome' AND tool = 'refund@1'").ShouldBe(3);
        Count("kind = 'outcome' AND tool = 'model@1'").ShouldBe(12);

        long Count(string condition) => SampleProgram.Query(data, $"SELECT COUNT(*) FROM coord_v1_journal WHERE {condition}");
    }

    [Fact]
    [Trait("tier", "ci")]
    public async Task The_default_run_suggests_it_and_every_repetition_starts_afresh()
    {
        var output = await SampleProgram.RunAsync(folder, []);
        var refunds = await File.ReadAllTextAsync(Path.Combine(folder, "refunds.jsonl"));

        output[^2].ShouldContain("-- --crash");
        output[^1].ShouldStartWith("summary ");
        (await CrashAsync()).ShouldBe(Readme);
        (await CrashAsync()).ShouldBe(Readme);
        (await File.ReadAllTextAsync(Path.Combine(folder, "refunds.jsonl"))).ShouldBe(refunds);
    }

    [Theory]
    [InlineData("--monitor", "omit --monitor")]
    [InlineData("--dining", "omit --dining")]
    [InlineData("--lease 5", "omit --lease")]
    [InlineData("--broker amqp://h --database Host=h", "omit --broker")]
    public void An_option_that_it_would_ignore_is_refused(string options, string advice) =>
        CommandLine
            .Create((_, _) => Task.FromResult(0))
            .Parse($"--crash {options}")
            .Errors.ShouldContain(error => error.Message.Contains(advice, StringComparison.Ordinal));

    public void Dispose() => Directory.Delete(folder, recursive: true);

    private async Task<string[]> CrashAsync() =>
        [
            .. (await SampleProgram.RunAsync(folder, ["--crash"])).Select(line =>
                line.Replace(folder, ".coordination", StringComparison.Ordinal)
            ),
        ];
}
