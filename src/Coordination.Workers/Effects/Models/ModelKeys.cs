namespace Coordination.Workers;

/// <summary>The journal key of one call of a model.</summary>
internal sealed record ModelKey(string Value, string PromptHash);

/// <summary>
/// Finds the journal record of a call of a model. A record belongs to a prompt and to the model that its intent addresses. Equal prompts have
/// consecutive ordinals, and an attempt gives each record to one call. The key itself does not contain the model, so that workers of earlier releases
/// find the same records.
/// </summary>
internal sealed class ModelKeys(EffectLedger ledger, Func<string, int, string> keyOf)
{
    /// <summary>Ordinals of calls that never wrote their intent leave gaps; no step starts more equal calls at once than this.</summary>
    private const int MaxGap = 10_000;

    private readonly Lock gate = new();
    private readonly HashSet<string> taken = new(StringComparer.Ordinal);

    /// <summary>The taken keys that belong to recorded requests which this execution has not made.</summary>
    private readonly HashSet<string> reserved = new(StringComparer.Ordinal);

    /// <summary>The calls that have ended without a response in this attempt. Sending the same prompt to the same model continues such a call.</summary>
    private readonly Dictionary<string, ModelAddress> unanswered = new(StringComparer.Ordinal);

    /// <summary>For the hash of a prompt, the one under which it is recorded with other <see cref="LineEnds"/>.</summary>
    private readonly Dictionary<string, string> respelled = new(StringComparer.Ordinal);

    /// <summary>The keys of the calls that earlier attempts have made, by their prompts' hashes.</summary>
    private ILookup<string?, string>? earlier;

    /// <summary>In an offline replay, a client that names no model stands for the recorded one, and endpoints do not count.</summary>
    public bool IsOffline { get; init; }

    /// <summary>Whether the journal has answers that this attempt has not asked for, as when its prompts contain the time. Each replay then pays again.</summary>
    public bool HasUnusedAnswers
    {
        get
        {
            lock (gate)
            {
                return ledger
                    .LoadedWhere(call => call.Status == EffectStatus.Succeeded && JournalKind.IsModelCall(call.Tool))
                    .Any(call => IsUnused(call.Key));
            }
        }
    }

    /// <summary>
    /// Like <see cref="HasUnusedAnswers"/>, without the answers that a correct replay skips: those before the last checkpoint, and those inside an effect.
    /// </summary>
    public bool HasSkippedAnswers
    {
        get
        {
            lock (gate)
            {
                return Enumerable
                    .Range(1, ledger.Resumed.Count)
                    .Select(back => ledger.Resumed[^back])
                    .TakeWhile(record => !JournalKind.IsCheckpoint(record))
                    .Any(record =>
                        record is { Model: not null, Key: { } key } && IsUnused(key) && ledger.Find(key) is { IntentDetail: null }
                    );
            }
        }
    }

    /// <summary>The record of this prompt and model that is next in line; null if there is none.</summary>
    /// <param name="hash">The prompt's hash.</param>
    /// <param name="to">The model that the call addresses, and its fallbacks.</param>
    /// <param name="only">Limits the records that count.</param>
    public ModelKey? TakeRecorded(string hash, List<ModelAddress> to, Func<EffectState, bool>? only = null)
    {
        lock (gate)
        {
            var records = InOrder(hash)
                .FindAll(call => only?.Invoke(call) is not false && to.Exists(one => IsSameModel(call, one)) && IsSameScope(call));
            var found =
                records.Find(call =>
                    !unanswered.ContainsKey(call.Key) && to.Exists(one => IsSameModel(call, one) && IsSameEndpoint(call, one))
                )
                ?? records.Find(call => unanswered.TryGetValue(call.Key, out var asked) && to.Contains(asked))
                // Workers may reach one model through different endpoints. Its response counts for all of them, and its failure does not.
                ?? records.Find(call => call.Status == EffectStatus.Succeeded);
            return found is not null && taken.Add(found.Key) ? new ModelKey(found.Key, hash) : null;
        }
    }

    public bool HasCall(Func<EffectState, bool> condition) => ledger.Where(condition).Count > 0;

    /// <summary>Orders the hashes of a prompt's <see cref="CanonicalForms"/> for lookups. The verbatim one counts only if the journal has it.</summary>
    /// <param name="hashes">The hashes.</param>
    /// <param name="withOtherLineEnds">They are computed only if the prompt is new, and a recorded one has not been asked for.</param>
    public string[] Candidates(string[] hashes, IEnumerable<string> withOtherLineEnds) =>
        hashes is [var canonical, var verbatim] && (ledger.Mentions(verbatim) || ledger.Mentions(keyOf(verbatim, 1)))
            ? [verbatim, canonical]
            : [AsRecorded(hashes[0], withOtherLineEnds)];

    /// <summary>The key for a call that the journal does not have.</summary>
    public ModelKey TakeNew(string hash)
    {
        lock (gate)
        {
            var key = Keys(hash).First(key => ledger.Find(key) is null && taken.Add(key));
            return new ModelKey(key, hash);
        }
    }

    /// <summary>Reserves a key that the history has allocated.</summary>
    public void Reserve(string key)
    {
        lock (gate)
        {
            taken.Add(key);
            reserved.Add(key);
        }
    }

    public void Take(string key)
    {
        lock (gate)
        {
            taken.Add(key);
            reserved.Remove(key);
        }
    }

    /// <summary>Notes the calls that a checkpoint has skipped. No replay asks for their answers, so they are not unused.</summary>
    public void Skip(IEnumerable<string> keys)
    {
        lock (gate)
        {
            reserved.ExceptWith(keys);
        }
    }

    /// <summary>Frees the key of a call that has ended without a response.</summary>
    public void Release(ModelKey key, ModelAddress to)
    {
        lock (gate)
        {
            taken.Remove(key.Value);
            unanswered[key.Value] = to;
        }
    }

    private string AsRecorded(string hash, IEnumerable<string> others)
    {
        lock (gate)
        {
            var calls = earlier ??= ledger
                .LoadedWhere(call => JournalKind.IsModelCall(call.Tool))
                .ToLookup(string? (call) => call.ArgsHash, call => call.Key, StringComparer.Ordinal);
            if (respelled.TryGetValue(hash, out var known))
            {
                return known;
            }

            if (calls.Contains(hash) || (reserved.Count == 0 && !calls.Any(keys => keys.Any(IsUnused))) || IsReserved(hash))
            {
                return hash;
            }

            return others.FirstOrDefault(other => calls[other].Any(IsUnused) || IsReserved(other)) is { } found
                ? respelled[hash] = found
                : hash;
        }

        // A call that waited for a budget or a backend is in the history, and has no intent yet.
        bool IsReserved(string one) => reserved.Contains(keyOf(one, 1));
    }

    private bool IsUnused(string key) => !taken.Contains(key) || reserved.Contains(key);

    /// <summary>Passes over the keys of dropped calls, which are taken.</summary>
    private IEnumerable<string> Keys(string hash)
    {
        for (var ordinal = 1; ; ordinal++)
        {
            ordinal = ledger.Past?.Names.NextAbsent(ordinal, one => keyOf(hash, one)) ?? ordinal;
            yield return keyOf(hash, ordinal);
        }
    }

    /// <summary>A replay skips finished effects, so a call must not take the record of an equal call inside another effect.</summary>
    private static bool IsSameScope(EffectState call) =>
        ModelAddress.In(call.Args) is not { IsLegacy: false } || call.IntentDetail == NestedEffects.Detail(note: null, EffectScope.Current);

    /// <summary>Returns the calls of a prompt that are not taken, by their ordinals.</summary>
    private List<EffectState> InOrder(string hash)
    {
        var calls = ledger.LoadedWhere(call => call.ArgsHash == hash && JournalKind.IsModelCall(call.Tool));
        var free = calls.Where(call => !taken.Contains(call.Key)).ToDictionary(call => call.Key, StringComparer.Ordinal);
        return [.. Keys(hash).Take(calls.Count + MaxGap).Select(free.GetValueOrDefault).OfType<EffectState>().Take(free.Count)];
    }

    // The first release recorded no address.
    private bool IsSameModel(EffectState call, ModelAddress to) =>
        ModelAddress.In(call.Args) is not { } asked
        || (IsOffline ? (to.Model ?? asked.Model) == asked.Model : (asked.Model, asked.Provider) == (to.Model, to.Provider));

    private bool IsSameEndpoint(EffectState call, ModelAddress to) =>
        IsOffline || ModelAddress.In(call.Args) is not { IsLegacy: false } asked || asked.Endpoint == to.Endpoint;
}
