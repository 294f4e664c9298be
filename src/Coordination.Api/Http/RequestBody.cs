using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Api;

/// <summary>Buffers a request's body up to the limit, and refuses JSON that different readers would read differently. The methods throw <see cref="ToolRefusal"/>.</summary>
internal static class RequestBody
{
    /// <summary>There is no route for uploads, and an agent's read can fetch megabytes.</summary>
    public const string SendReference = "Store large content elsewhere, and send its id, which the agent can fetch in a read.";

    private const int MaxBytes = 1024 * 1024;
    private const int FirstBytes = 16 * 1024;
    private static readonly TimeSpan LongestUpload = TimeSpan.FromMinutes(2);

    /// <summary>Also requires the content type of JSON, which a form of another site cannot send.</summary>
    /// <param name="request">The request.</param>
    /// <param name="remedy">What the caller of this route does about a body that is too large.</param>
    public static async Task<JsonElement> ReadAsync(HttpRequest request, string remedy = SendReference) =>
        request.HasJsonContentType()
            ? JsonElement.Parse(await ReadBytesAsync(request, remedy))
            : throw new ToolRefusal(RefusalCode.NotJson, "Send the body with the header Content-Type: application/json.");

    /// <summary>Returns the JSON without a byte-order mark. A second call returns the same.</summary>
    public static async Task<byte[]> ReadBytesAsync(HttpRequest request, string remedy = SendReference)
    {
        if (request.HttpContext.Features.Get<Received>() is { } received)
            return received.Json;
        var body = await ReceiveAsync(request.HttpContext, remedy);
        var json = body.Span.StartsWith("\uFEFF"u8) ? body[3..].ToArray() : body.ToArray();
        if (!IsStrictJson(json))
            throw new ToolRefusal(
                RefusalCode.InvalidRequest,
                json is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..]
                    ? "The request is in UTF-16. Send it in UTF-8."
                    : "The request must be JSON in UTF-8, at most 32 levels deep, without repeated members or unpaired surrogates."
            );
        request.HttpContext.Features.Set(new Received(json));
        return json;
    }

    /// <summary>Reserves each buffer before it is filled, so that stalled uploads are refused instead of exhausting the memory.</summary>
    private static async Task<ReadOnlyMemory<byte>> ReceiveAsync(HttpContext http, string remedy)
    {
        var (limit, request) = (http.RequestServices.GetRequiredService<UploadLimit>(), http.Request);
        using var late = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        late.CancelAfter(LongestUpload);
        var (buffer, length, slots) = (Array.Empty<byte>(), 0, new List<IDisposable>());
        try
        {
            while (!(request.ContentLength > MaxBytes) && length <= MaxBytes)
            {
                if (length == buffer.Length)
                {
                    // One more byte than expected shows the end, or the excess.
                    var size = (int)Math.Min(MaxBytes + 1, length == 0 ? (request.ContentLength ?? FirstBytes) + 1 : 2L * length);
                    slots.Add(
                        limit.TryTake(Caller.Of(http), size - length)
                            ?? throw new ToolRefusal(RefusalCode.Busy, "Too many large requests are being received. Try again later.")
                    );
                    Array.Resize(ref buffer, size);
                }
                var read = await request.Body.ReadAsync(buffer.AsMemory(length), late.Token);
                if (read == 0)
                    return buffer.AsMemory(0, length);
                length += read;
            }
            throw new ToolRefusal(RefusalCode.TooLarge, $"The request is larger than the limit of 1 MB. {remedy}");
        }
        catch (OperationCanceledException) when (!http.RequestAborted.IsCancellationRequested)
        {
            throw new ToolRefusal(RefusalCode.InvalidRequest, "The request's body has not arrived within two minutes.");
        }
        finally
        {
            slots.ForEach(slot => slot.Dispose());
        }
    }

    private sealed record Received(byte[] Json);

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
