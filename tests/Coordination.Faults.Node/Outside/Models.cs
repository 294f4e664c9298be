using System.ClientModel;
using System.ClientModel.Primitives;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using OpenAI;

namespace Coordination.Faults.Node.Outside;

/// <summary>Calls the suite's provider through the OpenAI SDK. All prompts have one size, so the checker can compute their estimates.</summary>
internal sealed class Models : IDisposable
{
    private const int PromptBytes = 1_200;
    private const int MaxOutputTokens = 50;

    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly OpenAIClient sdk;

    public Models(Uri provider)
    {
        http.DefaultRequestHeaders.Add("X-Process", $"{Environment.ProcessId}");
        sdk = new OpenAIClient(
            new ApiKeyCredential("scripted-key"),
            new OpenAIClientOptions
            {
                Endpoint = new Uri(provider, "v1"),
                Transport = new HttpClientPipelineTransport(http),
                RetryPolicy = new ClientRetryPolicy(maxRetries: 0),
            }
        );
    }

    public IChatClient Named(string model) => sdk.GetChatClient(model).AsIChatClient();

    /// <summary>The provider takes the agent type and the run from the first words of the prompt.</summary>
    public static Task<ChatResponse> AskAsync(AgentContext context, IChatClient model, int number)
    {
        var prompt = $"{context.AgentType} {context.RunId} {number} ".PadRight(PromptBytes, '.');
        return context.Ask(model, [new ChatMessage(ChatRole.User, prompt)], new ChatOptions { MaxOutputTokens = MaxOutputTokens });
    }

    public async Task AskAsync(AgentContext context, string model, int number)
    {
        using var client = Named(model);
        await AskAsync(context, client, number);
    }

    public void Dispose() => http.Dispose();
}
