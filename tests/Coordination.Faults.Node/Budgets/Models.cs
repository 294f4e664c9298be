using System.ClientModel;
using System.ClientModel.Primitives;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using OpenAI;

namespace Coordination.Faults.Node.Budgets;

/// <summary>Calls the suite's provider through the OpenAI SDK. All prompts have one size, so the checker can compute their estimates.</summary>
internal sealed class Models : IDisposable
{
    private const int PromptBytes = 1_200;
    private const int MaxOutputTokens = 50;

    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly OpenAIClient sdk;

    public Models(Uri provider) =>
        sdk = new OpenAIClient(
            new ApiKeyCredential("scripted-key"),
            new OpenAIClientOptions
            {
                Endpoint = new Uri(provider, "v1"),
                Transport = new HttpClientPipelineTransport(http),
                RetryPolicy = new ClientRetryPolicy(maxRetries: 0),
            }
        );

    /// <summary>The provider bills the call to the first word of the prompt.</summary>
    public async Task AskAsync(AgentContext context, string model, int number)
    {
        using var client = sdk.GetChatClient(model).AsIChatClient();
        var prompt = $"{context.AgentType} {context.RunId} {number} ".PadRight(PromptBytes, '.');
        await context.Ask(client, [new ChatMessage(ChatRole.User, prompt)], new ChatOptions { MaxOutputTokens = MaxOutputTokens });
    }

    public void Dispose() => http.Dispose();
}
