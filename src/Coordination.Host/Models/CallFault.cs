using System.ClientModel;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using Anthropic.Exceptions;

namespace Coordination.Host.Models;

/// <summary>Why a call has failed, without any secret. Pure.</summary>
/// <param name="Detail">What has happened.</param>
/// <param name="Remedy">Null if the cause may be the feature that was tried. Otherwise further calls would fail too.</param>
internal sealed record CallFault(string Detail, string? Remedy)
{
    public static CallFault TimedOut(TimeSpan limit) =>
        new(
            $"No complete answer within {limit.TotalSeconds} s.",
            "Check the endpoint and the server's log, or raise --timeout for a slow model."
        );

    public static CallFault Of(Exception error, ModelServer server)
    {
        var path =
            server.Api == ModelServer.AnthropicApi
                ? "For --api anthropic, the endpoint has no /v1 at its end."
                : "For --api openai, the endpoint usually ends with /v1.";
        var status = error switch
        {
            ClientResultException refused => refused.Status,
            AnthropicApiException refused => (int)refused.StatusCode,
            _ => 0,
        };
        if (status < 300)
        {
            var cause = server.Secrets.Hide(error.GetBaseException().Message);
            return IsUnreachable(error)
                    ? new($"No connection to {server.Address}: {Sentence(cause)}", "Check the endpoint, and that the server is running.")
                : error.GetBaseException() is IOException or SocketException
                    ? new($"The connection broke: {Sentence(cause)}", "Check that the server is still running, and read its log.")
                : new($"The answer could not be read: {Sentence(cause)}", Remedy: null);
        }

        // A server that refuses a key often quotes it.
        if (status is 401 or 403)
        {
            return server.KeyVariable is { } variable
                ? new(
                    $"HTTP {status}: the server refused the key in {variable}.",
                    $"Set {ModelServer.OwnKeyVariable} to a key that may use this model."
                )
                : new($"HTTP {status}: the server demands a key.", $"Set {ModelServer.OwnKeyVariable}.");
        }

        var said = server.Secrets.Hide(SaidIn(error));
        return new(
            said.Length == 0 ? $"HTTP {status}." : $"HTTP {status}: {Sentence(said)}",
            status switch
            {
                < 400 => "Give the final address as the endpoint, because the check follows no redirect.",
                404 or 405 => $"Check the model's name and the endpoint's path. {path}",
                402 or 429 => "Check the account's credit and rate limits, and try again.",
                502 or 503 or 504 or 529 => "Try again when the server is ready.",
                _ => null,
            }
        );
    }

    public static string Sentence(string text) => text.EndsWith('.') ? text : $"{text}.";

    private static bool IsUnreachable(Exception? error) =>
        error
            is HttpRequestException
            {
                HttpRequestError: HttpRequestError.NameResolutionError
                    or HttpRequestError.ConnectionError
                    or HttpRequestError.SecureConnectionError
                    or HttpRequestError.ProxyTunnelError
            }
        || (error is not null && IsUnreachable(error.InnerException));

    /// <summary>Returns the message of a JSON error, or else the whole body.</summary>
    private static string SaidIn(Exception error)
    {
        var body =
            (error as AnthropicApiException)?.ResponseBody ?? (error as ClientResultException)?.GetRawResponse()?.Content.ToString() ?? "";
        try
        {
            return JsonNode.Parse(body) is JsonObject root && root["error"] is JsonObject inner
                ? inner["message"]?.ToString() ?? body
                : body;
        }
        catch (Exception unreadable) when (unreadable is JsonException or ArgumentException or InvalidOperationException)
        {
            return body;
        }
    }
}
