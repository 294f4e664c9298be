using System.Runtime.CompilerServices;
using Coordination.Api.Tests;
using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

[assembly: AssemblyFixture(typeof(ChatApplication))]

namespace Coordination.Api.Tests;

/// <summary>An application whose entry <c>rich</c> shows everything, and <c>plain</c> nothing.</summary>
public class ChatApplication : ApiApplication
{
    public static AgentContract<Line, Shop.Reply> Assistant { get; } = new("assistant");

    protected override void Configure(WebApplicationBuilder builder)
    {
        AddTokens(builder);
        Shop.AddAgents(builder.Services.AddErasureClient().AddAgent<AssistantAgent>(Assistant, agent => agent.WaitInPlace = TimeSpan.Zero));
        builder.Services.AddAgent<A_generated_client.Orders>(A_generated_client.Orders.Contract);
        builder.AddCoordinationApi(api =>
        {
            api.Serve(A_generated_client.Orders.Contract);
            api.TenantsOf = TenantsOf;
            api.Serve(Assistant, agent => Open(agent, "plain").Chat = ("/prompt", "/text"));
            api.Serve(Assistant, ShowAll);
            api.Serve(Assistant, agent => Open(agent, "once"));
            api.Serve(Assistant, agent => (Open(agent, "endless").Chat, agent.Deadline) = (("/prompt", "/text"), RejectedDeadline));
            api.Serve(Assistant, agent => (Open(agent, "hasty").Chat, agent.Deadline) = (("/prompt", "/text"), TimeSpan.FromSeconds(1)));
            api.Serve(Shop.Clerk, agent => Open(agent, "clerk").Messages.Add("note"));
            ServeMore(api);
        });
    }

    protected virtual void ServeMore(CoordinationApiOptions api) { }

    private static ServedAgentOptions Open(ServedAgentOptions agent, string name)
    {
        agent.Name = name;
        agent.CallerAnswers.Add("confirm");
        agent.CallerApprovals.Add("cancel");
        agent.Claims.Add("role");
        return agent;
    }

    private static void ShowAll(ServedAgentOptions agent)
    {
        Open(agent, "rich").Chat = ("/prompt", "/text");
        var page = agent.ChatPage;
        (page.Files, page.Reasoning, page.ChildText, page.StaffWait) = ("/files", true, true, true);
        page.Tools.Add("find");
        page.Tools.Add("cancel");
        page.Data.Add("cart");
    }

    public sealed record Attachment(string MediaType, string Url, string? Filename = null);

    public sealed record Line(string Prompt, Attachment[]? Files = null, int Cents = 0);

    /// <summary>Replies with the words of its prompt. Some words are instructions.</summary>
    private sealed class AssistantAgent : IAgent<Line, Shop.Reply>
    {
        public async Task<Shop.Reply> ExecuteAsync(Line input, AgentContext context, CancellationToken cancellationToken)
        {
            if (context.IsInConversation)
            {
                context.Conversation.IncludeInterrupted<Line>(line => line.Prompt);
                context.Conversation.History.Add(new(ChatRole.User, input.Prompt));
                context.Conversation.State<int>().Set(context.Conversation.State<int>().Value + 1);
            }

            var text = "";
            foreach (var word in input.Prompt.Split(' '))
            {
                var said = (text == "" ? "" : " ") + await SayAsync(word, input, context, cancellationToken);
                context.Publish(said);
                text += said;
            }

            return new(text);
        }

        private static async Task<string> SayAsync(string word, Line input, AgentContext context, CancellationToken token)
        {
            switch (word)
            {
                case "who":
                    return $"{context.Caller?.Subject}/{string.Join('+', context.Caller?.Claims?.SelectMany(claim => claim.Value) ?? [])}{context.RequestBody}";
                case "history":
                    var earlier = context.Conversation.History.Where(message => message.Role == ChatRole.User).SkipLast(1);
                    return $"{context.Conversation.State<int>().Value}[{string.Join(',', earlier.Select(message => message.Text))}]";
                case "files":
                    return string.Join(',', input.Files!.Select(file => file.Filename));
                case "cents":
                    return $"{input.Cents}";
                case "id":
                    return $"{context.NewId()}";
                case "fail":
                    throw new PermanentFailure("The ledger is closed.");
                case "slow":
                    await context.SleepAsync(TimeSpan.FromMilliseconds(300), token);
                    break;
                case "draft":
                    context.Publish(" (draft)");
                    break;
                case "pay":
                    await context.Effect("pay", EffectClass.Keyed, null, (_, _) => Task.CompletedTask);
                    break;
                case "cart":
                    context.Show("cart", new { items = 2 });
                    context.Show("secret", "margin");
                    break;
                case ['>', .. var delegated]:
                    await context.CallAsync(word, Assistant, new Line(delegated), token);
                    return "done";
                case ['!', .. var tool]:
                    return await CallToolAsync(tool, context, token);
                case ['?', .. var id] when id.EndsWith("name", StringComparison.Ordinal):
                    return await context.AskPersonAsync(id, new PersonQuestion<string>("Your name?"), token);
                case ['?', .. var id]:
                    return await context.AskPersonAsync(id, new PersonQuestion<bool>("May I?"), token) ? "yes" : "no";
            }

            return word;
        }

        private static async Task<string> CallToolAsync(string name, AgentContext context, CancellationToken token)
        {
            var guard = name.EndsWith('?') ? new RequiredFact("order") { Equal = { ["order"] = "/id" } } : null;
            name = name.TrimEnd('?');
            var function = AIFunctionFactory.Create((int order) => new { order, item = "kettle" }, name);
            var approval = name is "cancel" or "refund" ? new ToolApproval(() => true) : null;
            var tool = approval is null
                ? context.Tool(function, new EffectTool(name, EffectClass.Pure))
                : context.Tool(function, new EffectTool(name, EffectClass.Keyed) { Requires = guard }, approval);
            using var model = new ToolCaller();
            return (await context.ToolLoop(model).GetResponseAsync(name, new() { Tools = [tool] }, token)).Text;
        }
    }

    /// <summary>A model that thinks, calls the tool that its prompt names, and then answers.</summary>
    private sealed class ToolCaller : IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            var last = messages.Last();
            List<AIContent> contents =
                last.Role == ChatRole.Tool
                    ? [new TextContent("called")]
                    :
                    [
                        new TextReasoningContent("I need the order."),
                        new FunctionCallContent("call-1", last.Text, new Dictionary<string, object?> { ["order"] = 7 }),
                    ];
            return Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, contents)));
        }

        public async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            [EnumeratorCancellation] CancellationToken cancellationToken = default
        )
        {
            foreach (var update in (await GetResponseAsync(messages, options, cancellationToken)).ToChatResponseUpdates())
                yield return update;
        }

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}
