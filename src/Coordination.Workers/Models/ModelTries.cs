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
    /// <summary>The additional property of a recorded answer whose model has not seen all the earlier messages.</summary>
    private const string LostMessages = "coordination:lostMessages";

    /// <summary>The options that the agent has passed. Those of an iteration of a typed answer differ from them.</summary>
    public required ChatOptions? AgentOptions { get; init; }

    /// <summary>The check that will judge the answer, if any.</summary>
    public AnswerCheck? Check { get; init; }

    /// <summary>Takes the answer's parts as they arrive, if the caller streams.</summary>
    public AnswerStream? Stream { get; init; }

    private string Operation => routes[0].Forwarded?.Operation ?? (inner is EmbeddingCall ? EmbeddingCall.Operation : "chat");

    private bool IsChecked => Check is { IsActive: true };

    private PromptSubject Subject => PromptHasher.Of(session).SubjectOf(inner, prompt, AgentOptions);

    /// <inheritdoc cref="Request.Form"/>
    private string Form =>
        Operation != "chat" ? Request.EmbeddingForm
        : options?.Tools is { Count: > 0 } ? "tools"
        : options?.ResponseFormat is ChatResponseFormatJson json ? $"json:{Text.Bounded(json.SchemaName ?? "", 100)}"
        : "text";

    /// <inheritdoc cref="JournaledChatClient.CallAsync"/>
    public async Task<(ChatResponse Response, bool IsLegacy)> CallAsync(Type? answerType, CancellationToken cancellationToken)
    {
        var (usable, cause) = Usable();
        var forwarded = routes[0].Forwarded;
        var (forms, parts, outline) = forwarded?.Recorded is { Hash: { } recorded }
            ? ([recorded], new(() => []), null)
            : PromptHasher.Of(session).Hash(prompt, options);
        var hashes = session.ModelKeys.Candidates(
            forms,
            forwarded?.Recorded is { Hash: not null } ? [] : PromptHasher.Of(session).WithOtherLineEnds(prompt, options)
        );
        ModelKey? found = null;
        ModelKey? older = null;
        try
        {
            var response = session.ScheduleAsync(
                new Request(RequestKind.Model, JournalKind.ModelName, hashes[0])
                {
                    Model =
                        (routes is [_] ? RecordedFallbacks.Next(session, hashes[0])?.Model : null)
                        ?? CallingAgent.Qualify(usable[0].To.Model),
                    Form = Form,
                    IsChecked = session.Defaults.RecordsVerdicts && session.Policy.HasHistory && Operation == "chat" ? IsChecked : null,
                    Content = () => Divergence.NodeOf(new JournaledPrompt(parts.Value, PromptGap.None).ToJson()),
                    Prompt = session.ChangedPrompts is null || Operation != "chat" ? null : ForwardedOutline() ?? outline,
                    Body = forwarded?.Digest is var (digest, summary) ? new(digest, summary, Subject) : null,
                },
                added => added with { Key = (found = TakeRecorded() ?? TakeOlder() ?? session.ModelKeys.TakeNew(hashes[0])).Value },
                async call =>
                {
                    session.ModelKeys.Take(call.Request.Key!);
                    call.HasGivenParts = () => Stream is { HasBegun: true };
                    try
                    {
                        var answered = await TryEachAsync(
                            found?.Value == call.Request.Key ? found! : new ModelKey(call.Request.Key!, call.Request.Hash!),
                            usable,
                            cause,
                            parts,
                            call.Token
                        );
                        await (Check?.ReceiveAsync(call, answered) ?? Task.CompletedTask);
                        return answered;
                    }
                    catch (OperationCanceledException)
                    {
                        call.Value = forwarded?.Seen is { } events ? events() : Stream?.SeenText;
                        throw;
                    }
                },
                cancellationToken
            );
            if (session.Scheduler.LastCompletion is { CancelledAfterMs: not null, Value: { } seen })
            {
                (Stream ?? Check?.Stream)?.Replay(seen);
            }

            var answer = await response;
            if (Operation == "chat")
            {
                session.Models.LastAnswering = answer.ModelId;
            }

            return (answer, older is not null);
        }
        catch (EffectFailure failure) when (failure.Key is { } key)
        {
            // The history throws a recorded failure without a try.
            Failed(new ModelKey(key, hashes[0]), usable[^1], failure);
            throw;
        }

        ModelKey? TakeOlder() => older = session.Policy.TakeOlderAnswer(prompt, options, answerType, usable[0].To);

        ModelKey? TakeRecorded() =>
            hashes
                .Select(hash => session.ModelKeys.TakeRecorded(hash, [.. usable.Select(route => route.To)]))
                .FirstOrDefault(found => found is not null);
    }

    /// <summary>The messages of a forwarded request only describe it, so its outline comes from its body.</summary>
    private Lazy<PromptOutline>? ForwardedOutline() => routes[0].Forwarded is { } forwarded ? new(() => forwarded.Outline(prompt)) : null;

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
            session.Models.Unanswered(Subject, failure);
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
        if (options?.ConversationId is { } stored && !session.Conversations.CanMove(stored, prompt))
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
        // A replay sends nothing, and so need not adapt the prompt.
        var sent = new Lazy<SentPrompt>(() => SentPrompt.For(session, route, isChain: routes.Count > 1, prompt, options));
        ProviderAnswer? fresh = null;
        var intent = session.ModelIntent(key, to.Backend, arguments, route.Forwarded?.Timeout) with
        {
            Cancellation = cancellationToken,
            Prompt = parts,
            HasPartialResult = () => Stream is { HasBegun: true },
            Model = new ModelCall(
                route.Lookup,
                options?.MaxOutputTokens,
                route.Price,
                () =>
                    route.Forwarded?.PromptBytes(prompt)
                    ?? PromptHasher.Of(session).SizeOf(sent.Value.Messages, options)
                        + PromptSize.OfAdapter(inner, route, sent.Value.Messages, options)
            )
            {
                Operation = Operation,
                Tags = route.Tags,
                Route = new CallRoute(route.Index, route.Backend, route.Endpoint, hasFallback, IsChecked ? Check!.ReportTo : null)
                {
                    Named = [.. routes.Select(one => one.Backend).OfType<string>()],
                },
                IsInstrumented = route.IsInstrumented,
                Describe = (span, withContent) =>
                    ChatSpan.Describe(span, fresh?.Usage, sent.Value.Messages, options, fresh?.Response, withContent),
            },
        };
        session.Policy.Calling(intent.Key);
        var answer = await session.RequestAsync(
            intent,
            async (_, token) =>
                RecordedResponse.Write(
                    (fresh = await ObtainAsync(key, route, sent.Value, token)).Response,
                    session.Defaults.KeepsScalarsOfResponses
                ),
            probe: null,
            new CallNotes<JsonElement>((_, record) => WithUsage(record, fresh!, route))
        );
        return (RecordedResponse.Read(answer, fresh?.Response), fresh is not null);
    }

    /// <summary>Returns the answer to record. A provider that refuses what was stored or signed earlier is asked again without that.</summary>
    private async Task<ProviderAnswer> ObtainAsync(ModelKey key, ModelRoute route, SentPrompt sent, CancellationToken token)
    {
        ProviderAnswer answer;
        try
        {
            answer = await AskAsync(key, route, sent.Messages, sent.Options, token);
        }
        catch (CallFailedException refusal) when (refusal.IsStale && !sent.IsPortable && Stream is not { HasBegun: true })
        {
            var isAgentsOwn = options?.ConversationId is { } expired && session.Conversations.Stored.IsKeptByAgent(expired);
            if (isAgentsOwn || SentPrompt.Portable(session, route, prompt, options) is not { } portable)
            {
                throw;
            }

            EffectScope.Current!.BeginAnotherRequest();
            sent = portable;
            answer = await AskAsync(key, route, sent.Messages, sent.Options, token);
        }

        var (response, stored) = (answer.Response, session.Conversations.Stored);
        if (session.Scheduler.IsTurn && options?.ConversationId is { } id && (sent.IsPortable || stored.StandsForMessages(id)))
        {
            if ((sent.IsPortable || response.ConversationId is null) && stored.Before(id, prompt).IsPartial)
            {
                (response.AdditionalProperties ??= [])[LostMessages] = true;
            }

            // The agent does not have the earlier messages, so it needs an id from any provider.
            response.ConversationId ??= StoredResponses.LocalPrefix + key.Value;
        }

        if (session.TakesOneApproval && options?.Tools is { } tools)
        {
            ProviderAnswer.KeepOneApproval(response, tools);
        }

        if (AgentOptions?.ResponseFormat is ChatResponseFormatJson && Stream is null)
        {
            response.Messages.SelectMany(message => message.Contents).OfType<TextContent>().ToList().ForEach(BadCharacters.ReplaceEscapes);
        }

        return answer;
    }

    /// <summary>Calls the provider once.</summary>
    /// <exception cref="CallFailedException">The provider has reported an error, wherever it has put it.</exception>
    private async Task<ProviderAnswer> AskAsync(
        ModelKey key,
        ModelRoute route,
        IList<ChatMessage> sent,
        ChatOptions? sentOptions,
        CancellationToken token
    )
    {
        var scope = EffectScope.Current!;
        if (Stream is not null)
        {
            // The agent handles the parts during this call, even if it never has to wait for one.
            session.Scheduler.Root.Threads.NoteResumption();
        }

        ProviderAnswer answer;
        try
        {
            var isWhole = Stream is null || AnswerStream.WasUnfinished(session.Find(key.Value));
            if (
                !isWhole
                && await Stream!.ReceiveAsync(() => inner.GetStreamingResponseAsync(sent, sentOptions, token), token) is { } streamed
            )
            {
                return streamed;
            }

            var response = await (
                options?.ResponseFormat is null && AgentOptions?.ResponseFormat is not null
                    ? TypedIterations.SendAsync(inner, route, sent, sentOptions!, AgentOptions, token)
                    : inner.GetResponseAsync(sent, sentOptions, token)
            );
            answer = ProviderAnswer.Of(response, response.RawRepresentation is { } raw ? [raw] : [], scope.Key, scope.LastResponse);
        }
        catch (Exception error)
            when (error is not (OperationCanceledException or TransientFailure)
                && AnswerStream.IsProviders(error, scope)
                && ProviderErrors.Of(scope.LastResponse, error) is { } thrown
            )
        {
            var shouldRetry = session.Defaults.FollowsRetrySignals ? scope.LastResponse?.ShouldRetry : null;
            throw new CallFailedException(CallErrors.Read(thrown, scope.RetryAfter, shouldRetry), error) { IsStale = thrown.IsStale };
        }

        if (answer.Failure is not { } failure)
        {
            return route.Forwarded is { IsFree: true } ? answer with { Usage = new(0, 0) } : answer;
        }

        if (answer.Usage is { } usage && CostOf(answer, route) is { MicroUsd: var cost, Note: null })
        {
            scope.AddSpent(new Amount(cost, usage.Input + usage.Output));
        }

        throw new CallFailedException(CallErrors.Read(failure, scope.RetryAfter))
        {
            IsStale = failure is { IsStale: true, MayBeBilled: false },
        };
    }

    /// <summary>The recorded intent says which model has answered and why, so a replay reports the same.</summary>
    private void Answered(ChatResponse response, byte[]? arguments, List<ModelRoute> usable, bool isFresh)
    {
        session.UnansweredCalls?.Note(prompt, options, response);
        if (routes.Count == 1)
        {
            NoteStored(response, routes[0]);
            return;
        }

        var address = ModelAddress.In(arguments);
        var cause = arguments is null ? null : JsonNode.Parse(arguments)?[RecordedFallbacks.Cause]?.GetValue<string>();
        var candidates = usable.FindAll(route => (route.Index > 0) == (cause is not null));
        var route = candidates.Find(one => one.To == address) ?? candidates.Find(one => one.To.Model == address?.Model) ?? usable[0];
        NoteStored(response, route);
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

    private void NoteStored(ChatResponse response, ModelRoute route)
    {
        var hasLostMessages = response.AdditionalProperties?.Remove(LostMessages) is true;
        if (hasLostMessages)
        {
            session.Warn(
                "The provider does not have the stored response that the conversation continues, and the conversation has no whole copy of it. "
                    + "The model has answered without some of the earlier messages."
            );
        }

        session.Conversations.Stored.Note(prompt, options?.ConversationId, response, route.To, hasLostMessages);
    }

    /// <summary>Builds the intent's arguments. <see cref="PromptWriter"/> adds the prompt.</summary>
    private byte[] ArgumentsOf(ModelRoute route, string? cause)
    {
        var args = route.To.ToJson();
        TypedAnswerForms.AddTo(args, session.TypedAnswers);
        if (route.Index > 0)
        {
            args[RecordedFallbacks.Cause] = Text.Bounded(cause ?? "", 300);
        }

        return JsonSerializer.SerializeToUtf8Bytes(args, AgentJson.Options);
    }

    /// <summary>Adds tokens and cost to the outcome. They stay unknown, not zero, if the provider reports no usage or the model has no price.</summary>
    private JournalRecord WithUsage(JournalRecord record, ProviderAnswer answer, ModelRoute route)
    {
        var cost = CostOf(answer, route);
        return record with
        {
            Model = Text.Bounded(answer.Response.ModelId ?? "", 100),
            Detail = AnswerNotes.Of(answer.Response, session.ModelKeys.HasSkippedAnswers, cost?.Note),
            InputTokens = answer.Usage?.Input,
            OutputTokens = answer.Usage?.Output,
            CostMicroUsd = cost?.MicroUsd,
        };
    }

    private (long MicroUsd, string? Note)? CostOf(ProviderAnswer answer, ModelRoute route)
    {
        var (asked, answering) = (route.Lookup, route.Lookup with { Model = answer.Response.ModelId });
        var (ofAsked, ofAnswering) = (route.Price ?? session.Spending?.PriceOf(asked), session.Spending?.PriceOf(answering));
        if ((ofAsked ?? ofAnswering) is not { } price || answer.Usage is not { } usage)
        {
            return null;
        }

        // A deployment can have the name of one model and serve another.
        var isOther = route.Price is null && ofAnswering is not null && ofAnswering != price && asked.Undated != answering.Undated;
        return (usage with { IsUncertain = usage.IsUncertain || isOther }).CostAt(price);
    }
}
