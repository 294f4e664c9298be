using System.CommandLine;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Coordination.Testing;

namespace Coordination.Host.Tests;

public sealed class When_something_is_typed
{
    public static TheoryData<string> EveryCommand()
    {
        var root = CoordinationCommand.Build(new Terminal(TextReader.Null, TextWriter.Null, TextWriter.Null));
        return [.. Below(root, "")];
    }

    [Theory]
    [MemberData(nameof(EveryCommand))]
    public async Task Every_command_has_help(string command)
    {
        var typed = await Typed.RunAsync([.. command.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--help"]);

        typed.ExitCode.ShouldBe(0);
        typed.Out.ShouldContain("Usage:");
        typed.Error.ShouldBeEmpty();
    }

    [Theory]
    [MemberData(nameof(EveryCommand))]
    public async Task Every_command_that_does_something_shows_examples(string command)
    {
        var typed = await Typed.RunAsync([.. command.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--help"]);

        if (!typed.Out.Contains("Commands:", StringComparison.Ordinal))
            typed.Out.ShouldContain("Examples:\n  coordination " + command);
    }

    [Fact]
    public async Task The_help_is_the_approved_one()
    {
        var typed = await Typed.RunAsync("--help");

        SnapshotFile.ShouldMatch(typed.Out, "Approved/help.txt");
    }

    [Theory]
    [InlineData("bogus", "bogus")]
    [InlineData("runs bogus", "bogus")]
    [InlineData("runs list --limit 0", "--limit must be from 1 to 10000.")]
    [InlineData("runs list --limit many", "'many': --limit must be from 1 to 10000.")]
    [InlineData("stop everything --for abc", "'abc': --for must be from 1 to 31536000 seconds.")]
    [InlineData("stop everything --for 1.5", "'1.5': --for must be from 1 to 31536000 seconds.")]
    [InlineData("timers move 6f1c2f0e-9f5e-4c9a-8d1f-5b1f3a0f7b11 soon", "'soon': SECONDS must be from 0")]
    [InlineData("ballots show first", "'first' is not an id")]
    [InlineData("dead-letters show seven", "'seven': a dead letter's id is a number")]
    [InlineData("runs list --status broken", "broken")]
    [InlineData("runs show no-uuid", "no-uuid")]
    [InlineData("runs show", "RUN")]
    [InlineData("submit", "FILE")]
    [InlineData("submit plan.json --timeout 0", "--timeout must be more than 0")]
    [InlineData("host --log-format xml", "xml")]
    [InlineData("pipeline --connect-timeout -1", "--connect-timeout must be from 0 to 86400 seconds.")]
    [InlineData("dead-letters retry 7 seven", "'seven': a dead letter's id is a number")]
    [InlineData("dead-letters retry", "Select dead letters either by number or with")]
    [InlineData("dead-letters retry 17 --reason EXPIRED", "Select dead letters either by number or with")]
    [InlineData("dead-letters retry 17 --rate fast", "--rate must be a number")]
    [InlineData("dead-letters retry 17 --rate 0/s", "--rate must be a number")]
    [InlineData("dead-letters discard 17", "--because")]
    [InlineData("dead-letters edit 17", "--body")]
    [InlineData("effects list --status broken", "broken")]
    [InlineData("effects resolve 6f1c2f0e-9f5e-4c9a-8d1f-5b1f3a0f7b11 K7QX perhaps", "perhaps")]
    [InlineData("effects resolve 6f1c2f0e-9f5e-4c9a-8d1f-5b1f3a0f7b11 K7QX happened --result yes", "Text needs quotes")]
    [InlineData("effects resolve 6f1c2f0e-9f5e-4c9a-8d1f-5b1f3a0f7b11 K7QX did-not-happen --result 1", "only valid with happened.")]
    [InlineData("effects resolve 6f1c2f0e-9f5e-4c9a-8d1f-5b1f3a0f7b11 K7QX compensate --result 1", "only valid with happened.")]
    [InlineData("journal verify", "RUN")]
    [InlineData("journal verify 0199e0f2 --all", "either a RUN or --all")]
    [InlineData("journal verify first", "'first' is not a run id")]
    [InlineData("ballots verify first", "'first' is not an id")]
    [InlineData("runs cancel ..2e", "'..2e' is not a run id")]
    [InlineData("stops lift", "lift")]
    [InlineData("stop everything --for 366d", "--for must be from 1")]
    [InlineData("registry list --days 36h", "--days must be from 1")]
    [InlineData("runs list --limit 5s", "--limit must be from 1")]
    [InlineData("ballots simulate", "FILE")]
    public async Task A_wrong_command_line_is_named_and_ends_with_2(string line, string named)
    {
        var typed = await Typed.RunAsync(line.Split(' '));

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.Error.ShouldContain(named);
        typed.Error.ShouldNotContain("System.", Case.Sensitive, "Names of types say nothing to whoever types.");
        typed.Out.ShouldNotContain("Usage:");
    }

    [Theory]
    [InlineData("stop everything --for 600", "--for", 600L)]
    [InlineData("stop everything --for 10m", "--for", 600L)]
    [InlineData("submit plan.json --timeout 500ms", "--timeout", 0.5)]
    [InlineData("timers move ..3c1d55 1.5h", "SECONDS", 5_400L)]
    [InlineData("registry list --days 2w", "--days", 14)]
    public void A_duration_may_have_a_unit(string line, string name, object expected) =>
        CoordinationCommand
            .Build(new Terminal(TextReader.Null, TextWriter.Null, TextWriter.Null))
            .Parse(line)
            .GetValue<object>(name)
            .ShouldBe(expected);

    [Fact]
    public async Task Without_a_command_the_commands_are_listed()
    {
        var typed = await Typed.RunAsync();

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.Out.ShouldContain("dead-letters");
    }

    [Fact]
    public async Task The_pipeline_is_printed_without_a_server()
    {
        var typed = await Typed.RunAsync("pipeline");

        typed.ExitCode.ShouldBe(0);
        SnapshotFile.ShouldMatch(typed.Out, "Approved/pipeline.txt");
    }

    [Fact]
    public async Task The_pipeline_is_one_json_document_for_machines()
    {
        var typed = await Typed.RunAsync("pipeline", "--json");

        typed.Json[0].EnumerateObject().Select(member => member.Name).ShouldBe(["name", "what"]);
        typed.Json.GetArrayLength().ShouldBe(EndpointPipeline.Steps.Count);
        typed.Error.ShouldBeEmpty();
    }

    [Fact]
    public async Task Dropping_dead_letters_needs_a_yes_when_no_person_can_be_asked()
    {
        var typed = await Typed.RunAsync("dead-letters", "discard", "17", "--because", "x");

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.Error.ShouldContain("--yes");
    }

    private static IEnumerable<string> Below(Command command, string path)
    {
        yield return path;
        foreach (var child in command.Subcommands)
        {
            foreach (var each in Below(child, $"{path} {child.Name}".Trim()))
                yield return each;
        }
    }
}
