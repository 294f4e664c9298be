using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>One journaled call of a model or a chain. All its tries share one key, and each try's intent names the model that it addresses.</summary>
internal sealed class ModelTries(
    EffectSession session,
    IChatClient inner,
    IList<ChatMessage> prompt,
    ChatOptions? options,
    List<ModelRoute> routes
)
{
    /// <summary>The member of an intent's arguments that says why a fallback was asked.</summary>
    private const string Cause = "fallbackCause";

    /// <summary>The check that will judge the answer, if any.</summary>
    public AnswerCheck? Check { get; init; }

    /// <summary>Takes the answer's parts as they arrive, if the caller streams.</summary>
    public AnswerStream? Stream { get; init; }

    /// <inheritdoc cref="JournaledChatClient.CallAsync"/>
    public async Task<(ChatResponse Response, bool IsLegacy)> CallAsync(
        Func<ChatResponseFormat>? legacyFormat,
        CancellationToken cancellationToken
    )
    {
        var (usable, cause) = Usable();
        var basic = PromptHash.Basic(prompt, options);
        var hashes = session.ModelKeys.Candidates(PromptHash.Of(basic, options));
        var parts = new Lazy<PromptPart[]>(() => PromptHash.Parts(basic, options));
        ModelKey? found = null;
        ModelKey? older = null;
        try
        {
            var response = session.ScheduleAsync(
                new Request(RequestKind.Model, StopScopes.Models, hashes[0]) { Model = usable[0].To.Model },
                added => added with { Key = (found = TakeRecorded() ?? TakeOlder() ?? session.ModelKeys.TakeNew(hashes[0])).Value },
                async call =>
                {
                    session.ModelKeys.Take(call.Request.Key!);
                    try
                    {
                        return await TryEachAsync(
                            found ?? new ModelKey(call.Request.Key!, call.Request.Hash!),
                            usable,
                            cause,
                            parts,
                            call.Token
                        );
                    }
                    catch (OperationCanceledException)
                    {
                        call.Value = Stream?.SeenText;
                        throw;
                    }
                },
                cancellationToken
            );
            if (session.Scheduler.LastCompletion is { CancelledAfterMs: not null, Value: { } seen })
            {
                Stream?.Replay(seen);
            }

            return (await response, older is not null);
        }
        catch (EffectFailure failure) when (failure.Key is { } key)
        {
            // The history throws a recorded failure without a try.
            Failed(new ModelKey(key, hashes[0]), usable[^1], failure);
            throw;
        }

        ModelKey? TakeOlder() => older = session.Legacy is null ? null : TakeLegacy(legacyFormat, usable[0].To);

        ModelKey? TakeRecorded() =>
            hashes
                .Select(hash => session.ModelKeys.TakeRecorded(hash, [.. usable.Select(route => route.To)]))
                .FirstOrDefault(found => found is not null);
    }

    private async Task<ChatResponse> TryEachAsync(
        ModelKey key,
        List<ModelRoute> usable,
        string? cause,
        Lazy<PromptPart[]> parts,
        CancellationToken cancellationToken
    )
    {
        var known = session.Find(key.Value);
        var first = AfterBrokenStream(known, usable);
        cause ??= first > 0 ? known!.Detail : null;
        for (var next = first; ; next++)
        {
            var route = usable[next];
            try
            {
                var (response, isFresh) = await TryAsync(
                    key,
                    route,
                    next + 1 < usable.Count,
                    ArgumentsOf(route, cause),
                    parts,
                    cancellationToken
                );
                Answered(response, session.Find(key.Value)?.Args, usable, isFresh);
                return response;
            }
            catch (RouteUnavailableException) when (Stream is { HasBegun: true })
            {
                throw session.Suspension.Raise(session.ReplayAfterFailure(key.Value));
            }
            catch (RouteUnavailableException unavailable)
            {
                cause ??= unavailable.Message;
            }
            catch (Exception error)
            {
                Failed(key, route, error);
                throw;
            }
        }
    }

    private void Failed(ModelKey key, ModelRoute route, Exception error)
    {
        session.ModelKeys.Release(key, route.To);
        if (error is EffectFailure failure)
        {
            session.Models.Unanswered(PromptHash.OfMessages(prompt), failure);
        }
    }

    /// <summary>Returns the position of the model to ask first: the fallback, if the step has replayed because a stream broke.</summary>
    private static int AfterBrokenStream(EffectState? known, List<ModelRoute> usable) =>
        known is { Status: EffectStatus.NotDone } && AnswerStream.WasBroken(known)
            ? (usable.FindLastIndex(route => route.To == ModelAddress.In(known.Args)) + 1) % usable.Count
            : 0;

    /// <summary>Returns the models that may answer, and why the first of the chain may not.</summary>
    private (List<ModelRoute> Routes, string? Cause) Usable()
    {
        // A voter's model is part of the ballot's policy.
        if (routes.Count == 1 || session.IsVote)
        {
            return (routes[..1], null);
        }

        var continued = session.Conversations.Continued(prompt);
        if (options?.ConversationId is { } stored)
        {
            // Only its provider has a stored conversation.
            var owner = routes.ElementAtOrDefault(FallbackChatClient.OwnerOf(stored).Index) ?? routes[0];
            return ([owner], continued?.Cause ?? "The fallback has stored the conversation.");
        }

        var own = Math.Max(0, routes.FindIndex(route => route.To == continued?.Model));
        var (from, cause) = Check?.From is { } checkedFrom && checkedFrom.Index > own ? checkedFrom : (own, continued?.Cause);
        return (routes[from..], cause);
    }

    private async Task<(ChatResponse Response, bool IsFresh)> TryAsync(
        ModelKey key,
        ModelRoute route,
        bool hasFallback,
        byte[] arguments,
        Lazy<PromptPart[]> parts,
        CancellationToken cancellationToken
    )
    {
        var to = route.To;
        var sent = routes.Count == 1 ? prompt : session.Conversations.For(to, route.Index == 0, prompt);
        ChatResponse? fresh = null;
        var intent = session.ModelIntent(key, to.Backend, arguments) with
        {
            Cancellation = cancellationToken,
            Prompt = parts,
            HasPartialResult = () => Stream is { HasBegun: true },
            Model = new ModelCall(to.Model, to.Provider, options?.MaxOutputTokens, route.Price, () => PromptSize.Of(prompt, options))
            {
                Route = new CallRoute(route.Index, route.Backend, route.Endpoint, hasFallback, Check is null ? null : Check.ReportTo)
                {
                    Named = [.. routes.Select(one => one.Backend).OfType<string>()],
                },
                IsInstrumented = route.IsInstrumented,
                Describe = (span, withContent) => ChatSpan.Describe(span, route, sent, options, fresh, withContent),
            },
        };
        session.Legacy?.Values.Calling(intent.Key);
        var answer = await session.RequestAsync(
            intent,
            async (_, token) => RecordedResponse.Write(fresh = await AskAsync(token)),
            probe: null,
            new CallNotes<JsonElement>((_, record) => WithUsage(record, fresh!, route))
        );
        return (RecordedResponse.Read(answer, fresh), fresh is not null);

        async Task<ChatResponse> AskAsync(CancellationToken token)
        {
            var isWhole = Stream is null || AnswerStream.WasUnfinished(session.Find(key.Value));
            var streamed = isWhole ? null : await Stream!.ReceiveAsync(() => inner.GetStreamingResponseAsync(sent, options, token), token);
            return streamed ?? await inner.GetResponseAsync(sent, options, token);
        }
    }

    /// <summary>The recorded intent says which model has answered and why, so a replay reports the same.</summary>
    private void Answered(ChatResponse response, byte[]? arguments, List<ModelRoute> usable, bool isFresh)
    {
        if (routes.Count == 1)
        {
            return;
        }

        var address = ModelAddress.In(arguments);
        var cause = arguments is null ? null : JsonNode.Parse(arguments)?[Cause]?.GetValue<string>();
        var candidates = usable.FindAll(route => (route.Index > 0) == (cause is not null));
        var route = candidates.Find(one => one.To == address) ?? candidates.Find(one => one.To.Model == address?.Model) ?? usable[0];
        session.Conversations.Note(response, new Conversations.Origin(route.To, cause));
        Check?.AnsweredBy(route.Index, route != usable[^1], cause);
        if (route.Index > 0)
        {
            session.FellBack(
                routes[0].Backend ?? routes[0].Endpoint,
                $"an answer from {routes[0].Name} (fallback model {route.Name} answered)",
                cause,
                isFresh
            );
        }
    }

    private ModelKey? TakeLegacy(Func<ChatResponseFormat>? format, ModelAddress to)
    {
        if (!session.ModelKeys.HasLegacyCalls)
        {
            return null;
        }

        var asked = options;
        if (format is not null)
        {
            asked = options!.Clone();
            asked.ResponseFormat = format();
        }

        return LegacyPrompts.Find(prompt, asked, session.Resumed, hash => session.ModelKeys.TakeRecorded(hash, [to], legacyOnly: true));
    }

    /// <summary>Builds the intent's arguments. <see cref="PromptWriter"/> adds the prompt.</summary>
    private static byte[] ArgumentsOf(ModelRoute route, string? cause)
    {
        var args = route.To.ToJson();
        if (route.Index > 0)
        {
            args[Cause] = Text.Bounded(cause ?? "", 300);
        }

        return JsonSerializer.SerializeToUtf8Bytes(args, AgentJson.Options);
    }

    /// <summary>Adds tokens and cost to the outcome. They stay unknown, not zero, if the provider reports no usage or the model has no price.</summary>
    private JournalRecord WithUsage(JournalRecord record, ChatResponse response, ModelRoute route)
    {
        record = record with
        {
            Model = Text.Bounded(response.ModelId ?? "", 100),
            Detail = AnswerNotes.Of(response, session.ModelKeys.HasSkippedAnswers),
        };
        if (response.Usage is not { } usage || usage is { InputTokenCount: null, OutputTokenCount: null })
        {
            return record;
        }

        // Cached tokens are counted within the input, and reasoning within the output. Anthropic reports what it writes to its cache separately.
        var (input, output, to) = (usage.InputTokenCount ?? 0, usage.OutputTokenCount ?? 0, route.To);
        var written = usage.AdditionalCounts?.GetValueOrDefault("CacheCreationInputTokens") ?? 0;
        var known =
            route.Price ?? session.Spending?.PriceOf(to.Model, to.Provider) ?? session.Spending?.PriceOf(response.ModelId, to.Provider);
        return record with
        {
            InputTokens = input,
            OutputTokens = output,
            CostMicroUsd = known?.Of(input, usage.CachedInputTokenCount ?? 0, output, written),
        };
    }
}
