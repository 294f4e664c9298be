using Coordination.Host.CommandLine;

namespace Coordination.Host.Tests.Backends;

/// <summary>No server is needed to learn the cause.</summary>
public sealed class When_a_backend_is_mistyped
{
    [Theory]
    [InlineData("a --concurrency 0", "the concurrency must be 1 to 100,000")]
    [InlineData("a --concurrency -5", "the concurrency must be 1 to 100,000")]
    [InlineData("a --concurrency 4294967297", "the concurrency must be 1 to 100,000")]
    [InlineData("a --calls-per-minute 1,000", "--calls-per-minute '1,000' is invalid. Give a whole number without separators, or none.")]
    [InlineData("a --tokens-per-minute 99999999999999999999", "the tokens per minute must be 1 to 10,000,000,000")]
    [InlineData("a --slow-after 30", "Give a duration such as 500ms, 30s or 2m")]
    [InlineData("a --slow-after 1,5s", "Give a duration such as 500ms, 30s or 2m")]
    [InlineData("a --slow-after 2d", "must be 1 ms to 1 day")]
    [InlineData("a --weight red", "Give TEAM=N")]
    [InlineData("a --weight red=0", "a weight must be 1 to 1,000")]
    [InlineData("model:example.org/large", "belong to undeclared model endpoints")]
    [InlineData("a\nb", "printable characters")]
    public async Task A_wrong_argument_is_named(string arguments, string cause)
    {
        var typed = await Typed.RunAsync($"backends set {arguments}".Split(' '));

        typed.ExitCode.ShouldBe(ExitCode.Usage);
        typed.Error.ShouldContain(cause);
    }
}
