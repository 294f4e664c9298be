using Coordination.AgentFramework;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.LongChats;

public enum Way
{
    Hosted,
    HostedStreaming,

    /// <summary>A hand-written agent that sends the whole history.</summary>
    History,

    /// <summary>A hand-written agent that keeps the provider's id in the state.</summary>
    Id,
}

/// <summary>A conversation with an agent whose refunds need approval.</summary>
internal sealed class Dialog(Way way, IChatClient model) : IAIAgentFactory
{
    public Shop Shop { get; } = new();

    public IChatClient Model { get; set; } = model;

    public TestAgentContext Context { get; set; } = new TestAgentContext { StrictChecks = true }.InConversation();

    public AIContextProvider[] Providers { get; set; } = [];

    /// <summary>Runs while a turn waits for an approval.</summary>
    public Action? Meanwhile { get; set; }

    /// <summary>The length of all that the turns have written into the history.</summary>
    public long Written { get; private set; }

    public string? PublishAs => way == Way.HostedStreaming ? "answer" : null;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Reasons, refunds once if it is asked to, and answers with what it has seen.</summary>
    public static Reply Answer(ModelRequest request) =>
        Reply.Of(
            new ReasoningItem($"Thinking in {request.Format}."),
            request.UserTexts[^1] == "Refund" && request.ToolCalls.Count == 0
                ? new ToolCallItem("refund", """{"cents":500}""")
                : new TextItem($"{string.Join(',', request.UserTexts)} after {request.ToolCalls.Count} calls")
        );

    public AIAgent Create(AgentContext context) =>
        new ChatClientAgent(
            context.Model(Model),
            new ChatClientAgentOptions { ChatOptions = OptionsOf(context), AIContextProviders = Providers }
        );

    public async Task<string> SayAsync(string text)
    {
        while (true)
        {
            try
            {
                var reply = await ExecuteAsync(text);
                Written += Context.Conversation.Changes()?.Added?.Length ?? 0;
                Context = Context.NextTurn();
                return reply;
            }
            catch (InputRequiredException question)
            {
                Meanwhile?.Invoke();
                Context = await Context.NextAttemptAsync(question.QuestionId, true);
            }
        }
    }

    /// <summary>Adds what a host stores of a turn that has refunded and was then cancelled.</summary>
    public void AddCancelledTurn(string message) =>
        Add(ActMessages.Write(Guid.NewGuid(), message, [new TurnAct("refund", null, TurnAct.Done)], "was cancelled"));

    /// <summary>Adds what a host stores of a turn that was interrupted before it had started.</summary>
    public void AddInterruptedTurn(string prompt) =>
        Add(
            ActMessages.Write(
                Guid.NewGuid(),
                ActMessages.Withheld,
                [],
                "was interrupted",
                WholeJson.Of(new AIAgentRequest { Prompt = prompt })
            )
        );

    private void Add(string part)
    {
        Context.TurnStart = Context.TurnStart! with { Parts = [.. Context.TurnStart!.Parts, part] };
        Context.UseHistory(Context.SessionIfAny);
    }

    private async Task<string> ExecuteAsync(string text)
    {
        if (way is Way.Hosted or Way.HostedStreaming)
            return (await new AIAgentStep<Dialog>(this).ExecuteAsync(new() { Prompt = text }, Context, Token)).Text;

        var (conversation, options) = (Context.Conversation, OptionsOf(Context));
        var messages = way == Way.History ? conversation.History : [];
        messages.Add(new(ChatRole.User, text));
        options.ConversationId = conversation.State<string>().Value;
        var response = await Context.ToolLoop(Model).GetResponseAsync(messages, options, Token);
        messages.AddMessages(response);
        conversation.State<string>().Set(way == Way.Id ? response.ConversationId : null);
        return response.Text;
    }

    private ChatOptions OptionsOf(AgentContext context) => new() { Tools = [new ApprovalRequiredAIFunction(Shop.RefundTool(context))] };
}
