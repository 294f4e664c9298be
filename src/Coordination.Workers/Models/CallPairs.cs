using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Puts exactly one result directly after each tool call. No act is forgotten: a call without a result gets one that says so, and a result without a call
/// gets a nameless one, since a result may be anybody's text and must keep the tool's role. A removed call is never restored, because the agent may have
/// removed it for its arguments. Pure.
/// </summary>
internal sealed class CallPairs(List<HistoryFault> faults)
{
    /// <summary>Stored histories have this text, and a result that arrives later replaces it.</summary>
    private const string Unknown = "The result of this call is not known. It may or may not have been made.";

    private const string UnknownTool = "earlier_call";

    private readonly List<Exchange> exchanges = [new()];

    /// <summary>The calls of the latest answer that has used each id.</summary>
    private readonly Dictionary<string, List<Call>> byId = new(StringComparer.Ordinal);

    /// <param name="messages">The history.</param>
    /// <param name="hasOpenEnd">Whether the calls of the last answer may still get their results.</param>
    /// <param name="faults">Takes what was wrong.</param>
    public static List<ChatMessage> Repair(List<ChatMessage> messages, bool hasOpenEnd, List<HistoryFault> faults)
    {
        var pairs = new CallPairs(faults);
        messages.ForEach(pairs.Add);
        return
        [
            .. pairs
                .exchanges.SelectMany(exchange => pairs.Write(exchange, hasOpenEnd && exchange == pairs.exchanges[^1]))
                .OfType<ChatMessage>(),
        ];
    }

    /// <summary>Returns the message itself if it has these contents, null if there are none, or else a copy.</summary>
    public static ChatMessage? With(ChatMessage message, IEnumerable<AIContent> contents)
    {
        List<AIContent> wanted = [.. contents];
        if (wanted.SequenceEqual(message.Contents))
        {
            return message;
        }

        var copy = message.Clone();
        (copy.Contents, copy.RawRepresentation) = (wanted, null);
        return wanted.Count > 0 ? copy : null;
    }

    private static ChatMessage? WithoutResults(ChatMessage message) =>
        With(message, message.Contents.Where(content => content is not FunctionResultContent));

    private static bool AreEqual(object? one, object? other) =>
        JsonElement.DeepEquals(ToolResult.Write(one).Json, ToolResult.Write(other).Json);

    private void Add(ChatMessage message)
    {
        var exchange = exchanges[^1];
        if (message.Role == ChatRole.Assistant)
        {
            if (exchange.Results.Count + exchange.Rest.Count > 0)
            {
                exchanges.Add(exchange = new());
            }

            AddAnswer(exchange, message);
            return;
        }

        var followsAnswer = message.Role == ChatRole.Tool && exchange.Rest.Count == 0;
        foreach (var result in message.Contents.OfType<FunctionResultContent>())
        {
            if (Place(result, followsAnswer ? exchange : null) is { } orphan)
            {
                (followsAnswer ? exchange.Orphans : exchange.Rest).AddRange([
                    new(ChatRole.Assistant, [new FunctionCallContent(orphan.CallId, UnknownTool, new Dictionary<string, object?>())]),
                    new(ChatRole.Tool, [orphan]),
                ]);
            }
        }

        if (followsAnswer)
        {
            exchange.Results.Add(message);
        }
        else
        {
            exchange.Rest.Add(WithoutResults(message));
        }
    }

    private void AddAnswer(Exchange exchange, ChatMessage message)
    {
        exchange.Answer.Add(message);
        foreach (var content in message.Contents)
        {
            if (content is FunctionCallContent { CallId: var id } call)
            {
                exchange.Calls.Add(new(call, exchange));
                byId[id] = exchange.Calls.FindAll(one => one.Content.CallId == id);
            }
            else if (content is FunctionResultContent result)
            {
                // The provider has made this call itself.
                exchange.Calls.RemoveAll(one => one.Content.CallId == result.CallId);
            }
        }
    }

    /// <summary>Gives the result to its call. Returns an orphaned result with a new call id, unless it is a duplicate.</summary>
    private FunctionResultContent? Place(FunctionResultContent result, Exchange? directlyAfter)
    {
        var calls = byId.GetValueOrDefault(result.CallId) ?? [];
        var call = calls.Find(one => one.Result is null) ?? calls.Find(one => one.Result!.Result is Unknown);
        if (call is null)
        {
            directlyAfter?.HasChanged = true;
            faults.Add(new(calls.Count == 0 ? HistoryFault.NoCall : HistoryFault.Duplicate, result.CallId));
            return result.Result is Unknown || calls.Exists(one => AreEqual(one.Result!.Result, result.Result)) ? null
                : calls.Count == 0 ? result
                : new(ProviderAnswer.CallId($"{result.CallId} {faults.Count}"), result.Result);
        }

        if (call.Result is not null || call.Exchange != directlyAfter)
        {
            call.Exchange.HasChanged = true;
            directlyAfter?.HasChanged = true;
            if (call.Result is null)
            {
                faults.Add(new(HistoryFault.Separated, result.CallId));
            }
        }

        call.Result = result;
        return null;
    }

    private IEnumerable<ChatMessage?> Write(Exchange exchange, bool isOpen)
    {
        var copies = new List<AIContent>();
        foreach (var call in exchange.Calls.Where(call => call.Result is null && (!isOpen || exchange.Orphans.Count > 0)))
        {
            var (content, earlier) = (call.Content, exchange.Calls.TakeWhile(one => one != call).Select(one => one.Content));
            var isCopy = earlier.Any(one =>
                (one.CallId, one.Name) == (content.CallId, content.Name) && AreEqual(one.Arguments, content.Arguments)
            );
            faults.Add(new(isCopy ? HistoryFault.Duplicate : HistoryFault.NoResult, content.CallId));
            copies.AddRange(isCopy ? [content] : []);
            (call.Result, exchange.HasChanged) = (isCopy ? null : new FunctionResultContent(content.CallId, Unknown), true);
        }

        // Gemini wants the results in one message, in the order of their calls.
        List<AIContent> results = [.. exchange.Calls.Select(call => call.Result).OfType<AIContent>()];
        return
        [
            .. AnswerOf(exchange, copies, isJoined: results.Count > 0),
            exchange.HasChanged && results.Count > 0 ? new ChatMessage(ChatRole.Tool, results) : null,
            .. exchange.Results.Select(message => exchange.HasChanged ? WithoutResults(message) : message),
            .. exchange.Orphans,
            .. exchange.Rest,
        ];
    }

    /// <summary>A provider may give either of these answers itself, so repairing them reports no fault.</summary>
    private static List<ChatMessage?> AnswerOf(Exchange exchange, List<AIContent> copies, bool isJoined)
    {
        var contents = exchange.Answer.SelectMany(message => message.Contents);
        if (
            contents.Any(content => content is TextReasoningContent)
            && contents.All(content => content is TextReasoningContent or TextContent { Text: "" })
        )
        {
            // OpenAI's Responses refuses reasoning that nothing follows.
            return [];
        }

        if (!isJoined)
        {
            return [.. exchange.Answer];
        }

        // OpenAI's Chat Completions allows no message between a call and its result.
        var first = exchange.Answer.FindIndex(message => message.Contents.Contains(exchange.Calls[0].Content));
        var joined = exchange.Answer[first..].SelectMany(message => message.Contents).Where(content => !copies.Contains(content));
        return [.. exchange.Answer[..first], With(exchange.Answer[first], joined)];
    }

    /// <summary>The model's consecutive messages, and all that follows until its next one.</summary>
    private sealed class Exchange
    {
        public List<ChatMessage> Answer { get; } = [];
        public List<Call> Calls { get; } = [];

        /// <summary>The messages of tools that directly follow the answer.</summary>
        public List<ChatMessage> Results { get; } = [];

        /// <summary>Those of their results that had no call, each with its new one.</summary>
        public List<ChatMessage?> Orphans { get; } = [];
        public List<ChatMessage?> Rest { get; } = [];

        /// <summary>Whether <see cref="Results"/> are not exactly the results of the calls.</summary>
        public bool HasChanged { get; set; }
    }

    private sealed class Call(FunctionCallContent content, Exchange exchange)
    {
        public FunctionCallContent Content => content;
        public Exchange Exchange => exchange;
        public FunctionResultContent? Result { get; set; }
    }
}
