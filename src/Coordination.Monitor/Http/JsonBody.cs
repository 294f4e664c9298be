using System.Net;
using System.Text.Json;

namespace Coordination.Monitor;

/// <summary>What people ask to be done, read strictly.</summary>
internal static class JsonBody
{
    private const int MaxBytes = 1024 * 1024;

    /// <exception cref="Refusal">It is no JSON, too large, or not of this kind.</exception>
    public static async Task<T> ReadAsync<T>(HttpRequest request, CancellationToken cancellationToken)
    {
        if (request.ContentType is null || !request.ContentType.StartsWith("application/json", StringComparison.OrdinalIgnoreCase))
            throw Refusal.Of(HttpStatusCode.UnsupportedMediaType, "NOT_JSON", "The request is not application/json");
        if (request.ContentLength > MaxBytes)
            throw TooLarge();
        using var body = new MemoryStream();
        var buffer = new byte[16 * 1024];
        for (int read; (read = await request.Body.ReadAsync(buffer, cancellationToken)) > 0; )
        {
            body.Write(buffer, 0, read);
            if (body.Length > MaxBytes)
                throw TooLarge();
        }
        try
        {
            return JsonSerializer.Deserialize<T>(body.GetBuffer().AsSpan(0, (int)body.Length), MonitorJson.Requests)
                ?? throw new JsonException("The body is null.");
        }
        catch (InvalidOperationException)
        {
            throw Refusal.BadRequest(
                "The request cannot be read",
                new BodyProblem("BAD_JSON", "$", "A string is not valid Unicode: it has an unpaired surrogate.")
            );
        }
        catch (JsonException broken)
        {
            throw Refusal.BadRequest("The request cannot be read", new BodyProblem("BAD_JSON", broken.Path ?? "$", Words(broken)));
        }
    }

    // Names of classes say nothing to whoever sent it.
    private static string Words(JsonException broken) =>
        broken.Message.Contains("could not be mapped", StringComparison.Ordinal)
            ? $"There is no member {broken.Path?.Split('.')[^1]} here."
            : broken
                .Message.Split(" Path:", 2)[0]
                .Replace(typeof(JsonBody).Namespace + ".", "", StringComparison.Ordinal)
                .Replace(typeof(MonitorJson).Namespace + ".", "", StringComparison.Ordinal);

    private static Refusal TooLarge() =>
        Refusal.Of(
            HttpStatusCode.RequestEntityTooLarge,
            "TOO_LARGE",
            "The request is larger than 1 MB",
            "Select fewer items at a time. For a large correction of a rerun, use `coordination runs again`, which takes 8 MB."
        );
}
