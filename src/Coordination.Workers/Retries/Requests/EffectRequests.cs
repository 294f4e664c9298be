using System.Net;
using System.Runtime.CompilerServices;
using System.Text;

namespace Coordination.Workers;

/// <summary>
/// Keeps the promise of an effect's class for the modifying HTTP requests of one call, whichever client sends them. It tells a copy from a new request,
/// withholds a copy that could act twice, and has <see cref="KeyMatcher"/> choose the key of a new one. <see cref="EffectHttpHandler"/> reports the
/// requests that pass through it, and <see cref="ResponseWatch"/> those that reach the network.
/// </summary>
internal sealed class EffectRequests(RequestSettings settings)
{
    private const string KeyRemedy = "Give each request a key of its own that is the same in every call, for example from EffectKey.";

    private static readonly HttpRequestOptionsKey<bool> Exempted = new("Coordination.Exempt");
    private static readonly AsyncLocal<OutgoingRequest?> InHandler = new();

    private readonly Lock gate = new();
    private readonly RequestBodies bodies = new();
    private readonly List<OutgoingRequest> requests = [];
    private readonly ConditionalWeakTable<HttpRequestMessage, OutgoingRequest> byMessage = [];
    private readonly List<(RecordedRequest Record, OutgoingRequest Request)> recorded = [];
    private volatile bool hasEnded;

    public bool IsStrict => settings.IsStrict;

    /// <summary>Why the effect is in doubt, however its function ends. The call sends no further request.</summary>
    public string? Doubt { get; private set; }

    /// <summary>Why the call is incomplete even if its function returns: a withheld request may have been no copy.</summary>
    public string? Gap { get; private set; }

    /// <summary>Why a keyed effect must not be repeated after an unknown outcome.</summary>
    public string? LostKey { get; private set; }

    /// <summary>For a client of the library, which judges its own requests.</summary>
    public static void Exempt(HttpRequestMessage message) => message.Options.Set(Exempted, true);

    public static bool Modifies(HttpMethod method) => method != HttpMethod.Get && method != HttpMethod.Head;

    /// <summary>Tells the code below the handler, in this async flow, which request it sends.</summary>
    public static void Handling(OutgoingRequest? request) => InHandler.Value = request;

    /// <summary>Returns the request if a handler above the caller has admitted it.</summary>
    public OutgoingRequest? Handled(HttpRequestMessage message) =>
        InHandler.Value is { Key: { } key } request && KeyIn(message) == key ? request : null;

    /// <summary>Decides about a request in the handler, and sets its key.</summary>
    /// <param name="message">The request.</param>
    /// <param name="olderKey">The key that older defaults give it.</param>
    /// <returns>Null if the request is of no concern. If it is withheld, the earlier request that it would repeat.</returns>
    public Task<(OutgoingRequest Request, bool IsWithheld)?> AdmitInHandlerAsync(HttpRequestMessage message, string? olderKey) =>
        AdmitAsync(message, isHandled: true, olderKey);

    /// <summary>Decides about a request that is about to reach the network. It blocks while it commits a key, unless the handler has done that.</summary>
    /// <returns>The callback for its end, with the parameters of <see cref="Ended"/>.</returns>
    /// <exception cref="HttpRequestException">The request must not be sent.</exception>
    public Action<HttpResponseMessage?, bool>? AdmitToNetwork(HttpRequestMessage message)
    {
        Action<HttpResponseMessage?, bool>? ended = null;
        if (Handled(message) is { } handled)
        {
            ended = AdmitCopy(handled);
        }
        else if (
            settings.IsAtMostOnce || (settings.Class == EffectClass.Keyed && KeyIn(message) is { } key && !settings.Keys.IsDerived(key))
        )
        {
            switch (AdmitAsync(message, isHandled: false, olderKey: null).GetAwaiter().GetResult())
            {
                case (var original, IsWithheld: true):
                    throw Withheld(original);
                case var (request, _):
                    ended = (response, wasNotSent) => Ended(request, response, wasNotSent);
                    break;
            }
        }

        if (ended is not null && settings is { IsAtMostOnce: true, IsStrict: true })
        {
            // SocketsHttpHandler itself resends a request without content if the connection closes before the answer.
            message.Content ??= new ByteArrayContent([]);
        }

        return ended;
    }

    /// <summary>Marks the run if a keyed effect relies on the handler for a key that it does not get.</summary>
    public void NoteUnkeyed(HttpRequestMessage message)
    {
        if (settings.Class == EffectClass.Keyed && Modifies(message.Method) && KeyIn(message) is null)
        {
            settings.Warn(
                $"Effect {settings.Tool} has sent a request without its key, because it has used HttpClient.Send. Use SendAsync, or name the defaults 0.7."
            );
        }
    }

    /// <summary>Judges what a program in another language has observed of its function, whose requests the worker cannot withhold.</summary>
    /// <param name="hasRandomKey">Whether it has sent an idempotency key that it has drawn itself.</param>
    /// <param name="hasResent">Whether it may have repeated a request.</param>
    public void NoteReported(bool hasRandomKey, bool hasResent)
    {
        if (hasRandomKey && settings.Class == EffectClass.Keyed)
        {
            var problem =
                $"Effect {settings.Tool} has sent a random idempotency key, so another call would act again. Pass the effect's key to the client library.";
            LostKey = IsStrict ? problem : null;
            settings.Warn(problem);
        }

        if (hasResent && settings.IsAtMostOnce)
        {
            settings.Warn(
                $"Effect {settings.Tool} must happen at most once, but seems to have sent a request again. Turn off the retries of its client."
            );
        }
    }

    public static HttpRequestException Withheld(OutgoingRequest original) =>
        new($"The {original} was not sent again, because the effect controls retries.");

    /// <summary>Notes the end of an admitted request.</summary>
    /// <param name="request">The request.</param>
    /// <param name="response">Null if it has got none.</param>
    /// <param name="wasNotSent">Whether it has found no connection.</param>
    public void Ended(OutgoingRequest request, HttpResponseMessage? response, bool wasNotSent)
    {
        lock (gate)
        {
            request.State =
                wasNotSent || IsRefusal(request, response) ? (request.LiveCopies == 0 ? SendState.Refused : SendState.Unknown)
                : (int?)response?.StatusCode is null or 408 or >= 500 ? SendState.Unknown
                : SendState.Unread;
            if (request.State != SendState.Unread)
            {
                return;
            }
        }

        response!.Content = new WatchedBody(response.Content, isWhole => BodyEnded(request, isWhole));
    }

    /// <summary>Ends the call. Work that its function has left running belongs to no effect.</summary>
    /// <param name="hasFailed">Whether another call may follow, which needs to know the refusals.</param>
    public void End(bool hasFailed)
    {
        lock (gate)
        {
            hasEnded = true;
            foreach (var (record, request) in recorded.Where(one => hasFailed && one.Request.State == SendState.Refused))
            {
                settings.NoteRefusal(record with { IsRefused = true }, request);
            }

            recorded.Clear();
        }
    }

    private async Task<(OutgoingRequest Request, bool IsWithheld)?> AdmitAsync(HttpRequestMessage message, bool isHandled, string? olderKey)
    {
        if (
            hasEnded
            || !Modifies(message.Method)
            || message.Method == HttpMethod.Connect
            || message.Options.TryGetValue(Exempted, out _)
            || await RequestBodies.AsksForTokenAsync(message.Content).ConfigureAwait(false)
        )
        {
            return null;
        }

        // Reading a file or foreign content is worth its cost only if a key depends on it.
        var isThorough = isHandled ? IsStrict || (olderKey is null && settings.Class == EffectClass.Keyed) : !settings.IsAtMostOnce;
        var request = Describe(message, await bodies.HashAsync(message.Content, isThorough).ConfigureAwait(false));
        List<string> warnings = [];
        try
        {
            lock (gate)
            {
                ThrowIfInDoubt();
                var original = byMessage.TryGetValue(message, out var same) ? same : requests.FindLast(one => IsCopy(request, one));
                if ((original is null ? Obstacle(request, warnings) : Obstacle(original, request, isHandled, warnings)) is { } obstacle)
                {
                    return (obstacle, true);
                }

                if (original is null)
                {
                    var (added, record) = (request, ChooseKey(request, isHandled, olderKey, warnings));
                    ThrowIfInDoubt();
                    // The caller may block its thread, so the commit must not need that thread.
                    request.Commit = record is null ? Task.CompletedTask : Task.Run(() => settings.CommitAsync(record, added));
                    requests.Add(request);
                }

                request = original ?? request;
                byMessage.AddOrUpdate(message, request);
            }
        }
        finally
        {
            warnings.ForEach(settings.Warn);
        }

        await request.Commit.ConfigureAwait(false);
        if (request.Key is { } key && key != KeyIn(message))
        {
            message.Headers.Remove(settings.KeyHeader);
            message.Headers.TryAddWithoutValidation(settings.KeyHeader, key);
        }

        return (request, false);
    }

    private OutgoingRequest Describe(HttpRequestMessage message, string? body)
    {
        var (uri, snapshot) = (message.RequestUri is { IsAbsoluteUri: true } absolute ? absolute : null, Hedging.SnapshotOf(message));
        var headers = message
            .Headers.NonValidated.Where(header => !header.Key.Equals(settings.KeyHeader, StringComparison.OrdinalIgnoreCase))
            .Select(header => $"{header.Key}:{header.Value}")
            .Append(uri?.Authority);
        return new OutgoingRequest
        {
            Method = message.Method,
            Host = OutgoingRequest.HostOf(message),
            Address = $"{message.Method} {(snapshot is null ? message.RequestUri : uri?.PathAndQuery)}",
            Body = body,
            // A hash this short does not reveal a credential.
            Headers = [.. headers.Select(header => RequestBodies.Hash(Encoding.UTF8.GetBytes(settings.EffectKey + header))[..6])],
            Content = bodies.IdentityOf(message.Content),
            Snapshot = snapshot,
            BroughtKey = KeyIn(message),
        };
    }

    private bool IsCopy(OutgoingRequest request, OutgoingRequest earlier)
    {
        if (earlier.State == SendState.Done || earlier.Address != request.Address)
        {
            return false;
        }

        if (request.Snapshot is not null && request.Snapshot == earlier.Snapshot && request.Content == earlier.Content)
        {
            return true;
        }

        var hasSameKey = request.BroughtKey == earlier.BroughtKey || request.BroughtKey == earlier.Key;
        return earlier.Host == request.Host
            && hasSameKey
            && request.HasBodyOf(earlier)
            && (
                request.BroughtKey is not null
                || earlier.State == SendState.Refused
                || (IsStrict && request.Content is not null && request.Content == earlier.Content)
            );
    }

    /// <summary>Returns the original if its copy must be withheld. Otherwise the original is open again.</summary>
    private OutgoingRequest? Obstacle(OutgoingRequest original, OutgoingRequest copy, bool isHandled, List<string> warnings)
    {
        var isWithheld = original.State switch
        {
            // A refused request may be corrected, for example with a new access token, or go to another host.
            SendState.Refused => original.FailedAt == copy.Host,
            SendState.Open or SendState.Unread when isHandled => true,
            SendState.Unknown when isHandled => IsStrict,
            _ => IsStrict && settings.IsAtMostOnce,
        };
        if (isWithheld)
        {
            return original;
        }

        if (original.State != SendState.Refused)
        {
            warnings.AddRange(settings.IsAtMostOnce ? [Duplicate(original)] : []);
            original.LiveCopies++;
        }

        (original.State, original.Failure, original.FailedAt) = (SendState.Open, null, null);
        return null;
    }

    /// <summary>Returns an earlier request because of which one that is not recognizably its copy must be withheld.</summary>
    private OutgoingRequest? Obstacle(OutgoingRequest request, List<string> warnings)
    {
        foreach (var earlier in requests.Where(one => one.State is SendState.Open or SendState.Unknown))
        {
            var hasOtherKey = request.BroughtKey is not null && earlier.BroughtKey is not null && request.BroughtKey != earlier.BroughtKey;
            if (earlier.Address != request.Address || earlier.Host != request.Host)
            {
                continue;
            }

            if (earlier.State == SendState.Open)
            {
                if (request.BroughtKey is null && request.HasBodyOf(earlier) && settings.Class != EffectClass.Idempotent)
                {
                    warnings.Add(
                        $"Effect {settings.Tool} has sent an equal {request} twice at the same time. If one is a client's copy, it has acted twice. "
                            + $"Otherwise: {KeyRemedy}"
                    );
                }
            }
            else if (settings.Class == EffectClass.Idempotent)
            {
                if (IsStrict && request.HasBodyOf(earlier))
                {
                    return earlier;
                }
            }
            else if (!hasOtherKey || request.Body is null || request.HasBodyOf(earlier))
            {
                if (IsStrict)
                {
                    Gap ??=
                        $"A {request} was withheld, because an earlier one to that address has an unknown outcome. Make them separate effects.";
                    return earlier;
                }

                warnings.Add(
                    settings.IsAtMostOnce
                        ? Duplicate(request)
                        : $"Effect {settings.Tool} has sent a {request} after one with an unknown outcome, so it may act twice. {KeyRemedy}"
                );
            }
        }

        return null;
    }

    /// <summary>Returns the record to commit before the request is sent, if it needs one.</summary>
    private RecordedRequest? ChooseKey(OutgoingRequest request, bool isHandled, string? olderKey, List<string> warnings)
    {
        var brought = request.BroughtKey;
        request.Key = brought ?? olderKey;
        if (!isHandled && settings.IsAtMostOnce)
        {
            return null;
        }

        var holder = request.Key is null
            ? null
            : requests.FindLast(one =>
                one.State != SendState.Refused && one.Host == request.Host && (one.Key == request.Key || one.BroughtKey == request.Key)
            );
        if (holder is not null)
        {
            if (brought is not null && holder.BroughtKey == brought && holder.Address == request.Address && request.HasBodyOf(holder))
            {
                // The function repeats a request with its key, and leaves the rest to the target.
                request.Key = holder.Key;
                return null;
            }

            if (IsStrict && brought == settings.EffectKey)
            {
                brought = null;
            }
            else if (holder.Address == request.Address && holder.State != SendState.Unknown)
            {
                Report(
                    $"Effect {settings.Tool} has a second {request} with the key of the first, so the target may ignore it. {KeyRemedy}",
                    warnings
                );
                return null;
            }
        }

        var isForeign = brought is not null && !settings.Keys.IsDerived(brought);
        if (
            IsStrict
                ? !isForeign && brought is not null && brought != settings.EffectKey
                : !isForeign || settings.Class != EffectClass.Keyed
        )
        {
            settings.Keys.Reserve(request.Key!);
            return null;
        }

        var (record, isUnmatched) = settings.Keys.Assign(request, brought);
        if (isUnmatched && settings.Class == EffectClass.Keyed)
        {
            Report(
                $"A {request} of effect {settings.Tool} matches none that an earlier call has sent, so it may act twice. {KeyRemedy}",
                warnings
            );
        }

        // Such an effect is called again only if nothing has happened, so its own keys need no record.
        if (record is null || Doubt is not null || (settings.IsAtMostOnce && !isForeign))
        {
            return null;
        }

        recorded.Add((record, request));
        return record;
    }

    /// <summary>Counts the copies that a resilience handler below <see cref="EffectHttpHandler"/> sends. They have the original's key.</summary>
    private Action<HttpResponseMessage?, bool> AdmitCopy(OutgoingRequest request)
    {
        bool isDuplicate;
        lock (gate)
        {
            isDuplicate = settings.IsAtMostOnce && request.LiveCopies > 0;
            request.LiveCopies += isDuplicate && IsStrict ? throw Withheld(request) : 1;
        }

        if (isDuplicate)
        {
            settings.Warn(Duplicate(request));
        }

        return (response, wasNotSent) =>
        {
            lock (gate)
            {
                request.LiveCopies -= wasNotSent || IsRefusal(request, response) ? 1 : 0;
            }
        };
    }

    private void BodyEnded(OutgoingRequest request, bool isWhole)
    {
        lock (gate)
        {
            if (request.State == SendState.Unread)
            {
                request.State = isWhole ? SendState.Done : SendState.Unknown;
            }
        }
    }

    /// <summary>A redirect that keeps the method has not executed the request either.</summary>
    private static bool IsRefusal(OutgoingRequest request, HttpResponseMessage? response) =>
        response is { StatusCode: var status }
        && (
            SentRequests.IsRefusal(status) || (status is HttpStatusCode.Moved or HttpStatusCode.Found && request.Method != HttpMethod.Post)
        );

    private void Report(string problem, List<string> warnings)
    {
        if (IsStrict)
        {
            Doubt = $"{problem} It was not sent.";
        }
        else
        {
            warnings.Add(problem);
        }
    }

    /// <summary>No client retries after this type of exception.</summary>
    private void ThrowIfInDoubt()
    {
        if (Doubt is not null)
        {
            throw new InvalidOperationException(Doubt);
        }
    }

    private string Duplicate(OutgoingRequest request)
    {
        settings.LogDuplicate(request);
        return $"Effect {settings.Tool} must happen at most once, but has sent a {request} again that may have acted. A retry or hedging handler, "
            + "or a client library, repeats it. Add EffectHttpHandler to that HttpClient as its last handler, or name the defaults 0.7.";
    }

    private string? KeyIn(HttpRequestMessage message) =>
        message.Headers.NonValidated.TryGetValues(settings.KeyHeader, out var values) ? values.ToString() : null;
}
