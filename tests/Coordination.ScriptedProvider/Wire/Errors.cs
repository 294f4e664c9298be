using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Testing.Providers.Wire;

/// <summary>The providers' error bodies.</summary>
internal static class Errors
{
    public static JsonNode Body(WireFormat format, Refusal error) =>
        JsonSerializer.SerializeToNode<object>(
            format == WireFormat.Anthropic
                ? new
                {
                    type = "error",
                    error = new { type = error.Type, message = error.Message },
                    request_id = "req_" + Tokens.Hash(error.Message),
                }
                : new
                {
                    error = new
                    {
                        message = error.Message,
                        type = error.Type,
                        param = error.Param,
                        code = error.Code,
                    },
                }
        )!;

    public static Refusal Of(ProviderError error, ModelRequest request) =>
        request.Format == WireFormat.Anthropic ? Anthropic(error, request.Model) : OpenAI(error, request);

    private static Refusal OpenAI(ProviderError error, ModelRequest request) =>
        error switch
        {
            ProviderError.QuotaExhausted => Scripted(
                429,
                "insufficient_quota",
                "You exceeded your current quota, please check your plan and billing details.",
                "insufficient_quota"
            ),
            ProviderError.RateLimited => Scripted(
                429,
                "requests",
                $"Rate limit reached for {request.Model} in organization org-scripted on requests per min (RPM): Limit 500, Used 500, Requested 1.",
                "rate_limit_exceeded"
            ),
            ProviderError.ContextTooLong when request.Format == WireFormat.OpenAIChat => Scripted(
                400,
                "invalid_request_error",
                "This model's maximum context length is 128000 tokens. However, your messages resulted in 130000 tokens. Please reduce the length of the messages.",
                "context_length_exceeded",
                "messages"
            ),
            ProviderError.ContextTooLong => Scripted(
                400,
                "invalid_request_error",
                "Your input exceeds the context window of this model. Please adjust your input and try again.",
                "context_length_exceeded",
                "input"
            ),
            ProviderError.ModelNotFound => Scripted(
                404,
                "invalid_request_error",
                $"The model `{request.Model}` does not exist or you do not have access to it.",
                "model_not_found"
            ),
            ProviderError.ServerError => Scripted(
                500,
                "server_error",
                "The server had an error while processing your request. Sorry about that!"
            ),
            ProviderError.Overloaded => Scripted(503, "server_error", "The engine is currently overloaded, please try again later."),
            _ => throw new ArgumentOutOfRangeException(nameof(error)),
        };

    private static Refusal Anthropic(ProviderError error, string model) =>
        error switch
        {
            ProviderError.QuotaExhausted => Scripted(
                400,
                "invalid_request_error",
                "Your credit balance is too low to access the Anthropic API. Please go to Plans & Billing to upgrade or purchase credits."
            ),
            ProviderError.RateLimited => Scripted(
                429,
                "rate_limit_error",
                "This request would exceed the rate limit for your organization of 50 requests per minute."
            ),
            ProviderError.ContextTooLong => Scripted(400, "invalid_request_error", "prompt is too long: 210000 tokens > 200000 maximum"),
            ProviderError.ModelNotFound => Scripted(404, "not_found_error", $"model: {model}"),
            ProviderError.ServerError => Scripted(500, "api_error", "Internal server error"),
            ProviderError.Overloaded => Scripted(529, "overloaded_error", "Overloaded"),
            _ => throw new ArgumentOutOfRangeException(nameof(error)),
        };

    private static Refusal Scripted(int status, string type, string message, string? code = null, string? param = null) =>
        new("script", message)
        {
            Status = status,
            Type = type,
            Code = code,
            Param = param,
        };
}
