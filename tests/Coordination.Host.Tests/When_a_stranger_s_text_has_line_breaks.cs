using Coordination.Host.CommandLine;
using Coordination.Host.Runs;

namespace Coordination.Host.Tests;

public sealed class When_a_stranger_s_text_has_line_breaks : IDisposable
{
    private readonly StringWriter shown = new() { NewLine = "\n" };

    private Output Output => new(new Terminal(TextReader.Null, shown, shown), json: false);

    public void Dispose() => shown.Dispose();

    [Theory]
    [InlineData("\n")]
    [InlineData("\r\n")]
    [InlineData("\u2028")]
    public void No_part_of_it_begins_a_line_of_any_command(string lineBreak)
    {
        Output.Line($"failed at    one: No such order.{lineBreak}to answer    other");
        Output.Note($"It waits.{lineBreak}to answer    other");

        shown.ToString().ShouldBe("failed at    one: No such order. to answer    other\nIt waits. to answer    other\n");
    }

    [Fact]
    public void A_printed_command_keeps_the_line_break_at_the_end_of_its_word()
    {
        var command = new QuestionRow(Guid.Empty, "one", "a\tb\n").Command;

        Output.Line(command);

        shown.ToString().ShouldBe(command + "\n");
    }
}
