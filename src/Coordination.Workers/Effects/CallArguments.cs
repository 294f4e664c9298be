using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>Makes sure that different arguments are different calls, and that equal ones find their recorded call.</summary>
internal static class CallArguments
{
    private const int HashLength = 32;

    /// <summary>What Pydantic writes for every secret.</summary>
    private const string Mask = "\"**********\"";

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

        // Of an SDK's value, only the JSON arrives. A model's arguments never had another form.
        if (
            args is JsonElement json
            && FunctionInvokingChatClient.CurrentContext is null
            && intent.Tool.Scope.FirstOrDefault(path => HidesItsValue(path.Split('.').Aggregate(json, (at, name) => at.At(name))))
                is { } hidden
        )
        {
            session.WarnOrRefuse(
                new CheckProblem(
                    $"Different effects of {intent.Tool.Id} would get one key: the JSON of '{hidden}', which its scope names, is an empty object or a masked secret. "
                        + "Name a text or a number that identifies the effect.",
                    LossKind.Hidden
                )
            );
        }
    }

    /// <summary>The same for the objects that code passes to a model's tool. The function's own serializer writes them.</summary>
    public static void Check(EffectSession session, AIFunction function, AIFunctionArguments arguments)
    {
        foreach (var (name, value) in arguments)
        {
            if (
                function.UnderlyingMethod?.GetParameters().FirstOrDefault(parameter => parameter.Name == name)?.ParameterType is { } type
                && type != typeof(object)
                && type.IsInstanceOfType(value)
                && !PlainValues.Includes(value, typeof(object), isUntyped: true)
                && ValueLoss.Try(() =>
                    JsonSerializer
                        .SerializeToElement(value, type, function.JsonSerializerOptions)
                        .Deserialize(type, function.JsonSerializerOptions)
                )
                    is { } copy
                && ValueLoss.Try(() => HiddenState.Difference(value, copy)) is not null
            )
            {
                session.WarnOrRefuse(
                    new CheckProblem(
                        $"Different calls of the tool {function.Name} would count as equal: JSON does not record its argument '{name}'. "
                            + "Add a converter for it to the function's JsonSerializerOptions.",
                        LossKind.Hidden
                    )
                );
            }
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

    /// <summary>JavaScript writes an object whose fields are all private as an empty one.</summary>
    private static bool HidesItsValue(JsonElement json) =>
        (json.ValueKind == JsonValueKind.Object && json.GetPropertyCount() == 0)
        || json.GetRawText().Contains(Mask, StringComparison.Ordinal);
}
