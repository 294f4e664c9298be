using System.Net.Http.Headers;
using System.Text;

namespace Coordination.Api.Tests;

/// <summary>Sends raw requests as one caller. Paths are relative to the API's address.</summary>
internal sealed class ApiClient(string url, string? token)
{
    private static readonly HttpClient Http = new(
        new SocketsHttpHandler
        {
            UseCookies = false,
            AllowAutoRedirect = false,
            UseProxy = false,
        }
    )
    {
        Timeout = ApiApplication.Deadline,
    };

    public Task<ApiReply> GetAsync(string path) => SendAsync("GET", path);

    public Task<ApiReply> PostAsync(string path, object? body = null, params (string Name, string Value)[] headers) =>
        SendAsync("POST", path, body, headers);

    /// <summary>A body that is a string is sent as it is, and any other as JSON.</summary>
    public async Task<ApiReply> SendAsync(string method, string path, object? body = null, params (string Name, string Value)[] headers)
    {
        using var response = await OpenAsync(method, path, body, headers);
        using var late = new CancellationTokenSource(ApiApplication.Deadline);
        var text = await response.Content.ReadAsStringAsync(late.Token);
        return new ApiReply((int)response.StatusCode, text, response.Content.Headers.ContentType?.MediaType, response.Headers);
    }

    /// <summary>Returns when the response's headers have arrived.</summary>
    public async Task<HttpResponseMessage> OpenAsync(
        string method,
        string path,
        object? body = null,
        params (string Name, string Value)[] headers
    )
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), url + path);
        if (body is not null)
            request.Content =
                body as HttpContent
                ?? new StringContent(body as string ?? JsonSerializer.Serialize(body), Encoding.UTF8, "application/json");
        if (token is not null)
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        foreach (var (name, value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        return await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    /// <summary>Reads a feed up to the first event that meets the condition, or to its end.</summary>
    public async Task<List<JsonElement>> EventsAsync(
        string path,
        Func<JsonElement, bool> isLast,
        params (string Name, string Value)[] headers
    )
    {
        using var response = await OpenAsync("GET", path, null, headers);
        response.EnsureSuccessStatusCode();
        using var late = new CancellationTokenSource(ApiApplication.Deadline);
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(late.Token));
        var events = new List<JsonElement>();
        while ((events.Count == 0 || !isLast(events[^1])) && await reader.ReadLineAsync(late.Token) is { } line)
        {
            if (line.StartsWith("data: ", StringComparison.Ordinal))
                events.Add(JsonElement.Parse(line[6..]));
        }
        return events;
    }
}

internal sealed record ApiReply(int Status, string Text, string? ContentType, HttpResponseHeaders Headers)
{
    public JsonElement Json => JsonElement.Parse(Text);

    /// <summary>Returns the value at a path such as <c>questions/0/text</c> as text; null if there is none.</summary>
    public string? this[string path] => Client.JsonPointer.Find(Json, $"/{path}")?.ToString();

    public string? Header(string name) => Headers.TryGetValues(name, out var values) ? string.Join(", ", values) : null;

    public ApiReply ShouldHave(int status)
    {
        Status.ShouldBe(status, Text);
        return this;
    }

    public ApiReply ShouldBeRefused(int status, string code)
    {
        ShouldHave(status).ContentType.ShouldBe("application/problem+json");
        this["code"].ShouldBe(code, Text);
        return this;
    }
}
