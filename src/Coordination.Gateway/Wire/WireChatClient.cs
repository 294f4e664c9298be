using System.Net;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>What all models of a chain share of a program's call.</summary>
internal sealed record WireCall(WireRequest Request, ClientOptions Options)
{
    /// <summary>Refuses or reports options before a request is sent. A replay sends none, so it does not depend on today's settings.</summary>
    public Action? CheckOptions { get; init; }

    /// <summary>The schema that the gateway validates; null if it validates none.</summary>
    public JsonElement? Schema { get; init; }

    /// <inheritdoc cref="CheckedChatClient.Remote"/>
    public Func<ChatResponse, CancellationToken, Task<RemoteVerdict>>? Check { get; init; }

    /// <inheritdoc cref="ForwardedCall.Seen"/>
    public Func<string?>? Seen { get; init; }

    /// <inheritdoc cref="ForwardedCall.Digest"/>
    public (string Value, JsonElement Summary)? Digest { get; init; }

    /// <inheritdoc cref="ForwardedCall.Recorded"/>
    public Request? Recorded { get; init; }
}

/// <summary>
/// Sends a program's request as it is, and returns the provider's text inside the answer. It sits below <see cref="AgentContext.Model"/>, so the engine
/// journals, retries, limits and charges the call. Of the messages that it is given, it uses only a repair prompt.
/// </summary>
/// <param name="http">Has an <see cref="EffectHttpHandler"/>, through which the engine reads the provider's errors.</param>
/// <param name="server">Where the request goes.</param>
/// <param name="call">The program's call.</param>
/// <param name="model">The model of a fallback; null for the one that the request names.</param>
internal sealed class WireChatClient(HttpClient http, ModelServer server, WireCall call, string? model) : IChatClient
{
    /// <summary>Anthropic's clients need it to assemble their final message.</summary>
    private const string MessageStop = "event: message_stop\ndata: {\"type\":\"message_stop\"}\n\n";

    private WireRequest Request => call.Request;

    public async Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        var updates = await GetStreamingResponseAsync(messages, options, cancellationToken).ToListAsync(CancellationToken.None);
        var response = updates.ToChatResponse();
        response.RawRepresentation = updates[^1].RawRepresentation;
        return Request.IsStreamed && response.FinishReason is null
            ? throw new IOException("The stream ended without a finish reason.")
            : response;
    }

    public async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        if (call.Recorded is not null)
        {
            throw new PermanentFailure("A replay has recognized a model call whose answer the journal does not have.");
        }

        if (call.Check is not null && Request.Results > 1)
        {
            throw new PermanentFailure("A check judges one answer, and the request asks for several. Remove 'n', or the check.");
        }

        call.CheckOptions?.Invoke();
        using var exchange = await OpenAsync(
            options?.ModelId,
            Request.RepairIn(messages),
            Request.AddsUsage && !server.RefusesStreamOptions,
            cancellationToken
        );
        if (!Request.IsStreamed)
        {
            yield return await ReadWholeAsync(exchange);
            yield break;
        }

        await foreach (var update in ReadStreamAsync(exchange))
        {
            yield return update;
        }
    }

    public object? GetService(Type serviceType, object? serviceKey = null) =>
        serviceType == typeof(ChatClientMetadata) ? new ChatClientMetadata(Request.Format.Provider, server.Url, model)
        : serviceType == typeof(ForwardedCall)
            ? new ForwardedCall(Request.Format.Operation, Request.SizeOf, Request.OutlineOf)
            {
                IsFree = Request.Format.CountsTokens,
                Timeout = server.Timeout,
                Seen = call.Seen,
                Digest = call.Digest,
                Recorded = call.Recorded,
            }
        : null;

    public void Dispose() { }

    /// <summary>Sends the request, and once more as the program has built it if the server refuses what the gateway has added.</summary>
    private async Task<ProviderExchange> OpenAsync(
        string? asked,
        List<ChatMessage> repair,
        bool addsUsage,
        CancellationToken cancellationToken
    )
    {
        var exchange = new ProviderExchange(server, call.Options.For(server), cancellationToken);
        try
        {
            await exchange.SendAsync(http, Request.Format, Request.BodyFor(asked, repair, addsUsage));
            return exchange;
        }
        catch (Exception error)
        {
            exchange.Dispose();
            if (!addsUsage || !RefusesStreamOptions(error))
            {
                throw;
            }
        }

        EffectScope.Current?.BeginAnotherRequest();
        var plain = await OpenAsync(asked, repair, addsUsage: false, cancellationToken);
        server.RefusesStreamOptions = true;
        return plain;
    }

    private static bool RefusesStreamOptions(Exception error) =>
        error is ProviderException { StatusCode: HttpStatusCode.BadRequest or HttpStatusCode.UnprocessableEntity }
        && error.Message.Contains("stream_options", StringComparison.Ordinal);

    private async Task<ChatResponseUpdate> ReadWholeAsync(ProviderExchange exchange)
    {
        var (answer, body) = (new AnswerReader(Request.Format), await exchange.ReadToEndAsync());
        if (UntrustedJson.Parse(Encoding.UTF8.GetBytes(body)) is not { } json)
        {
            ThrowIfBroken(exchange);
            throw new JsonException("The provider's answer is not JSON.");
        }

        answer.ReadWhole(json);
        if (Request.Format.Generates)
        {
            return End(answer, body, exchange, answer.Finish);
        }

        var isComplete = Request.Format.CountsTokens
            ? json.At("input_tokens").AsInteger() is not null
            : json.At("data").AsItems().Count(item => item.Member("embedding") is not null) == Request.Results;
        return isComplete
            ? End(answer, body, exchange, ChatFinishReason.Stop)
            : throw new JsonException("The provider's answer lacks a count or an embedding.");
    }

    private async IAsyncEnumerable<ChatResponseUpdate> ReadStreamAsync(ProviderExchange exchange)
    {
        var (answer, progress, body) = (new AnswerReader(Request.Format), new StreamProgress(Request.Results), new StringBuilder());
        var (passed, last) = (0, (ServerEvent?)null);
        var addsUsage = Request.AddsUsage && !server.RefusesStreamOptions;
        while (!IsOver() && await exchange.ReadEventAsync() is { IsDamaged: false } next)
        {
            var content = answer.ReadEvent(next.Json);
            progress.Read(last = next);
            body.Append(addsUsage && next.HasUsage && !next.Json.At("choices").AsItems().Any() ? "" : next.Text);
            // An agent that leaves at the finish reason must not close the stream before its usage has arrived.
            var isLive = !(answer.HasCall || progress.IsComplete || progress.HasEnded);
            if (content is not null || (isLive && next.HasContent))
            {
                var part = isLive ? body.ToString(passed, body.Length - passed) : "";
                passed += part.Length;
                yield return new(ChatRole.Assistant, content is null ? [] : [content])
                {
                    RawRepresentation = new ForwardedPart(part, exchange.RequestId),
                };
            }
        }

        var isComplete = progress.IsComplete && !answer.HasCutCall;
        if (last is { IsError: true })
        {
            exchange.NoteError(last.Text);
        }
        else if (!isComplete)
        {
            ProviderExchange.NoteBreak(cause: null);
            ThrowIfBroken(exchange);
        }

        body.Append(Request.Format == WireFormat.Messages && !progress.HasEnded ? MessageStop : "");
        yield return End(answer, body.ToString(), exchange, isComplete ? answer.Finish ?? ChatFinishReason.Stop : null);

        bool IsOver() => progress.HasEnded || (server.OmitsDone && progress.IsComplete && (last!.HasUsage || server.RefusesStreamOptions));
    }

    private static void ThrowIfBroken(ProviderExchange exchange)
    {
        if (exchange.Break is { } error)
        {
            ProviderExchange.NoteBreak(error);
            ExceptionDispatchInfo.Throw(error);
        }
    }

    private ChatResponseUpdate End(AnswerReader answer, string body, ProviderExchange exchange, ChatFinishReason? finish)
    {
        var end = answer.End();
        end.FinishReason = finish;
        end.AdditionalProperties = new RecordedBody(body, exchange.RequestId).Write();
        if (call.Schema is { } schema && answer.FinalText is { } text && StructuredAnswers.ProblemOf(schema, text) is { } problem)
        {
            end.AdditionalProperties[StructuredAnswers.Property] = problem;
        }

        return end;
    }
}
