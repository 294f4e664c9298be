using Coordination.Host.CommandLine;

namespace Coordination.Host.Tests.Locks;

/// <summary>No server is needed to learn the cause.</summary>
public sealed class When_locks_are_mistyped
{
    [Theory]
    [InlineData("locks release a", "", "'--run' is required")]
    [InlineData("locks show a --tenant Red", "", "not a valid tenant name")]
    [InlineData("records show a\nb", "", "has a control character")]
    [InlineData("records put a -", "1", "'--if-version' is required")]
    [InlineData("records put a - --if-version 1.5", "1", "0 for a new record")]
    [InlineData("records put a - --if-version 0", "{\n'a': 1}", "standard input is not JSON: line 2")]
    [InlineData("records put a - --if-version 0", """{"a":1,"a":2}""", "with unique members")]
    [InlineData("submit - --priority urgent", "", "'urgent' not recognized")]
    [InlineData("submit -", """{"name":"a","steps":[{"id":"a","agentType":"b","locks":["x",""]}]}""", "plan.steps[0].locks[1]")]
    [InlineData("submit -", """{"name":"a","steps":[{"id":"a","agentType":"b","records":["x/{id}"]}]}""", "plan.steps[0].records[0]")]
    [InlineData("submit -", """{"name":"a","locks":["x"],"holdMs":0,"steps":[{"id":"a","agentType":"b"}]}""", "plan.holdMs")]
    public async Task The_cause_is_named(string line, string input, string cause)
    {
        var typed = await Typed.RunAsync([], line.Split(' '), input, cancellationToken: TestContext.Current.CancellationToken);

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.Error.ShouldContain(cause);
    }
}
