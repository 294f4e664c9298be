using System.Globalization;
using Coordination.Gateway.Tests;

namespace Coordination.Api.Tests;

[Trait("tier", "ci"), Trait("kind", "counterexample")]
public sealed class Any_use_of_two_tabs(ChatApplication desk)
{
    private const int Trials = 10;

    [Fact]
    public async Task Ends_with_the_stored_conversation_in_both()
    {
        string[] arguments = [$"{desk.Url}agents/rich/chat", ApiApplication.Token("tabs"), $"{TestSeed.First(0)}", $"{Trials}"];
        using var node = new Child([NodeEnvironment.Current, Path.Combine(ChatPage.Clients, "tabs.mjs"), .. arguments]);

        (await node.ExitCodeAsync()).ShouldBe(0, node.Output);

        int.Parse((await node.LineAsync("replies ")).Split(' ')[1], CultureInfo.InvariantCulture).ShouldBeGreaterThan(Trials / 2);
    }

    [Fact]
    public async Task Shows_an_open_question_even_if_the_user_has_stopped_its_stream_or_its_answer()
    {
        string[] arguments = [$"{desk.Url}agents/rich/chat", ApiApplication.Token("stops"), "stop"];
        using var node = new Child([NodeEnvironment.Current, Path.Combine(ChatPage.Clients, "tabs.mjs"), .. arguments]);

        (await node.ExitCodeAsync()).ShouldBe(0, node.Output);
    }
}
