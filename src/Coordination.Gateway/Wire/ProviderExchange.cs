using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Coordination.Contracts;

namespace Coordination.Gateway;

/// <summary>A provider's unsuccessful response. The message has its text.</summary>
internal sealed class ProviderException(string message, HttpStatusCode status) : HttpRequestException(message, null, status);

/// <summary>One HTTP request to a provider, and its response. It notes each failure for the program's client, which raises its own error from that.</summary>
internal sealed class ProviderExchange(ModelServer server, ClientOptions options, CancellationToken cancellationToken) : IDisposable
{
    /// <summary>With its escapes, the text must fit into one line of the protocol.</summary>
    private const int MaxCharacters = 32 << 20;

    /// <summary>With its escapes, the text must fit into a <see cref="RecordedError"/>.</summary>
    private const int MaxErrorCharacters = 5_000;
    private const int MaxErrorString = 700;
    private const int MaxErrorItems = 3;

    /// <summary>Shorter values of headers, such as a region, are no secrets, and redacting them would garble a message.</summary>
    private const int MinSecret = 8;

    private readonly string? key = server.Key();
    private readonly CancellationTokenSource silence = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
    private readonly Decoder decoder = Encoding.UTF8.GetDecoder();
    private readonly byte[] bytes = new byte[4_096];
    private readonly char[] buffer = new char[8_192];
    private Memory<char> unread;
    private HttpResponseMessage? response;

    /// <summary>Null after the end of the response, which owns it.</summary>
    private Stream? content;
    private bool followsReturn;
    private int received;
    private string remedy = ModelCall.ShorterAnswer;

    public string? RequestId { get; private set; }

    /// <summary>Why the response has ended early; null if it has not. Only the protocol can tell whether that matters.</summary>
    public Exception? Break { get; private set; }

    /// <exception cref="ProviderException">The provider has refused the request.</exception>
    public async Task SendAsync(HttpClient http, WireFormat format, byte[] body)
    {
        using var message = MessageFor(format, body);
        remedy = format == WireFormat.Embeddings ? ModelCall.FewerEmbeddings : remedy;
        try
        {
            response = await http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, Limit());
        }
        catch (Exception error) when (IsBreak(error))
        {
            NoteBreak(error);
            throw;
        }

        EffectScope.Current?.ForeignError = null;
        var ids = response.Headers.TryGetValues(format.IsAnthropic ? "request-id" : "x-request-id", out var values) ? values : [];
        RequestId = ids.FirstOrDefault(id => id.Length <= 200 && ClientOptions.IsHeaderValue(id));
        content = await response.Content.ReadAsStreamAsync(cancellationToken);
        if (!response.IsSuccessStatusCode)
        {
            // The engine logs the message, and gives the run only the status and the provider's code.
            var said = NoteError(await ReadToEndAsync());
            throw new ProviderException(
                $"The provider answered HTTP {(int)response.StatusCode}: {Text.Bounded(said, 2_000)}",
                response.StatusCode
            );
        }
    }

    public async Task<string> ReadToEndAsync()
    {
        var text = new StringBuilder();
        while (await FillAsync())
        {
            text.Append(unread);
        }

        return text.ToString();
    }

    /// <summary>Returns null at the end of the response.</summary>
    public async Task<ServerEvent?> ReadEventAsync()
    {
        var (text, data) = (new StringBuilder(), new StringBuilder());
        while (await ReadLineAsync() is { } line && (line.Length > 0 || text.Length == 0))
        {
            text.Append(line).Append('\n');
            if (line.StartsWith("data:", StringComparison.Ordinal))
            {
                data.Append(line.AsSpan("data:".Length)).Append('\n');
            }
        }

        var payload = data.ToString().Trim();
        var json = payload.StartsWith('{') ? UntrustedJson.Parse(Encoding.UTF8.GetBytes(payload)) : null;
        var isFragment = json is null && payload != "[DONE]" && content is null;
        return text.Length == 0 || isFragment ? null : new($"{text}\n", payload, json ?? default);
    }

    /// <summary>Notes an error's body or event, and returns it without secrets.</summary>
    public string NoteError(string text)
    {
        var body = Shortened(Redact(text));
        body = BadCharacters.Replace(body[..Math.Min(body.Length, MaxErrorCharacters)]);
        Note(
            new
            {
                status = (int)response!.StatusCode,
                body,
                requestId = RequestId,
            }
        );
        return body;
    }

    public static void NoteBreak(Exception? cause) => Note(new { fault = cause is OperationCanceledException ? "timeout" : "connection" });

    public void Dispose()
    {
        content?.Dispose();
        response?.Dispose();
        silence.Dispose();
    }

    /// <summary>Cuts the strings of a long error instead of its JSON, so that the client still finds its code.</summary>
    private static string Shortened(string body) =>
        body.Length > MaxErrorCharacters && UntrustedJson.Parse(Encoding.UTF8.GetBytes(body)) is { } json
            ? JsonSerializer.Serialize(WithShortStrings(json))
            : body;

    private static object WithShortStrings(JsonElement json) =>
        json.ValueKind switch
        {
            JsonValueKind.Object => json.AsMembers()
                .DistinctBy(member => member.Name)
                .ToDictionary(member => member.Name, member => WithShortStrings(member.Value)),
            JsonValueKind.Array => json.AsItems().Take(MaxErrorItems).Select(WithShortStrings).ToList(),
            _ => json.AsString() is { } text ? Text.Bounded(text, MaxErrorString) : json,
        };

    private static bool IsBreak(Exception error) => error is IOException or HttpRequestException or OperationCanceledException;

    private static void Note(object provider) =>
        EffectScope.Current?.ForeignError = JsonSerializer.SerializeToElement(new { provider, key = EffectScope.Current.Key });

    private CancellationToken Limit()
    {
        silence.CancelAfter(options.Timeout ?? Timeout.InfiniteTimeSpan);
        return silence.Token;
    }

    /// <summary>Unlike <see cref="StreamReader"/>, it bounds a line that never ends.</summary>
    private async ValueTask<string?> ReadLineAsync()
    {
        var line = new StringBuilder();
        while (!unread.IsEmpty || await FillAsync())
        {
            unread = followsReturn && unread.Span[0] == '\n' ? unread[1..] : unread;
            var end = unread.Span.IndexOfAny('\r', '\n');
            followsReturn = end >= 0 && unread.Span[end] == '\r';
            line.Append(end < 0 ? unread : unread[..end]);
            unread = end < 0 ? default : unread[(end + 1)..];
            if (end >= 0)
            {
                return line.ToString();
            }
        }

        return line.Length == 0 ? null : line.ToString();
    }

    private async ValueTask<bool> FillAsync()
    {
        unread = default;
        try
        {
            while (unread.IsEmpty && content is not null && await content.ReadAsync(bytes, Limit()) is > 0 and var count)
            {
                unread = buffer.AsMemory(0, decoder.GetChars(bytes, 0, count, buffer, 0));
                unread = received == 0 ? unread.TrimStart('\uFEFF') : unread;
            }
        }
        catch (Exception error) when (IsBreak(error))
        {
            Break = error;
        }

        content = unread.IsEmpty ? null : content;
        return (received += unread.Length) <= MaxCharacters
            ? !unread.IsEmpty
            : throw new CallFailedException(
                new(Certain: false, Retryable: false, ReasonCode.ContractInvalid, $"The answer exceeds {MaxCharacters >> 20} MB. {remedy}")
            );
    }

    /// <summary>A provider may repeat a credential, also without its scheme, or escaped for JSON or a URL.</summary>
    private string Redact(string text) =>
        server
            .Headers.Concat(server.Query)
            .Select(one => one.Value)
            .Concat(options.Values)
            .SelectMany(value => (string[])[value, value.Split(' ')[^1]])
            .Where(value => value.Length >= MinSecret)
            .Concat(key is null ? [] : [key])
            .SelectMany(secret =>
                (string[])
                    [
                        secret,
                        secret.Replace("/", "\\/", StringComparison.Ordinal),
                        JavaScriptEncoder.Default.Encode(secret),
                        JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(secret),
                        Uri.EscapeDataString(secret),
                    ]
            )
            .OrderByDescending(secret => secret.Length)
            .Aggregate(text, (said, secret) => said.Replace(secret, "[key]", StringComparison.Ordinal));

    private HttpRequestMessage MessageFor(WireFormat format, byte[] body)
    {
        var query = string.Join(
            '&',
            server.Query.Concat(options.Query).Select(one => $"{Uri.EscapeDataString(one.Name)}={Uri.EscapeDataString(one.Value)}")
        );
        var message = new HttpRequestMessage(HttpMethod.Post, $"{server.Url.AbsoluteUri.TrimEnd('/')}/{format.Path}?{query}".TrimEnd('?'))
        {
            Content = new ByteArrayContent(body) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } },
        };
        var keyHeader = server.KeyHeader ?? (format.IsAnthropic ? "x-api-key" : "authorization");
        (string Name, string? Value)[] headers =
        [
            (keyHeader, key is not null && keyHeader == "authorization" ? $"Bearer {key}" : key),
            .. server.Headers,
            .. options.Headers,
            ("user-agent", "coordination"),
            ("anthropic-version", format.IsAnthropic ? "2023-06-01" : null),
        ];
        foreach (var (name, value) in headers.Where(header => header.Value is not null).DistinctBy(header => header.Name))
        {
            _ = message.Headers.TryAddWithoutValidation(name, value) || message.Content.Headers.TryAddWithoutValidation(name, value);
        }

        return message;
    }
}
