using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace Coordination.Api;

/// <summary>A refusal as problem details (RFC 9457).</summary>
internal sealed record ApiProblem(
    string Title,
    int Status,
    [property: Description("Stable. Later versions may add codes.")] string Code,
    [property: Description("For people. Its wording may change.")] string Detail,
    [property: Description("With the code UNDECIDED: repeat the request with this key.")] string? IdempotencyKey
)
{
    public const string ContentType = "application/problem+json";

    /// <summary>Also sets <c>Retry-After</c>.</summary>
    public static IResult ResultOf(HttpContext http, ToolRefusal refusal)
    {
        if (refusal.RetryAfter is { } after)
            http.Response.Headers.RetryAfter = $"{(long)Math.Ceiling(after.TotalSeconds)}";
        var (status, code) = (refusal.Status, ToolRefusal.NameOf(refusal.Code));
        var problem = new ApiProblem(
            ReasonPhrases.GetReasonPhrase(status),
            status,
            code,
            Text.Bounded(refusal.Message, 4_000),
            refusal.Key
        );
        return Results.Json(problem, ApiJson.Options, ContentType, status);
    }
}

/// <summary>The wire format, independent of the application's JSON settings. It escapes markup and everything but printable ASCII.</summary>
internal static class ApiJson
{
    public static readonly JsonSerializerOptions Options = new(JsonSerializerOptions.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        MaxDepth = 256,
    };
}
