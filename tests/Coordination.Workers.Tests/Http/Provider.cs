using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Stripe;

namespace Coordination.Workers.Tests.Http;

/// <summary>What becomes of a request. A value that is an HTTP status of 4xx refuses it.</summary>
public enum Fate
{
    Succeeds,
    LosesAnswer,
    LosesBody,
    Hangs,
    Unauthorized = 401,
    Declined = 402,
    Limited = 429,
    ActsAndFails = 503,
}

/// <summary>A payment provider on this machine. It keeps a key's first answer, and refuses that key with another request.</summary>
internal sealed partial class Provider : IDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly Dictionary<string, (string Request, int Status)> answers = [];
    private readonly TaskCompletionSource hanging = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Queue<Fate> fates;

    /// <param name="fates">Those of the first requests. The others succeed.</param>
    public Provider(params Fate[] fates)
    {
        this.fates = new(fates);
        listener.Start();
        Address = new($"http://{listener.LocalEndpoint}/pay");
        _ = Task.Run(ServeAsync);
    }

    public Uri Address { get; }

    public bool IgnoresKeys { get; init; }

    /// <summary>The key of each request; empty if it had none.</summary>
    public ConcurrentQueue<string> Keys { get; } = [];

    /// <summary>The bodies of the requests that it has executed.</summary>
    public ConcurrentQueue<string> Acts { get; } = [];

    public Task Hanging => hanging.Task;

    public void Release() => released.TrySetResult();

    /// <summary>Charges a card with Stripe's library, which draws a random key unless it gets one.</summary>
    public async Task<string> ChargeAsync(HttpClient http, CancellationToken token, string? key = null, int retries = 0, int cents = 100)
    {
        var client = new StripeClient(
            "sk_test_1",
            httpClient: new SystemNetHttpClient(http, retries),
            apiBase: Address.GetLeftPart(UriPartial.Authority)
        );
        var options = new ChargeCreateOptions { Amount = cents, Currency = "eur" };
        return (await client.V1.Charges.CreateAsync(options, new RequestOptions { IdempotencyKey = key }, token)).Id;
    }

    public void Dispose()
    {
        Release();
        listener.Dispose();
    }

    [GeneratedRegex("[0-9a-f]{8}-[0-9a-f-]{27}(?=(--)?\r\n)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Boundary { get; }

    private async Task ServeAsync()
    {
        try
        {
            while (true)
                _ = AnswerAsync(await listener.AcceptTcpClientAsync());
        }
        catch (Exception ended) when (ended is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // The test is over.
        }
    }

    private async Task AnswerAsync(TcpClient client)
    {
        using var connection = client;
        var stream = client.GetStream();
        using var reader = new StreamReader(stream, Encoding.Latin1);
        var line = await reader.ReadLineAsync();
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        while ((await reader.ReadLineAsync())?.Split(": ", 2) is [var name, var value])
            headers[name] = value;
        var (fate, status) = Decide(line!, headers, Boundary.Replace(await BodyAsync(reader, headers), ""));
        if (fate == Fate.Hangs)
        {
            hanging.TrySetResult();
            await released.Task;
        }

        var json = status == 200 ? """{"id":"ch_1","object":"charge"}""" : """{"error":{"type":"card_error","message":"Declined."}}""";
        var answer = $"HTTP/1.1 {status} X\r\nConnection: close\r\nContent-Length: {json.Length}\r\n\r\n{json}";
        if (fate != Fate.LosesAnswer)
            await stream.WriteAsync(Encoding.Latin1.GetBytes(fate == Fate.LosesBody ? answer[..^5] : answer));
    }

    private (Fate Fate, int Status) Decide(string line, Dictionary<string, string> headers, string body)
    {
        var key = headers.GetValueOrDefault("Idempotency-Key", "");
        var inAccount = headers.GetValueOrDefault("Account") + key;
        lock (answers)
        {
            Keys.Enqueue(key);
            var fate = fates.TryDequeue(out var next) ? next : Fate.Succeeds;
            if (fate is Fate.Limited or Fate.Unauthorized)
                return (fate, (int)fate);
            if (key != "" && !IgnoresKeys && answers.TryGetValue(inAccount, out var first))
                return (fate, first.Request == line + body ? first.Status : 400);
            answers[inAccount] = (line + body, fate == Fate.Declined ? 402 : 200);
            if (fate != Fate.Declined)
                Acts.Enqueue(body);
            return (fate, (int)fate >= 400 ? (int)fate : 200);
        }
    }

    private static async Task<string> BodyAsync(StreamReader reader, Dictionary<string, string> headers)
    {
        if (!headers.ContainsKey("Transfer-Encoding"))
            return await ReadAsync(int.Parse(headers.GetValueOrDefault("Content-Length", "0"), CultureInfo.InvariantCulture));
        var body = new StringBuilder();
        for (var size = 1; size > 0; await reader.ReadLineAsync())
            body.Append(await ReadAsync(size = Convert.ToInt32(await reader.ReadLineAsync(), 16)));
        return body.ToString();

        async Task<string> ReadAsync(int size)
        {
            var text = new char[size];
            return new string(text, 0, size == 0 ? 0 : await reader.ReadBlockAsync(text));
        }
    }
}
