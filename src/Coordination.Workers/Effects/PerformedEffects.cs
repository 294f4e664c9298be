using System.Globalization;
using System.Text.Json;
using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>The effects of a step that have succeeded or are in doubt, from all its attempts. They include nested effects and a model's tool calls.</summary>
public sealed class PerformedEffects
{
    private PerformedEffects(IReadOnlyList<PerformedEffect> all, IReadOnlyList<PerformedEffect> latestFirst) =>
        (All, LatestFirst) = (all, latestFirst);

    /// <summary>The effects in the order of their first calls.</summary>
    public IReadOnlyList<PerformedEffect> All { get; }

    /// <summary>The effects in the reverse order of their last calls.</summary>
    internal IReadOnlyList<PerformedEffect> LatestFirst { get; }

    /// <summary>Returns the effects of the tool with this name, whatever their major version.</summary>
    public IReadOnlyList<PerformedEffect> Of(string tool) => [.. All.Where(effect => effect.Tool == tool)];

    /// <summary>Returns the effects of a tool.</summary>
    /// <exception cref="PermanentFailure">The step has called another major version of the tool, whose arguments have another meaning.</exception>
    public IReadOnlyList<PerformedEffect> Of(EffectTool tool)
    {
        ArgumentNullException.ThrowIfNull(tool);
        var effects = Of(tool.Name);
        return effects.FirstOrDefault(effect => effect.Major != tool.Major) is { } other
            ? throw new PermanentFailure(
                $"The clean-up asks for the effects of {tool.Id}, but the step has called {other.Tool}@{other.Major}. Select them by name, and check their Major.",
                ReasonCode.ContractInvalid
            )
            : effects;
    }

    /// <summary>Whether an effect has changed something outside, or may have.</summary>
    internal static bool MayHaveActed(EffectState effect) =>
        effect is { Class: not EffectClass.Pure, Status: not (EffectStatus.Failed or EffectStatus.Retryable or EffectStatus.NotDone) };

    internal static async Task<PerformedEffects> ReadAsync(IEnumerable<JournalRecord> records, StepJournal journal)
    {
        List<PerformedEffect> all = [];
        foreach (var effect in EffectHistory.Of(records).Values.Where(MayHaveActed))
        {
            all.Add(new PerformedEffect(effect, effect.Elsewhere is { } reference ? await journal.ReadAsync(reference) : effect.Result));
        }

        var byKey = all.ToDictionary(effect => effect.Key, StringComparer.Ordinal);
        var called = records.Where(record => record is { Kind: JournalKind.Intent, Key: not null }).Select(record => record.Key!);
        var latestFirst = called.Reverse().Union(byKey.Keys, StringComparer.Ordinal).Select(byKey.GetValueOrDefault);
        return new PerformedEffects(all, [.. latestFirst.OfType<PerformedEffect>()]);
    }
}

/// <summary>An effect that has succeeded or is in doubt.</summary>
public sealed class PerformedEffect
{
    private readonly EffectState state;
    private readonly byte[]? result;

    internal PerformedEffect(EffectState state, byte[]? result)
    {
        (this.state, this.result) = (state, result);
        var at = state.Tool.LastIndexOf('@');
        (Tool, Major) = (state.Tool[..at], int.Parse(state.Tool.AsSpan(at + 1), CultureInfo.InvariantCulture));
    }

    /// <summary>The tool's <see cref="EffectTool.Name"/>.</summary>
    public string Tool { get; }

    /// <summary>The tool's <see cref="EffectTool.Major"/> version.</summary>
    public int Major { get; }

    /// <summary>The idempotency key of the call.</summary>
    public string Key => state.Key;

    /// <summary>Whether the call's outcome is unknown. It may have taken effect, or may still do so.</summary>
    public bool IsInDoubt => state.Status != EffectStatus.Succeeded || HasErrorResult;

    /// <inheritdoc cref="EffectTool.Id"/>
    internal string ToolId => state.Tool;

    /// <inheritdoc cref="EffectState.HasErrorResult"/>
    internal bool HasErrorResult => state.HasErrorResult(result);

    /// <summary>Whether no call of it can still take effect after its undo. A repeated idempotent call does not keep a lost one from arriving late.</summary>
    internal bool IsSettled =>
        !IsInDoubt && state is { WasInDoubt: false } and not { Class: EffectClass.Idempotent, MayHaveHappened: true };

    /// <summary>The arguments and the result as JSON, as far as the journal has them.</summary>
    internal (byte[]? Arguments, byte[]? Result) Kept => (state.Args, result);

    /// <summary>Reads the call's arguments. Those of a model's tool call are an object with one member for each parameter.</summary>
    /// <exception cref="PermanentFailure">They do not fit <typeparamref name="T"/>, or were too large for the journal.</exception>
    public T Arguments<T>() =>
        Read<T>(state.Args, "arguments", $"the journal keeps at most {EffectCalls.MaxArgs / 1024} KB of them. Use its key or its result");

    /// <summary>Reads the call's result.</summary>
    /// <exception cref="PermanentFailure">The effect is in doubt, or its result was not kept or does not fit <typeparamref name="T"/>.</exception>
    public T Result<T>() =>
        Read<T>(
            result,
            "result",
            IsInDoubt
                ? "its outcome is unknown. Check IsInDoubt, and use its key or its arguments"
                : "it was not kept. Use its key or its arguments"
        );

    private T Read<T>(byte[]? recorded, string part, string whyMissing)
    {
        if (recorded is null)
        {
            throw new PermanentFailure($"The clean-up cannot read the {part} of {state.Tool}: {whyMissing}.", ReasonCode.ContractInvalid);
        }

        var json = JsonSerializer.Deserialize<JsonElement>(recorded);
        return typeof(T) == typeof(JsonElement) ? (T)(object)json
            : json.ValueKind == JsonValueKind.Null && default(T) is null ? default!
            : AgentValue.TryRead<T>(json, $"effects.{Tool}.{part}", ReadRules.Results, out var value, out var problem) ? value!
            : throw problem!;
    }
}
