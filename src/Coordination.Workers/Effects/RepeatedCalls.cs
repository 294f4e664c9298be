using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Chooses the key of a model's tool call. Equal calls within one answer are one call. In a later answer:
/// 1. a read is made again, unless it has failed three times since the step's last act or wait;
/// 2. an idempotent write is made again if another act lies between, or if it declares no scope;
/// 3. any other write is made again only if it has no scope and a person has approved it again.
/// The scheduler's lock guards this class.
/// </summary>
internal sealed class RepeatedCalls(EffectSession session, StepHistory history)
{
    private const int MaxFailedReads = 3;

    /// <summary>The first request of each call in each answer. Function invocation passes one list of messages through all turns of a conversation.</summary>
    private readonly Dictionary<(object Conversation, int Turn, string Key), Request> ofAnswers = [];
    private readonly Dictionary<string, int> repetitions = new(StringComparer.Ordinal);

    /// <summary>Adds the key to a new request.</summary>
    public Request Allocate(Request request, EffectIntent first, FunctionInvocationContext? call, bool isApprovedAgain, bool isUndeclared)
    {
        request = request with { Value = first.ArgsHash };
        if (call is null)
        {
            return request with { Key = first.Key };
        }

        if (
            !isApprovedAgain
            && ofAnswers.GetValueOrDefault((call.Messages, call.Iteration, first.Key)) is { } twin
            && twin.Value == first.ArgsHash
        )
        {
            return request with { Key = twin.Key, IsSuppressed = twin.IsSuppressed };
        }

        var made = Count(first);
        var last = made == 0 ? null : history.Find(KeyOf(first, made - 1))!.Request;
        var isNew =
            last is null
            || first.Tool.Class switch
            {
                EffectClass.Pure => FailedReads(first, made) < MaxFailedReads,
                EffectClass.Idempotent => last.Value == first.ArgsHash && (isApprovedAgain || isUndeclared || history.LastAct != last),
                _ => isApprovedAgain,
            };
        return Seen(request with { Key = KeyOf(first, isNew ? made : made - 1), IsSuppressed = !isNew }, first, call);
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
        repetition == 0 ? first.Key : session.KeyedByArguments(first, repetition).Key;

    private int Count(EffectIntent first)
    {
        var id = first.Key + first.ArgsHash;
        var count = repetitions.GetValueOrDefault(id);
        while (history.Find(KeyOf(first, count)) is not null)
        {
            count++;
        }

        return repetitions[id] = count;
    }

    private int FailedReads(EffectIntent first, int made) =>
        Enumerable
            .Range(1, made)
            .Select(back => KeyOf(first, made - back))
            .TakeWhile(key => history.Find(key)!.Number > history.LastEvent && session.Find(key) is { Status: not EffectStatus.Succeeded })
            .Sum(key => Math.Max(1, session.Find(key)!.Failures));
}
