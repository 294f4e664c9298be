using System.Diagnostics;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.Http;

namespace Coordination.TestHost;

/// <summary>Notes the model calls and HTTP writes of a replay. The journal answers every call of the context, so these have bypassed it.</summary>
internal sealed class CallWatch
{
    private static readonly AsyncLocal<CallWatch?> Current = new();
    private static readonly Lazy<IDisposable> Subscription = new(() => DiagnosticListener.AllListeners.Subscribe(new Requests()));

    private CallWatch() { }

    /// <summary>Describes the first call and its remedy; null if there was none.</summary>
    public string? First { get; private set; }

    /// <summary>Watches the calling flow.</summary>
    public static CallWatch Begin()
    {
        _ = Subscription.Value;
        return Current.Value = new CallWatch();
    }

    /// <summary>Watches the factory's clients too, because .NET diagnostics do not report a request that a fake handler takes.</summary>
    public static void AddTo(IServiceCollection services) =>
        services.PostConfigureAll<HttpClientFactoryOptions>(options =>
            options.HttpMessageHandlerBuilderActions.Add(builder => builder.AdditionalHandlers.Insert(0, new Handler()))
        );

    public static IChatClient Around(IChatClient client) => new Chat(client);

    private static void Sending(HttpRequestMessage request)
    {
        if (request.Method.Method is "POST" or "PUT" or "PATCH" or "DELETE")
        {
            var target = request.RequestUri is { IsAbsoluteUri: true } uri ? $"{uri.Authority}{uri.AbsolutePath}" : "";
            Current
                .Value
                ?.First ??= $"sends {request.Method} {target} again. Send it inside context.Effect, or context.Read if it changes nothing.";
        }
    }

    private static void Asking() => Current.Value?.First ??= "calls its IChatClient again. Call it through context.Model(client).";

    private sealed class Chat(IChatClient inner) : DelegatingChatClient(inner)
    {
        public override Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            Asking();
            return base.GetResponseAsync(messages, options, cancellationToken);
        }

        public override IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            Asking();
            return base.GetStreamingResponseAsync(messages, options, cancellationToken);
        }
    }

    private sealed class Handler : DelegatingHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Sending(request);
            return base.SendAsync(request, cancellationToken);
        }
    }

    private sealed class Requests : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
    {
        private const string Event = "System.Net.Http.Request";

        public void OnNext(DiagnosticListener value)
        {
            if (value.Name == "HttpHandlerDiagnosticListener")
            {
                value.Subscribe(this, (name, _, _) => name == Event && Current.Value is not null);
            }
        }

        public void OnNext(KeyValuePair<string, object?> value)
        {
            if (value.Key == Event && value.Value?.GetType().GetProperty("Request")?.GetValue(value.Value) is HttpRequestMessage request)
            {
                Sending(request);
            }
        }

        public void OnCompleted() { }

        public void OnError(Exception error) { }
    }
}
