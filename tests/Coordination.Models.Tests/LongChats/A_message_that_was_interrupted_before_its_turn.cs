using Coordination.AgentFramework;
using Coordination.Models.Tests.Conformance;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.Logging;

namespace Coordination.Models.Tests.LongChats;

public sealed class A_message_that_was_interrupted_before_its_turn
{
    [Theory]
    [InlineData(Way.Hosted, Sdk.OpenAIChat)]
    [InlineData(Way.Hosted, Sdk.OpenAIResponses)]
    [InlineData(Way.History, Sdk.OpenAIChat)]
    [InlineData(Way.Id, Sdk.OpenAIResponses)]
    public async Task Reaches_the_model_once(Way way, Sdk sdk)
    {
        await using var provider = ScriptedProvider.Start(Dialog.Answer);
        var dialog = new Dialog(way, provider.Chat(sdk));
        await dialog.SayAsync("a");
        dialog.AddInterruptedTurn("b");
        if (way != Way.Hosted)
            dialog.Context.Conversation.IncludeInterrupted<AIAgentRequest>(request => request.Prompt);

        (await dialog.SayAsync("c")).ShouldBe("a,b,c after 0 calls");
        (await dialog.SayAsync("d")).ShouldBe("a,b,c,d after 0 calls");
    }

    [Theory]
    [InlineData(Way.History, Sdk.OpenAIChat)]
    [InlineData(Way.Id, Sdk.OpenAIResponses)]
    public async Task Is_not_sent_to_the_provider_unless_the_agent_includes_it(Way way, Sdk sdk)
    {
        await using var provider = ScriptedProvider.Start(Dialog.Answer);
        var log = new Log();
        var dialog = new Dialog(way, provider.Chat(sdk)) { Context = new TestAgentContext { Logger = log }.InConversation() };
        await dialog.SayAsync("a");
        dialog.AddInterruptedTurn("card 4111 1111");

        await dialog.SayAsync("c");

        provider.Requests[^1].Body.ShouldNotContain("4111 1111");
        log.Lines.ShouldContain(line => line.Contains("IncludeInterrupted", StringComparison.Ordinal));
    }

    private sealed class Log : ILogger
    {
        public List<string> Lines { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

        void ILogger.Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => Lines.Add(formatter(state, exception));
    }
}
