using System.ClientModel;
using System.ClientModel.Primitives;
using Anthropic;
using Microsoft.Extensions.AI;
using OpenAI;
using OpenAI.Responses;

namespace Coordination.Testing.Providers;

/// <summary>Configures the providers' own SDKs.</summary>
public static class SdkClients
{
    private const string ApiKey = "scripted-key";

    public static IChatClient Create(WireFormat format, string model, Uri endpoint, HttpClient http, ClientSettings settings)
    {
        if (format == WireFormat.Anthropic)
        {
            return new AnthropicClient
            {
                ApiKey = ApiKey,
                AuthToken = null,
                BaseUrl = endpoint.GetLeftPart(UriPartial.Authority),
                HttpClient = http,
                MaxRetries = settings.Retries,
                Timeout = settings.Timeout,
            }.AsIChatClient(model);
        }

        var openAI = new OpenAIClient(
            new ApiKeyCredential(ApiKey),
            new OpenAIClientOptions
            {
                Endpoint = new Uri(endpoint, "v1"),
                Transport = new HttpClientPipelineTransport(http),
                RetryPolicy = new ClientRetryPolicy(settings.Retries),
                NetworkTimeout = settings.Timeout,
            }
        );
        if (format == WireFormat.OpenAIChat)
            return openAI.GetChatClient(model).AsIChatClient();

        var responses = openAI.GetResponsesClient().AsIChatClient(model);
        return settings.Stateless
            ? new ConfigureOptionsChatClient(responses, options => options.RawRepresentationFactory ??= _ => WithoutStorage())
            : responses;
    }

    private static CreateResponseOptions WithoutStorage() =>
        new() { StoredOutputEnabled = false, IncludedProperties = { IncludedResponseProperty.ReasoningEncryptedContent } };
}
