using System.Text.Json;
using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Gives the agent the recorded form of a call's result, so that a replay gets the same value. A result with a divergent <see cref="ValueLoss"/> is the exception.</summary>
internal sealed class CallResults(StepJournal journal)
{
    /// <summary>The results of this execution's calls that the journal cannot restore, by key.</summary>
    private readonly SmallDictionary<string, object?> originals = new(StringComparer.Ordinal);

    /// <summary>Notes the result of a call whose outcome has been recorded.</summary>
    public void Returned<T>(EffectIntent intent, JournalRecord outcome, T result)
    {
        if (ResultSerializer.IsDivergent(outcome.Detail))
        {
            originals[intent.Key] = result;
        }
    }

    /// <exception cref="PermanentFailure">The result was not kept, or does not fit <typeparamref name="T"/>.</exception>
    public async Task<T> OfAsync<T>(EffectIntent intent, EffectState state)
    {
        var result = state.Elsewhere is { } reference ? await journal.ReadAsync(reference) : state.Result;
        if (result is null)
        {
            return typeof(T) == typeof(NoResult)
                ? default!
                : throw new PermanentFailure(
                    $"{intent.Tool.Id} was done, but {state.Detail ?? "its result was not kept"}. {RemedyFor(intent)}",
                    ReasonCode.ContractInvalid
                );
        }

        var json = JsonElement.Parse(result);
        if (state.Elsewhere is not null)
        {
            journal.Scheduler.ChangedPrompts?.Values.NoteResult([json]);
        }

        var loss = ResultSerializer.LossIn(state.Detail, typeof(T));
        T restored;
        try
        {
            restored =
                typeof(T) == typeof(JsonElement) ? (T)(object)json
                : json.ValueKind == JsonValueKind.Null ? default!
                : AgentValue.TryRead<T>(json, $"effects.{intent.Tool.Name}", ReadRules.Results, out var value, out var problem) ? value!
                : throw problem!;
        }
        catch (Exception error) when (loss is not null && error is not (PermanentFailure or OutOfMemoryException))
        {
            throw new PermanentFailure(Describe(loss, intent), ReasonCode.ContractInvalid);
        }

        if (loss is { Kind: LossKind.Unequal or LossKind.Hidden })
        {
            journal.Scheduler.Settings.WarnOrRefuse(new(Describe(loss, intent), loss.Kind));
        }

        return loss is { Kind: LossKind.Changed } ? Despite(loss, intent, json, restored) : restored;
    }

    /// <summary>Whether the refusal of a read's result ends the step even if the agent catches it. Plain JSON has no type that could lose anything.</summary>
    public bool EndsStep<T>(PermanentFailure refusal) =>
        journal.Defaults.RefusesHiddenState && refusal.ReasonCode == ReasonCode.ContractInvalid && typeof(T) != typeof(JsonElement);

    private static string RemedyFor(EffectIntent intent) =>
        intent.Model?.Operation switch
        {
            null => "Return what is small and can be written as JSON, for example a reference.",
            ModelCall.EmbeddingOperation => ModelCall.FewerEmbeddings,
            _ => ModelCall.ShorterAnswer,
        };

    private static string Describe(ValueLoss loss, EffectIntent intent) =>
        $"The journal cannot restore {(loss.Pointer.Length == 0 ? "" : $"the member {loss.Member} of ")}the result of {intent.Tool.Id}. {ValueLoss.Remedy}";

    /// <summary>The agent may never use the member, so only strict replay and strict checks refuse the result at once.</summary>
    private T Despite<T>(ValueLoss loss, EffectIntent intent, JsonElement recorded, T restored)
    {
        var isFirst = originals.TryGetValue(intent.Key, out var original);
        if (isFirst ? journal.Policy.RefusesLossyResults || journal.HasStrictChecks : loss.Persists(recorded, restored))
        {
            throw new PermanentFailure(Describe(loss, intent), ReasonCode.ContractInvalid);
        }

        journal.Scheduler.Settings.ReportDivergence(Describe(loss, intent));
        return original is T whole ? whole : restored;
    }
}
