using System.Diagnostics;
using System.Net;
using System.Reflection;

namespace Coordination.Workers;

/// <summary>
/// Observes the responses of every <see cref="HttpClient"/> in the process through .NET diagnostics, because SDK exceptions do not expose
/// <c>Retry-After</c>. It also puts each request of an effect to the call's <see cref="EffectRequests"/>.
/// </summary>
internal sealed class ResponseWatch : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    private const string Source = "HttpHandlerDiagnosticListener";
    private const string Sending = "System.Net.Http.Request";
    private const string Answered = "System.Net.Http.Response";
    private const string Failed = "System.Net.Http.Exception";
    private static readonly Lazy<IDisposable> Watch = new(() => DiagnosticListener.AllListeners.Subscribe(new ResponseWatch()));

    /// <summary>The guard's callback for the request of this async flow. The event of a request without a response does not name it.</summary>
    private static readonly AsyncLocal<Action<HttpResponseMessage?, bool>?> Ending = new();
    private PropertyInfo? response;

    private ResponseWatch() { }

    /// <summary>Watches from now on, as long as the process lives.</summary>
    public static void Begin() => _ = Watch.Value;

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == Source)
        {
            value.Subscribe(
                this,
                (name, _, _) =>
                    name == Answered || (name is Sending or Failed && (EffectScope.Current is not null || UnrecordedRequests.AreWatched))
            );
        }
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value.Key == Sending && Member(value.Value, "Request") is HttpRequestMessage sent)
        {
            UnrecordedRequests.Sending(sent);
            // An exception of the guard reaches the sender, and the request is not sent.
            Ending.Value = EffectScope.Current?.Guard?.AdmitToNetwork(sent);
            EffectScope.Current?.Sent(sent.Method);
            EffectScope.Current?.Observed.Sending(sent.Method);
        }
        else if (
            value.Key == Failed
            && (Member(value.Value, "Request"), Member(value.Value, "Exception")) is (HttpRequestMessage failed, Exception error)
        )
        {
            EffectScope.Current?.Observed.Failed(failed.Method, error);
            Ending.Value?.Invoke(null, SentRequests.WasNotSent(error));
            Ending.Value = null;
        }

        if (value.Key != Answered)
        {
            return;
        }

        response ??= value.Value?.GetType().GetProperty("Response");
        var answer = response?.GetValue(value.Value) as HttpResponseMessage;
        Ending.Value?.Invoke(answer, false);
        EffectScope.Current?.Received(answer);
        if (answer?.RequestMessage is { } request)
        {
            EffectScope.Current?.Observed.Answered(request.Method, answer.StatusCode);
        }

        switch (answer)
        {
            case { IsSuccessStatusCode: true }:
                RetryAfterHints.Forget();
                EffectScope.Current?.WasAnswered = true;
                break;
            case { } refused:
                RetryAfterHints.Observe(refused.Headers);
                if (refused.StatusCode == HttpStatusCode.TooManyRequests)
                {
                    EffectScope.Current?.OnRateLimit?.Invoke(RetryAfterHints.Of(refused.Headers));
                }

                break;
        }
    }

    public void OnCompleted() { }

    public void OnError(Exception error) { }

    private static object? Member(object? payload, string name) => payload?.GetType().GetProperty(name)?.GetValue(payload);
}
