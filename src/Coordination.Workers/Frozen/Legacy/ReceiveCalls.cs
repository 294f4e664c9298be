using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Coordination.Workers;

/// <summary>
/// Matches an attempt's checks and waits for messages with the recorded ones. The calls of a branch for one name form a chain, so a changed prompt between them loses no
/// message, and parallel branches keep their own. A replay may skip an effect, or by a checkpoint the code around a key, so calls are counted separately there.
/// </summary>
internal sealed class ReceiveCalls
{
    /// <summary>A parallel branch that is about to replay its own call gets this long to do so, before another branch takes that call's result.</summary>
    private static readonly TimeSpan ForOtherBranches = TimeSpan.FromMilliseconds(300);

    private readonly Lock gate = new();
    private readonly LegacyValues values;
    private readonly TimeProvider time;
    private readonly AsyncLocal<ImmutableDictionary<string, Task<ReceiveCall>>?> previous = new();

    /// <summary>The recorded calls outside scopes that this attempt has not made yet, and all calls in scopes: the retry of an effect makes them again.</summary>
    private readonly Dictionary<ReceivePosition, List<ReceiveCall>> known;
    private readonly HashSet<ReceiveCall> made = [];
    private readonly ConditionalWeakTable<object, Dictionary<string, int>> counts = [];
    private int lastNumber;
    private long matchedAt;

    public ReceiveCalls(IEnumerable<JournalRecord> journal, LegacyValues values, TimeProvider time)
    {
        (this.values, this.time, matchedAt) = (values, time, time.GetTimestamp());
        var recorded = ReceiveCall.AllOf(journal);
        known = recorded.GroupBy(call => call.Position).ToDictionary(calls => calls.Key, calls => calls.ToList());
        lastNumber = recorded is [.., var last] ? last.Number : 0;
    }

    /// <summary>The calls without a key that received a message in an earlier attempt, and that this attempt has not made.</summary>
    public IReadOnlyList<ReceiveCall> LeftOut
    {
        get
        {
            lock (gate)
            {
                return
                [
                    .. known
                        .Values.SelectMany(calls => calls)
                        .Where(call => call is { Message: not null, HasKey: false } && !made.Contains(call))
                        .OrderBy(call => call.Number),
                ];
            }
        }
    }

    /// <summary>
    /// Returns the recorded call that the agent is making again, or a new one. It must be reached from the agent's code without an <c>async</c> method in between, which
    /// would undo the link to the branch's next call.
    /// </summary>
    public Task<ReceiveCall> NextAsync(string name, string? key)
    {
        if (key is not null || EffectScope.Current is not null)
        {
            var scope = Digest.Of($"{EffectScope.Current?.Key}\n{key}");
            var position = new ReceivePosition(name, scope, Count($"{name}\n{scope}"));
            lock (gate)
            {
                var call = (known.GetValueOrDefault(position) ?? (known[position] = [New(position, "", hasKey: key is not null)]))[0];
                made.Add(call);
                return Task.FromResult(call);
            }
        }

        var chains = previous.Value ?? ImmutableDictionary<string, Task<ReceiveCall>>.Empty;
        var next = InChainAsync(name, chains.GetValueOrDefault(name), ToolCall.CurrentId ?? values.Sequence);
        previous.Value = chains.SetItem(name, next);
        return next;
    }

    /// <summary>Counts from 0 how often something happens in the current call of an effect, or else in the attempt.</summary>
    public int Count(string what)
    {
        lock (gate)
        {
            var own = counts.GetValue((object?)EffectScope.Current ?? this, _ => new(StringComparer.Ordinal));
            return (own[what] = own.GetValueOrDefault(what) + 1) - 1;
        }
    }

    private async Task<ReceiveCall> InChainAsync(string name, Task<ReceiveCall>? before, string branch)
    {
        var position = new ReceivePosition(name, Scope: null, before is null ? 0 : (await before).Number);
        while (true)
        {
            TimeSpan pause;
            lock (gate)
            {
                if (known.GetValueOrDefault(position) is not { Count: > 0 } calls)
                {
                    return New(position, branch, hasKey: false);
                }

                var own = calls.FindIndex(call => call.Branch == branch);
                matchedAt = own >= 0 ? time.GetTimestamp() : matchedAt;
                pause = ForOtherBranches - time.GetElapsedTime(matchedAt);
                if (own >= 0 || pause <= TimeSpan.Zero)
                {
                    var call = calls[Math.Max(own, 0)];
                    calls.RemoveAt(Math.Max(own, 0));
                    return call;
                }
            }

            await Task.Delay(pause, time);
        }
    }

    private ReceiveCall New(ReceivePosition position, string branch, bool hasKey)
    {
        Mailbox.ThrowIfTooMany(lastNumber);
        return new()
        {
            Number = ++lastNumber,
            Position = position,
            Branch = branch,
            Effect = EffectScope.Current?.Keys.Last(),
            HasKey = hasKey,
        };
    }
}
