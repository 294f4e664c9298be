using System.Text;
using System.Text.Json.Serialization;

namespace Coordination.Workers;

/// <summary>A modifying request of an effect, as the journal stores it.</summary>
/// <param name="Number">Identifies it within the effect.</param>
/// <param name="Call">The effect's call that has sent it.</param>
/// <param name="Key">Its idempotency key.</param>
/// <param name="Address">The hash of <see cref="OutgoingRequest.Address"/>.</param>
/// <param name="Body">See <see cref="OutgoingRequest.Body"/>.</param>
/// <param name="Headers">See <see cref="OutgoingRequest.Headers"/>.</param>
internal sealed record RecordedRequest(int Number, int Call, string Key, string Address, string? Body, string[] Headers)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRefused { get; init; }
}

/// <summary>
/// Chooses the keys of one call's requests, so that a request has the same key in every call of its effect, and no other request has it.
/// The lock of <see cref="EffectRequests"/> guards it.
/// </summary>
/// <param name="effectKey">The effect's key.</param>
/// <param name="call">The number of this call.</param>
/// <param name="dismissedCalls">See <see cref="EffectState.DismissedCalls"/>.</param>
/// <param name="earlier">The requests of the earlier calls, in their order.</param>
internal sealed class KeyMatcher(string effectKey, int call, int dismissedCalls, IReadOnlyList<RecordedRequest> earlier)
{
    private const int DerivedKeyLength = 52;

    private readonly List<RecordedRequest> unmatched = [.. earlier];

    /// <summary>The earlier requests that were matched without an equal body.</summary>
    private readonly List<RecordedRequest> presumed = [];
    private readonly HashSet<string> taken = new(earlier.Select(one => one.Key), StringComparer.Ordinal);
    private int lastNumber = earlier.Select(one => one.Number).DefaultIfEmpty().Max();
    private int lastOrdinal;

    /// <summary>Whether the key comes from the effect's own or from <c>EffectKey</c>, and is therefore the same in every call.</summary>
    public bool IsDerived(string key) =>
        key.Contains(effectKey, StringComparison.Ordinal)
        || (key.Length == DerivedKeyLength && key.All(letter => letter is (>= 'A' and <= 'Z') or (>= '2' and <= '7')));

    /// <summary>Keeps other requests from getting the key.</summary>
    public void Reserve(string key) => taken.Add(key);

    /// <summary>Gives the request its key.</summary>
    /// <param name="request">The request.</param>
    /// <param name="brought">The key that it keeps, unless an earlier call has sent it with another.</param>
    /// <returns>
    /// The record to commit before it is sent, unless the journal already says that it may have acted; and whether it may be an earlier request that has
    /// changed, which its key would then repeat.
    /// </returns>
    public (RecordedRequest? Record, bool IsUnmatched) Assign(OutgoingRequest request, string? brought)
    {
        var address = RequestBodies.Hash(Encoding.UTF8.GetBytes(request.Address));
        var match = Match(request, brought, unmatched.FindAll(one => one.Address == address));
        var isUnmatched =
            (match is null && unmatched.Exists(MayHaveActed))
            || presumed.Exists(one => one.Address == address && (request.Body is null || one.Body == request.Body));
        if (match is null && brought is null)
        {
            // A request that has had no effect leaves its key to its successor, because a probe searches for that key.
            match = unmatched.Find(one => one.Address == address && !MayHaveActed(one) && IsDerived(one.Key));
        }

        request.Key = match?.Key ?? brought ?? NextKey();
        Reserve(request.Key);
        if (match is not null && unmatched.Remove(match) && MayHaveActed(match))
        {
            if (brought != match.Key || IsDerived(match.Key))
            {
                presumed.AddRange(request.Body is null || request.Body != match.Body ? [match] : []);
            }

            return (null, isUnmatched);
        }

        return (new RecordedRequest(match?.Number ?? ++lastNumber, call, request.Key, address, request.Body, request.Headers), isUnmatched);
    }

    private bool MayHaveActed(RecordedRequest request) => !request.IsRefused && request.Call > dismissedCalls;

    private RecordedRequest? Match(OutgoingRequest request, string? brought, List<RecordedRequest> atAddress)
    {
        var withKey = atAddress.Find(one => one.Key == brought);
        if (brought is not null && !IsDerived(brought))
        {
            if (withKey is not null)
            {
                return withKey;
            }

            // The agent calls a failed effect again. With the old key, the target would only repeat its refusal.
            atAddress.RemoveAll(one => one.IsRefused && one.Call <= dismissedCalls);
        }

        var equal = atAddress.FindAll(one => one.Body == request.Body);
        if (request.Body is null || equal.Count == 0)
        {
            return withKey ?? (equal is [var only] ? only : null);
        }

        // Equal bodies may go to different accounts, which a header names. Other headers differ in every call.
        var best = equal.MaxBy(one => (one.Headers.Intersect(request.Headers, StringComparer.Ordinal).Count(), MayHaveActed(one)))!;
        return MayHaveActed(best) || !equal.Exists(MayHaveActed) ? best : null;
    }

    private string NextKey()
    {
        string key;
        do
        {
            key = ++lastOrdinal == 1 ? effectKey : $"{effectKey}-{lastOrdinal}";
        } while (taken.Contains(key));

        return key;
    }
}
