using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ModelContextProtocol;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;

namespace Coordination.Mcp;

/// <summary>One session with a server. It declares no capability, so the server cannot request sampling, elicitation, roots or tasks.</summary>
internal sealed class ServerConnection(ServerSettings settings) : IAsyncDisposable
{
    private const int MaxListedTools = 1_000;

    private readonly ConcurrentDictionary<string, Exchange> pending = new(StringComparer.Ordinal);
    private StdioTransport? stdio;
    private HttpClient? http;
    private McpClient? client;
    private int listVersion;

    public bool IsOpen => client is { Completion.IsCompleted: false } && stdio?.End is null;

    public bool IsIdle => pending.IsEmpty;

    /// <summary>Changes whenever the tool list may have changed.</summary>
    public int ListVersion => Volatile.Read(ref listVersion);

    /// <summary>Connects if necessary, and reads all pages of the tool list.</summary>
    /// <exception cref="CallFailedException">The server cannot be reached, or its list cannot be used.</exception>
    public async Task<IReadOnlyDictionary<string, ToolDefinition>> ListAsync(CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(settings.Options.ConnectTimeout);
        var exchange = new Exchange();
        try
        {
            client ??= await exchange.RunAsync(ConnectAsync, timeout.Token);
            var tools = new Dictionary<string, ToolDefinition>(StringComparer.Ordinal);
            var (cursor, bytes) = ((string?)null, 0L);
            var followed = new HashSet<string>(StringComparer.Ordinal);
            do
            {
                exchange = new Exchange();
                var page = await RequestAsync(
                    exchange,
                    RequestMethods.ToolsList,
                    cursor is null ? [] : new() { ["cursor"] = cursor },
                    timeout.Token
                );
                if (page.At("tools").ValueKind != JsonValueKind.Array)
                {
                    throw ServerFault.Malformed();
                }

                // An invalid entry counts as missing, and does not make the other tools unusable.
                foreach (var tool in page.At("tools").AsItems().Select(ToolDefinition.From).OfType<ToolDefinition>())
                {
                    if (!tools.TryAdd(tool.Name, tool) && tools[tool.Name].Hash != tool.Hash)
                    {
                        throw new ServerFault("lists two different tools under one name");
                    }
                }

                if (tools.Count > MaxListedTools || (bytes += page.GetRawText().Length) > BodyLimits.Most)
                {
                    throw new ServerFault($"lists more than {MaxListedTools:N0} tools or {BodyLimits.Most >> 20} MB");
                }

                cursor = page.At("nextCursor").AsString();
                // An empty cursor is valid, but some servers end their list with one, and then return the first page for it.
            } while (cursor is not null && followed.Add(cursor));
            return tools;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            throw FailureOf(exchange, error, isToolCall: false);
        }
    }

    /// <summary>Calls a tool once, and returns the members of its result that the journal keeps.</summary>
    /// <exception cref="CallFailedException">There is no result. The verdict says whether the tool may have run.</exception>
    public async Task<JsonElement> CallAsync(ToolDefinition tool, JsonObject arguments, CancellationToken cancellationToken)
    {
        var exchange = new Exchange();
        try
        {
            // The SDK copies these arguments into HTTP headers, if it knows the schema.
            if (http is not null && tool.InputSchema.GetRawText().Contains("x-mcp-header", StringComparison.Ordinal))
            {
                client!.AddKnownTools([new Tool { Name = tool.Name, InputSchema = tool.InputSchema }]);
            }

            var call = new JsonObject { ["name"] = tool.Name, ["arguments"] = arguments };
            if (Activity.Current is { IdFormat: ActivityIdFormat.W3C } span)
            {
                call["_meta"] = new JsonObject { ["traceparent"] = span.Id };
            }

            var result = RecordedResult.From(await RequestAsync(exchange, RequestMethods.ToolsCall, call, cancellationToken));
            if (result.At("isError").ValueKind == JsonValueKind.True)
            {
                DistrustList();
            }

            return result;
        }
        catch (McpProtocolException refusal) when (refusal.ErrorCode == McpErrorCode.InvalidParams)
        {
            // Servers report bad arguments in this way, but some also a bad result. Like isError, it does not prove that nothing was done.
            DistrustList();
            return RecordedResult.Of(Text.Bounded(refusal.Message, 2_000), isError: true);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            DistrustList();
            throw FailureOf(exchange, error, isToolCall: true);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (stdio is not null)
        {
            await stdio.DisposeAsync();
        }

        await (client?.DisposeAsync().AsTask() ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        http?.Dispose();
    }

    private void DistrustList() => Interlocked.Increment(ref listVersion);

    private CallFailedException FailureOf(Exchange exchange, Exception error, bool isToolCall)
    {
        if (error is McpException or HttpRequestException { StatusCode: not null })
        {
            settings.LogOutput(error.Message);
        }

        return exchange.FailureOf(settings.Name, error, isToolCall);
    }

    private async Task<JsonElement> RequestAsync(
        Exchange exchange,
        string method,
        JsonObject parameters,
        CancellationToken cancellationToken
    )
    {
        pending[exchange.Id] = exchange;
        try
        {
            var request = new JsonRpcRequest
            {
                Id = new RequestId(exchange.Id),
                Method = method,
                Params = parameters,
            };
            var response = await exchange.RunAsync(token => client!.SendRequestAsync(request, token), cancellationToken);
            return UntrustedJson.Parse(Encoding.UTF8.GetBytes(response.Result?.ToJsonString() ?? "")) ?? throw ServerFault.Malformed();
        }
        finally
        {
            pending.TryRemove(exchange.Id, out _);
        }
    }

    private Task<McpClient> ConnectAsync(CancellationToken cancellationToken)
    {
        var options = new McpClientOptions
        {
            ClientInfo = new Implementation { Name = "coordination", Version = $"{typeof(ServerConnection).Assembly.GetName().Version}" },
            InitializationTimeout = Timeout.InfiniteTimeSpan,
            Handlers = { NotificationHandlers = [new(NotificationMethods.ToolListChangedNotification, OnListChangedAsync)] },
        };
        IClientTransport transport = settings.Address.Url is { } url
            ? HttpTransport(url)
            : stdio = new StdioTransport(settings, pending, DistrustList);
        return McpClient.CreateAsync(transport, options, loggerFactory: null, cancellationToken);
    }

    private ValueTask OnListChangedAsync(JsonRpcNotification notification, CancellationToken cancellationToken)
    {
        DistrustList();
        return ValueTask.CompletedTask;
    }

    private HttpClientTransport HttpTransport(string template)
    {
        var url = settings.Expand(template).Trim();
        var endpoint = ServerAddress.IsHttp(url)
            ? new Uri(url)
            : throw new ServerFault("has variables in its URL that do not make it an http or https URL");
        var headers = settings.Address.Headers.ToDictionary(
            header => header.Key,
            header => settings.Expand(header.Value).Trim(),
            StringComparer.Ordinal
        );
        if (headers.FirstOrDefault(header => header.Value.Any(c => c is < ' ' or > '~')).Key is { } invalid)
        {
            throw new ServerFault($"has a variable for the header {invalid} whose value is not printable ASCII");
        }

        http = new HttpClient(new HttpGuard(endpoint, settings.Options.MaxMessageBytes)) { Timeout = Timeout.InfiniteTimeSpan };
        var options = new HttpClientTransportOptions
        {
            Endpoint = endpoint,
            TransportMode = HttpTransportMode.StreamableHttp,
            AdditionalHeaders = headers,
            EnableStandaloneGetStream = false,
        };
        return new HttpClientTransport(options, http);
    }
}
