using System.Text.Json;
using Coordination.AgentFramework;
using Coordination.Contracts;
using Coordination.Models.Tests.Conformance;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.LongChats;

public sealed class A_response_that_a_provider_has_stored
{
    public static TheoryData<Way> Ways => new(Enum.GetValues<Way>());

    [Theory, MemberData(nameof(Ways))]
    public async Task May_expire_between_turns_and_during_an_approval(Way way)
    {
        await using var provider = ScriptedProvider.Start(Dialog.Answer);
        var dialog = new Dialog(way, provider.Chat(Sdk.OpenAIResponses)) { Meanwhile = provider.ExpireResponses };
        await dialog.SayAsync("a");
        await dialog.SayAsync("b");
        provider.Requests[^1].Json.ContainsKey("previous_response_id").ShouldBe(way != Way.History);

        provider.ExpireResponses();
        (await dialog.SayAsync("c")).ShouldBe("a,b,c after 0 calls");
        (await dialog.SayAsync("Refund")).ShouldBe("a,b,c,Refund after 1 calls");
        provider.ExpireResponses();

        (await dialog.SayAsync("d")).ShouldBe("a,b,c,Refund,d after 1 calls");
        provider.Requests[^1].ToolCalls.Single().Result.ShouldContain("paid 500");
        provider.Requests.Count(request => request.Refusal is null).ShouldBe(6);
        dialog.Shop.Refunds.ShouldBe([500]);
    }

    [Theory]
    [InlineData(Way.Hosted, Sdk.OpenAIChat)]
    [InlineData(Way.Hosted, Sdk.Gateway)]
    [InlineData(Way.HostedStreaming, Sdk.Anthropic)]
    [InlineData(Way.Id, Sdk.Google)]
    [InlineData(Way.History, Sdk.Anthropic)]
    [InlineData(Way.History, Sdk.Gateway)]
    public async Task Does_not_bind_the_conversation_to_that_provider(Way way, Sdk next)
    {
        await using var provider = ScriptedProvider.Start(Dialog.Answer);
        var dialog = new Dialog(way, provider.Chat(Sdk.OpenAIResponses));
        await dialog.SayAsync("Refund");

        dialog.Model = provider.Chat(next);
        (await dialog.SayAsync("a")).ShouldBe("Refund,a after 1 calls");
        (await dialog.SayAsync("b")).ShouldBe("Refund,a,b after 1 calls");
        dialog.Model = provider.Chat(Sdk.OpenAIResponses);

        (await dialog.SayAsync("c")).ShouldBe("Refund,a,b,c after 1 calls");
    }

    [Theory, InlineData(Way.Hosted, Sdk.Anthropic), InlineData(Way.HostedStreaming, Sdk.OpenAIResponses), InlineData(Way.Id, Sdk.Anthropic)]
    public async Task Lets_a_fallback_answer_and_the_first_model_return(Way way, Sdk fallback)
    {
        var isDown = false;
        await using var first = ScriptedProvider.Start(request =>
            isDown ? Reply.Error(ProviderError.QuotaExhausted) : Dialog.Answer(request)
        );
        await using var spare = ScriptedProvider.Start(Dialog.Answer);
        var dialog = new Dialog(way, first.Chat(Sdk.OpenAIResponses).Or(spare.Chat(fallback, "spare"))) { Meanwhile = () => isDown = true };
        await dialog.SayAsync("a");

        (await dialog.SayAsync("Refund")).ShouldBe("a,Refund after 1 calls");
        (await dialog.SayAsync("b")).ShouldBe("a,Refund,b after 1 calls");
        isDown = false;

        (await dialog.SayAsync("c")).ShouldBe("a,Refund,b,c after 1 calls");
        spare.Requests.Count.ShouldBe(2);
        first.Refusals.Concat(spare.Refusals).ShouldBeEmpty();
    }

    [Theory, InlineData(Way.Hosted), InlineData(Way.Id)]
    public async Task Is_followed_by_the_acts_of_an_unfinished_turn_once(Way way)
    {
        await using var provider = ScriptedProvider.Start(Dialog.Answer);
        var dialog = new Dialog(way, provider.Chat(Sdk.OpenAIResponses));
        await dialog.SayAsync("a");

        dialog.AddCancelledTurn("Refund");

        (await dialog.SayAsync("Refund")).ShouldBe("a,Refund,Refund after 1 calls");
        provider.ExpireResponses();
        (await dialog.SayAsync("b")).ShouldBe("a,Refund,Refund,b after 1 calls");
    }

    [Theory, InlineData(Sdk.OpenAIResponses), InlineData(Sdk.Anthropic)]
    public async Task Of_which_the_conversation_has_no_copy_is_left_behind_with_a_warning(Sdk sdk)
    {
        await using var provider = ScriptedProvider.Start(Dialog.Answer);
        await using var host = await Embedded.StartAsync(services =>
            services.AddSingleton(new Dialog(Way.Hosted, provider.Chat(sdk))).AddAIAgent<Dialog>("chat").AddStrictChecks()
        );
        var chat = host.Runs.Conversation(new AgentContract<AIAgentRequest, AIAgentReply>("chat"), "ada");

        var first = await chat.SendAsync(new() { Prompt = "a", Session = JsonElement.Parse("""{"conversationId":"resp_gone"}""") }, "1");
        (await host.Runs.WaitAsync(first, Embedded.MaxWait)).Value.Text.ShouldBe("a after 0 calls");
        provider.ExpireResponses();
        var second = await chat.SendAsync(new() { Prompt = "b" }, "2");

        (await host.Runs.WaitAsync(second, Embedded.MaxWait)).Value.Text.ShouldBe("a,b after 0 calls");
        (await host.JournalAsync(first, "tool")).ShouldContain("warning");
        (await host.JournalAsync(second, "tool")).ShouldNotContain("warning");
    }

    [Fact]
    public async Task Whose_id_the_agent_keeps_elsewhere_fails_the_call_when_it_has_expired()
    {
        await using var provider = ScriptedProvider.Start(Dialog.Answer);
        var context = new TestAgentContext().InConversation();

        await Should.ThrowAsync<Exception>(() =>
            context.Ask(provider.Chat(Sdk.OpenAIResponses), Shop.Prompt, new ChatOptions { ConversationId = "resp_gone" })
        );

        provider.Requests.ShouldHaveSingleItem().Refusal.ShouldNotBeNull();
    }

    [Fact]
    public async Task Is_copied_once_and_loses_its_oldest_messages_instead_of_failing_a_turn()
    {
        await using var provider = ScriptedProvider.Start(request => Reply.Text($"{request.UserTexts.Count}"));
        var dialog = new Dialog(Way.Id, provider.Chat(Sdk.OpenAIResponses));
        for (var turn = 0; turn < 10; turn++)
            await dialog.SayAsync(new string('x', 2_000));
        dialog.Written.ShouldBeInRange(20_000, 28_000);

        await dialog.SayAsync(new string('y', 8_400_000));
        provider.ExpireResponses();

        (await dialog.SayAsync("z")).ShouldBe("2");
    }

    [Fact]
    public async Task Is_not_assumed_behind_an_id_that_only_labels_the_calls()
    {
        await using var provider = ScriptedProvider.Start(Dialog.Answer);
        var context = new TestAgentContext().InConversation(state: "chat-17");

        var response = await context.Ask(provider.Chat(Sdk.OpenAIChat), Shop.Prompt, new ChatOptions { ConversationId = "chat-17" });

        response.ConversationId.ShouldBeNull();
        context.Conversation.Changes().ShouldBeNull();
    }
}
