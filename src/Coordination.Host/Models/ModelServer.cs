using System.ClientModel;
using System.ClientModel.Primitives;
using Anthropic;
using Coordination.Host.CommandLine;
using Microsoft.Extensions.AI;
using OpenAI;

namespace Coordination.Host.Models;

/// <summary>The server to check, and the key for it.</summary>
internal sealed class ModelServer
{
    public const string EndpointVariable = "COORDINATION_MODEL_ENDPOINT";
    public const string ModelVariable = "COORDINATION_MODEL";
    public const string OwnKeyVariable = "COORDINATION_MODEL_KEY";
    public const string OpenAIApi = "openai";
    public const string AnthropicApi = "anthropic";

    /// <summary>OpenAI's SDK demands a key, and Anthropic's would look for other credentials.</summary>
    private const string NoKey = "none";

    private readonly Uri endpoint;
    private readonly string? key;

    private ModelServer(string api, Uri endpoint, string model, string? keyVariable, string? key)
    {
        (Api, this.endpoint, Model, KeyVariable, this.key) = (api, endpoint, model, keyVariable, key);
        Secrets = new Secrets(key, endpoint);
    }

    public string Api { get; }

    public string Model { get; }

    /// <summary>The variable that holds the key; null if there is no key.</summary>
    public string? KeyVariable { get; }

    public Secrets Secrets { get; }

    /// <summary>The endpoint without its path, in which some gateways take a token.</summary>
    public string Address => endpoint.GetLeftPart(UriPartial.Authority);

    /// <summary>Completes the options from the environment. No message repeats the endpoint or the key.</summary>
    /// <exception cref="CommandFailure">Something is missing or malformed.</exception>
    public static ModelServer Read(string api, string? endpoint, string? model, IReadOnlyDictionary<string, string?> environment)
    {
        (endpoint, model) = (Given(endpoint) ?? Variable(EndpointVariable), Given(model) ?? Variable(ModelVariable));
        var keyVariable = Array.Find(
            [OwnKeyVariable, api == AnthropicApi ? "ANTHROPIC_API_KEY" : "OPENAI_API_KEY"],
            name => Variable(name) is not null
        );
        var secret = keyVariable is null ? null : Variable(keyVariable);
        var example = api == AnthropicApi ? "http://localhost:8080" : "http://localhost:8080/v1";

        List<string> problems = [];
        Uri? address = null;
        if (endpoint is null)
            problems.Add($"The endpoint is missing: give --endpoint or set {EndpointVariable}. Example: {example}");
        else if (!Uri.TryCreate(endpoint, UriKind.Absolute, out address) || address.Scheme is not ("http" or "https"))
            problems.Add($"The endpoint is not an http or https address. Example: {example}");
        else if (address is not { UserInfo: "", Query: "", Fragment: "" })
            problems.Add($"The endpoint must have no user, password, query or fragment. Put the key into {OwnKeyVariable}.");
        if (model is null)
            problems.Add($"The model is missing: give --model or set {ModelVariable}.");
        if (secret.AsSpan().ContainsAnyExceptInRange('!', '~'))
            problems.Add($"The key in {keyVariable} contains a space, a line break or a character that is not ASCII. Set it again.");
        return problems.Count == 0
            ? new ModelServer(api, address!, model!, keyVariable, secret)
            : throw new CommandFailure(ExitCode.Usage, string.Join('\n', problems), [.. problems]);

        string? Variable(string name) => Given(environment.GetValueOrDefault(name));

        static string? Given(string? text) => string.IsNullOrWhiteSpace(text) ? null : text.Trim();
    }

    /// <summary>A redirect would take the key to an address that the user has not seen. A proxy cannot reach this machine's own addresses.</summary>
    public HttpClient Connect() =>
        new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = !endpoint.IsLoopback }) { Timeout = Timeout.InfiniteTimeSpan };

    /// <summary>Returns the vendor's own SDK, without its retries and with a timeout that never comes first.</summary>
    public IChatClient Client(HttpClient http)
    {
        var maxWait = TimeSpan.FromDays(1);
        if (Api == AnthropicApi)
        {
            return new AnthropicClient
            {
                ApiKey = key ?? NoKey,
                AuthToken = null,
                BaseUrl = endpoint.AbsoluteUri.TrimEnd('/'),
                HttpClient = http,
                MaxRetries = 0,
                Timeout = maxWait,
            }.AsIChatClient(Model);
        }

        var options = new OpenAIClientOptions
        {
            Endpoint = endpoint,
            Transport = new HttpClientPipelineTransport(http),
            RetryPolicy = new ClientRetryPolicy(0),
            NetworkTimeout = maxWait,
        };
        return new OpenAIClient(new ApiKeyCredential(key ?? NoKey), options).GetChatClient(Model).AsIChatClient();
    }
}
