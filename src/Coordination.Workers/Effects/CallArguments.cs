using System.Text.Json;

namespace Coordination.Workers;

/// <summary>Makes sure that different arguments are different calls, and that equal ones find their recorded call.</summary>
internal static class CallArguments
{
    private const int HashLength = 32;

    /// <exception cref="PermanentFailure">The journal would lack a part of the arguments, and the step refuses that.</exception>
    public static void Check(EffectSession session, EffectIntent intent, object? args)
    {
        if (UnrecordedArguments.In(args, intent.GivenArgs, intent.Tool.Scope) is { } member)
        {
            var part = member.Length == 0 ? "them" : $"their member {member}";
            session.WarnOrRefuse(
                new CheckProblem(
                    $"Different arguments of {intent.Tool.Id} would count as equal: JSON does not record {part}. {ValueLoss.Remedy}",
                    LossKind.Hidden
                )
            );
        }
    }

    /// <summary>
    /// Releases up to 0.6 recorded a set in the order that it had in their process. Returns the arguments and the request's hash of such an effect, if
    /// the history has one that equals the intent.
    /// </summary>
    public static (JsonElement Args, string Hash)? RecordedUnsorted(EffectSession session, EffectIntent intent, object? args)
    {
        if (session.Defaults.SortsSets || session.Resumed.Count == 0 || !SetOrder.HasRandom(intent.GivenArgs, args, typeof(object)))
        {
            return null;
        }

        lock (session.Scheduler.Gate)
        {
            foreach (var state in session.Scheduler.History.Named(RequestKind.Effect, intent.Tool.Id).Where(one => !one.IsWithdrawn))
            {
                if (
                    state.Request is { Key: { } key, Hash: { Length: >= HashLength } hash }
                    && hash[HashLength..] == intent.RequestHash![HashLength..]
                    && session.Find(key)?.Args is { } stored
                    && JsonElement.Parse(stored) is var recorded
                    && CanonicalForms.Hashes(SetOrder.Apply(recorded, args, typeof(object), sortsAll: false))[0] == intent.ArgsHash
                )
                {
                    return (recorded, hash);
                }
            }
        }

        return null;
    }
}
