using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway.Tests.Parity;

/// <summary>Asks a model whose check the test controls. <c>checked_model.py</c> and <c>checked-model.ts</c> are the same program.</summary>
internal sealed class CheckedModel(ScriptedProvider provider, int port, AgentContext context)
{
    private static readonly ChatMessage[] Prompt = [new(ChatRole.User, "Why?")];

    /// <param name="call">The backend, and the way to ask: <c>whole</c>, <c>streamed</c>, <c>typed</c> or <c>caught</c>.</param>
    public async Task<string> AskAsync(string call)
    {
        var (backend, way) = (call.Split(' ')[0], call.Split(' ')[1]);
        var hasCheck = Outside.Call(port, "deployed", "check", "") != "removed";
        var chain = Client("first").AtBackend(backend).Or(Client("second").AtBackend("spare"));
        var model = hasCheck ? chain.WithCheck(answer => Check(answer.Text)) : chain;
        try
        {
            return way switch
            {
                "typed" => (await context.Ask<Receipt>(chain, Prompt, hasCheck ? answer => Check(answer.Text) : null)).Text,
                "streamed" => (await context.Model(model).GetStreamingResponseAsync(Prompt).ToChatResponseAsync()).Text,
                _ => (await context.Ask(model, Prompt)).Text,
            };
        }
        catch (Exception) when (way == "caught")
        {
            return "caught";
        }
    }

    private IChatClient Client(string model) => provider.Client(Testing.Providers.WireFormat.OpenAIChat, model);

    private string? Check(string text) =>
        Outside.Call(port, "check", text, "")! switch
        {
            "throw" => throw new InvalidOperationException("The check is broken."),
            "busy" => throw new TransientFailure("The check is busy."),
            "context" => context.NewId() == Guid.Empty ? "It is unlucky." : null,
            var verdict => verdict.StartsWith("receipt", StringComparison.Ordinal) ? null : verdict,
        };
}
