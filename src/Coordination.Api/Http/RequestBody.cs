using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Coordination.Api;

/// <summary>Buffers a request's body up to the limit, and refuses JSON that different readers would read differently. The methods throw <see cref="ToolRefusal"/>.</summary>
internal static class RequestBody
{
    private const int MaxBytes = 1024 * 1024;

    /// <summary>Also requires the content type of JSON, which a form of another site cannot send.</summary>
    public static async Task<JsonElement> ReadAsync(HttpRequest request) =>
        request.HasJsonContentType()
            ? JsonElement.Parse(await ReadBytesAsync(request))
            : throw new ToolRefusal(RefusalCode.NotJson, "Send the body with the header Content-Type: application/json.");

    public static async Task<byte[]> ReadBytesAsync(HttpRequest request)
    {
        var (body, block) = (new MemoryStream(), new byte[16 * 1024]);
        while (
            !(request.ContentLength > MaxBytes)
            && body.Length <= MaxBytes
            && await request.Body.ReadAsync(block, request.HttpContext.RequestAborted) is > 0 and var read
        )
            await body.WriteAsync(block.AsMemory(0, read), request.HttpContext.RequestAborted);
        if (request.ContentLength > MaxBytes || body.Length > MaxBytes)
            throw new ToolRefusal(RefusalCode.TooLarge, "The request is larger than the limit of 1 MB.");
        var json = body.ToArray();
        return IsStrictJson(json)
            ? json
            : throw new ToolRefusal(
                RefusalCode.InvalidRequest,
                "The request must be JSON in UTF-8, at most 32 levels deep, without repeated members or unpaired surrogates."
            );
    }

    private static bool IsStrictJson(byte[] json)
    {
        if (UntrustedJson.Parse(json) is null)
            return false;
        try
        {
            JsonDocument.Parse(json, new JsonDocumentOptions { AllowDuplicateProperties = false, MaxDepth = 32 }).Dispose();
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
