using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Chooses the key of a model's tool call. Equal calls within one answer are one call, unless another act lies between them. Otherwise:
/// 1. a read is made again, unless it has failed three times since the step's last act or wait;
/// 2. an idempotent write is made again if another act lies between, or if it declares no scope;
/// 3. a write that its target has refused is made again under the limit of rule 1, if the tool allows that;
/// 4. any other write is made again only if it has no scope and a person has approved it again.
/// The scheduler's lock guards this class.
/// </summary>
internal sealed class RepeatedCalls(EffectSession session, StepHistory history)
{
    private const int MaxFailures = 3;

    /// <summary>The first request of each call in each answer. Function invocation passes one list of messages through all iterations of a conversation.</summary>
    private readonly Dictionary<(object Conversation, int Iteration, string Key), Request> ofAnswers = [];
    private readonly Dictionary<string, int> repetitions = new(StringComparer.Ordinal);

    /// <summary>Adds the key to a new request. With <paramref name="changesState"/>, equal calls of one answer count like those of two.</summary>
    public Request Allocate(
        Request request,
        EffectIntent first,
        FunctionInvocationContext? call,
        bool isApprovedAgain,
        bool isUndeclared,
        bool changesState = false
    )
    {
        request = request with { Value = first.ArgsHash };
        if (call is null)
        {
            return request with { Key = session.Repeats(first.Tool) ? KeyOf(first, Count(first)) : first.Key };
        }

        var twin = changesState ? null : ofAnswers.GetValueOrDefault((call.Messages, call.Iteration, first.Key));
        if (
            !isApprovedAgain
            && twin is not null
            && twin.Value == first.ArgsHash
            && !(session.Defaults.RepeatsToolCalls && history.LastAct?.Number > history.Find(twin.Key!)?.Number)
        )
        {
            return request with { Key = twin.Key, IsSuppressed = twin.IsSuppressed };
        }

        var made = Count(first);
        var last = made == 0 ? null : KeyOf(first, made - 1);
        var isNew =
            last is null
            || first.Tool.Class switch
            {
                EffectClass.Pure => FailuresInARow(first, made) < MaxFailures,
                _ when WasRefused(first, last) => FailuresInARow(first, made) < MaxFailures,
                EffectClass.Idempotent => HadArguments(last, first.ArgsHash)
                    && (isApprovedAgain || (isUndeclared && twin is null) || history.LastAct?.Key != last),
                _ => isApprovedAgain,
            };
        return Seen(request with { Key = KeyOf(first, isNew ? made : made - 1), IsSuppressed = !isNew }, first, call);
    }

    /// <summary>Adds a key of its own to a new request. A call that a changed path has left behind is the exception: it has been made already.</summary>
    public Request AllocateAnother(Request request, EffectIntent first)
    {
        var made = Count(first);
        var left = Enumerable
            .Range(0, history.Excused.Count == 0 ? 0 : made)
            .Select(repetition => KeyOf(first, repetition))
            .FirstOrDefault(key => history.FindLoaded(key) is { IsExcused: true } && !session.WasRequested(key));
        return request with { Key = left ?? KeyOf(first, made), Value = first.ArgsHash };
    }

    /// <summary>Adds the key to a new request that no model has made. Equal calls are one call, except a read after a write, and a refused write.</summary>
    public Request AllocateDirect(Request request, EffectIntent first)
    {
        var made = Count(first);
        var last = made == 0 ? null : history.Find(KeyOf(first, made - 1))!;
        var isNew =
            last is null
            || (first.Tool.Class == EffectClass.Pure && history.LastAct?.Number > last.Number)
            || (WasRefused(first, last.Request.Key!) && FailuresInARow(first, made) < MaxFailures);
        return request with { Key = KeyOf(first, isNew ? made : made - 1), Value = first.ArgsHash };
    }

    /// <summary>Notes a request, so that an equal call of the same answer shares its key.</summary>
    public Request Seen(Request request, EffectIntent first, FunctionInvocationContext? call)
    {
        if (call is not null)
        {
            ofAnswers.TryAdd((call.Messages, call.Iteration, first.Key), request);
        }

        return request;
    }

    private string KeyOf(EffectIntent first, int repetition) =>
        repetition == 0 ? first.Key
        : first.Rules is not null ? session.KeyAfter(first, repetition)
        : session.KeyedByArguments(first, repetition).Key;

    private int Count(EffectIntent first)
    {
        var id = first.Key + first.ArgsHash;
        return repetitions[id] = history.FirstUnused(repetitions.GetValueOrDefault(id), repetition => KeyOf(first, repetition));
    }

    private bool HadArguments(string key, string hash) =>
        history.Past?.Names.Has(DroppedNames.OfArguments(key, hash)) is true || history.Find(key)?.Request.Value == hash;

    private bool WasRefused(EffectIntent first, string last) =>
        first.Rules is { RepeatsRefusal: true } && !session.HasSucceeded(last) && session.Find(last) is { Status: EffectStatus.Failed };

    private int FailuresInARow(EffectIntent first, int made) =>
        Enumerable
            .Range(1, made)
            .Select(back => KeyOf(first, made - back))
            .TakeWhile(key => history.Past?.Names.HasSuccess(key) is not true)
            .Select(key => history.Find(key)!)
            .TakeWhile(state => session.Find(state.Request.Key!) is { } known && HasFailed(first, known) && !HasChangedSince(state.Number))
            .Sum(state => Math.Max(1, session.Find(state.Request.Key!)!.Failures));

    private static bool HasFailed(EffectIntent first, EffectState call) =>
        call.Status != EffectStatus.Succeeded || first.Rules?.IsError(call.Result) is true;

    /// <summary>Whether a wait has ended or an act may have happened since a request. Refused writes do not count, or two of them could alternate forever.</summary>
    private bool HasChangedSince(int number) =>
        history.LastWait >= number
        || history
            .ActsAfter(number)
            .Any(act => act.Kind != RequestKind.Effect || session.Find(act.Key!) is not { Status: EffectStatus.Failed });
}

/// <summary>What <see cref="RepeatedCalls"/> needs to know about the tools of a protocol.</summary>
/// <param name="IsError">Whether a recorded result reports an error.</param>
/// <param name="RepeatsRefusal">Whether a write that has certainly failed may be requested again.</param>
internal sealed record RepeatRules(Func<byte[]?, bool> IsError, bool RepeatsRefusal);
