using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// A model whose responses are journaled: it is called once, and every later attempt replays the response. A call is identified by its prompt and its
/// model (<see cref="ModelKeys"/>). The client sits below function invocation, so that each turn has its own record.
/// </summary>
internal sealed class JournaledChatClient(IChatClient inner, EffectSession session, ModelPrice? price) : DelegatingChatClient(inner)
{
    /// <summary>Whether disposing this client disposes the provider's client.</summary>
    public bool OwnsInner { get; init; } = true;

    public override Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        var prompt = messages as IList<ChatMessage> ?? [.. messages];
        session.Values.Calling(PromptHash.OfLastText(prompt));
        return AnswerAsync(prompt, options, cancellationToken);
    }

    private async Task<ChatResponse> AnswerAsync(IList<ChatMessage> prompt, ChatOptions? options, CancellationToken cancellationToken)
    {
        var (response, _) = await CallAsync(prompt, options, legacyFormat: null, cancellationToken);
        if (session.Models.HasUnanswered)
        {
            session.Models.Answered(PromptHash.OfMessages(prompt));
        }

        return response;
    }

    public override async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        // A partial response cannot be journaled, so the whole response is fetched and then streamed to the caller.
        var response = await GetResponseAsync(messages, options, cancellationToken);
        foreach (var update in response.ToChatResponseUpdates())
        {
            yield return update;
        }
    }

    /// <summary>Returns the response, and whether an earlier release recorded it.</summary>
    /// <param name="prompt">The messages.</param>
    /// <param name="options">The model's options.</param>
    /// <param name="legacyFormat">Makes the response format that an earlier release sent instead of the one in the options.</param>
    /// <param name="cancellationToken">The caller's token.</param>
    public async Task<(ChatResponse Response, bool IsLegacy)> CallAsync(
        IList<ChatMessage> prompt,
        ChatOptions? options,
        Func<ChatResponseFormat>? legacyFormat,
        CancellationToken cancellationToken
    )
    {
        session.Suspension.ThrowIfRaised();
        session.Swallowed.ThrowIfToldIn(prompt);
        session.Models.ThrowIfWasteful();
        var known = InnerClient.GetService<ChatClientMetadata>();
        var to = ModelAddress.Of(options?.ModelId ?? known?.DefaultModelId, known?.ProviderName, known?.ProviderUri);
        var basic = PromptHash.Basic(prompt, options);
        var hash = PromptHash.Of(basic, options);
        var recorded = session.ModelKeys.TakeRecorded(hash, to);
        var legacy = recorded is null ? TakeLegacy(prompt, options, legacyFormat, to) : null;
        var key = recorded ?? legacy ?? session.ModelKeys.TakeNew(hash);
        var intent = session.ModelIntent(key, to.Backend, ArgumentsOf(to, basic)) with
        {
            Cancellation = cancellationToken,
            Model = new ModelCall(to.Model, to.Provider, options?.MaxOutputTokens, price, () => PromptSize.Of(prompt, options)),
        };
        try
        {
            ChatResponse? fresh = null;
            var answer = await session.PerformAsync(
                intent,
                async (_, token) => RecordedResponse.Write(fresh = await base.GetResponseAsync(prompt, options, token)),
                probe: null,
                new CallNotes<JsonElement>((_, record) => WithUsage(record, fresh!, to))
            );
            return (RecordedResponse.Read(answer, fresh), legacy is not null);
        }
        catch (Exception error)
        {
            session.ModelKeys.Release(key, to);
            if (error is EffectFailure failure)
            {
                session.Models.Unanswered(PromptHash.OfMessages(prompt), failure);
            }

            throw;
        }
    }

    protected override void Dispose(bool disposing) => base.Dispose(disposing && OwnsInner);

    private ModelKey? TakeLegacy(IList<ChatMessage> prompt, ChatOptions? options, Func<ChatResponseFormat>? format, ModelAddress to)
    {
        if (!session.ModelKeys.HasLegacyCalls)
        {
            return null;
        }

        if (format is not null)
        {
            options = options!.Clone();
            options.ResponseFormat = format();
        }

        return LegacyPrompts.Find(prompt, options, session.Resumed, hash => session.ModelKeys.TakeRecorded(hash, to, legacyOnly: true));
    }

    /// <summary>Builds the intent's arguments. The address comes first and stays even if the prompt is too long, because stops match on it.</summary>
    private byte[] ArgumentsOf(ModelAddress to, JsonObject prompt)
    {
        var args = to.ToJson();
        var address = JsonSerializer.SerializeToUtf8Bytes(args, AgentJson.Options);
        if (!session.KeepsPrompts)
        {
            return address;
        }

        args["prompt"] = prompt;
        return JsonSerializer.SerializeToUtf8Bytes(args) is { Length: <= EffectCalls.MostArgs } whole ? whole : address;
    }

    /// <summary>Adds tokens and cost to the outcome. They stay unknown, not zero, if the provider reports no usage or the model has no price.</summary>
    private JournalRecord WithUsage(JournalRecord record, ChatResponse response, ModelAddress to)
    {
        record = record with { Model = Text.Bounded(response.ModelId ?? "", 100) };
        if (response.Usage is not { } usage || usage is { InputTokenCount: null, OutputTokenCount: null })
        {
            return record;
        }

        // Cached tokens are counted within the input, and reasoning within the output. Anthropic reports what it writes to its cache separately.
        var (input, output) = (usage.InputTokenCount ?? 0, usage.OutputTokenCount ?? 0);
        var written = usage.AdditionalCounts?.GetValueOrDefault("CacheCreationInputTokens") ?? 0;
        var known = price ?? session.Spending?.PriceOf(to.Model, to.Provider) ?? session.Spending?.PriceOf(response.ModelId, to.Provider);
        return record with
        {
            InputTokens = input,
            OutputTokens = output,
            CostMicroUsd = known?.Of(input, usage.CachedInputTokenCount ?? 0, output, written),
        };
    }
}
