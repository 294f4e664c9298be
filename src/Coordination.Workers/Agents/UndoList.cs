using System.Runtime.ExceptionServices;
using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>An agent that declares how to undo its effects. That is both its clean-up and its compensation.</summary>
public interface IUndoingAgent
{
    /// <summary>Lists how to undo each kind of effect. The worker calls it before each execution, and before it undoes a step.</summary>
    void Undo(UndoList undo);
}

/// <summary>The functions that undo an agent's effects, by the effects' names.</summary>
public sealed class UndoList
{
    private const int MaxName = 95;

    private readonly Dictionary<string, (EffectClass Class, Func<PerformedEffect, string, CancellationToken, Task> Undo)> entries = new(
        StringComparer.Ordinal
    );

    internal UndoList() { }

    /// <summary>Declares the function that undoes the effects with this name. Each of its calls is the effect <c>undo-NAME</c>.</summary>
    /// <param name="tool">The name of the effects. For a <see cref="EffectTool.Major"/> other than 1, append it, as in <c>charge@2</c>.</param>
    /// <param name="effectClass">
    /// The class of the undoing call: idempotent, keyed or irreversible. Only an idempotent one is made for an effect that is still in doubt.
    /// </param>
    /// <param name="undo">Gets the effect, and the idempotency key of the undoing call.</param>
    /// <exception cref="ArgumentException">The name is invalid or was added before, or the class is another one.</exception>
    public UndoList Add(string tool, EffectClass effectClass, Func<PerformedEffect, string, CancellationToken, Task> undo)
    {
        ArgumentNullException.ThrowIfNull(undo);
        var problem =
            string.IsNullOrWhiteSpace(tool) || tool.Length > MaxName ? $"needs a name of 1 to {MaxName} characters"
            : effectClass is not (EffectClass.Idempotent or EffectClass.Keyed or EffectClass.Irreversible)
                ? "must be idempotent, keyed or irreversible"
            : !entries.TryAdd(tool, (effectClass, undo)) ? "is declared twice"
            : null;
        return problem is null
            ? this
            : throw new ArgumentException($"The undo of '{Text.Bounded(tool ?? "", 100)}' {problem}.", nameof(tool));
    }

    internal static UndoList Of(IUndoingAgent agent)
    {
        var undo = new UndoList();
        agent.Undo(undo);
        return undo;
    }

    internal IReadOnlyCollection<string> Tools => entries.Keys;

    internal IReadOnlyList<KeyValuePair<string, EffectClass>> Classes =>
        [.. entries.Select(entry => KeyValuePair.Create(entry.Key, entry.Value.Class))];

    /// <summary>Records the declarations in the journal of the step that is about to execute or to be undone.</summary>
    internal void NoteIn(AgentContext context) => context.SessionIfAny?.NoteUndos(Classes);

    /// <summary>Undoes the effects, the last one first. A failure does not keep the others from being undone, and is thrown afterwards.</summary>
    internal async Task RunAsync(PerformedEffects effects, AgentContext context)
    {
        NoteIn(context);
        WarnOfMisspelling(effects, context);
        var ofStep = await context.Session.UndosOfStepAsync();
        var owed = InOrder(effects, context)
            .Where(effect => DeclaredUndos.Mention(effect.Tool, Tools.Concat(ofStep.Keys)))
            .ToLookup(effect => MustWait(effect, context));
        List<EffectFailure> failures = [];
        foreach (var effect in owed[false])
        {
            await UndoAsync(effect, context, failures);
        }

        if (owed[true].Any())
        {
            var keys = owed[true].Select(effect => effect.Key).ToHashSet(StringComparer.Ordinal);
            var current = InOrder(await context.Session.CurrentEffectsOfStepAsync(), context)
                .Where(effect => keys.Contains(effect.Key))
                .ToList();
            // Waiting for all of them gives every replay the same order.
            RequireKnownOutcomes(current);
            foreach (var effect in current)
            {
                await UndoAsync(effect, context, failures);
            }
        }

        if (failures is [var first, ..])
        {
            ExceptionDispatchInfo.Throw(failures.Find(failure => failure.Code == ReasonCode.InDoubt) ?? first);
        }
    }

    /// <summary>An earlier build may have had other undos or another order, so the calls that it has begun come first.</summary>
    private static IEnumerable<PerformedEffect> InOrder(PerformedEffects effects, AgentContext context)
    {
        var begun = context.Session.BegunUndos().Index().ToLookup(one => one.Item.Key, one => one.Index);
        return effects.LatestFirst.OrderBy(effect => begun[effect.Key].FirstOrDefault(int.MaxValue));
    }

    private static void RequireKnownOutcomes(List<PerformedEffect> effects)
    {
        if (effects.Find(effect => effect.IsInDoubt) is { } open)
        {
            var doubt = open.HasErrorResult
                ? $"The tool '{open.Tool}' has answered its call {open.Key} with an error"
                : $"The effect '{open.Tool}' may not have happened";
            throw new PermanentFailure($"{doubt}, so it was not undone. Resolve it, and run `coordination runs undo`.", ReasonCode.InDoubt);
        }
    }

    private string? NameOfUndo(PerformedEffect effect, AgentContext context) =>
        DeclaredUndos.For(effect.ToolId, Tools, context.Session.Defaults);

    private string Missing(PerformedEffect effect) =>
        $"This build has no undo of '{DeclaredUndos.NameOfMissing(effect.ToolId, Tools)}', which the step owes. "
        + "Deploy one, and run `coordination runs undo`.";

    /// <summary>A call that is not idempotent, such as a refund, would be wrong if the effect has not happened.</summary>
    private bool MustWait(PerformedEffect effect, AgentContext context) =>
        effect.IsInDoubt && (NameOfUndo(effect, context) is not { } name || entries[name].Class != EffectClass.Idempotent);

    private async Task UndoAsync(PerformedEffect effect, AgentContext context, List<EffectFailure> failures)
    {
        var (name, begun) = (NameOfUndo(effect, context), context.Session.BegunUndos().FindAll(one => one.Key == effect.Key));
        if (name is null && begun.Count == 0)
        {
            // No call is recorded, because a person would have to allow the repeat of an irreversible one.
            failures.Add(
                new EffectFailure(JournalKind.UndoTool(effect.Tool), ReasonCode.NonRetryable, retryable: false, detail: Missing(effect))
            );
            return;
        }

        // An earlier build may have finished the undo that this one lacks.
        var (effectClass, undo) = name is null ? (begun[0].Class, (_, _, _) => throw new PermanentFailure(Missing(effect))) : entries[name];
        try
        {
            await context.Effect(
                new EffectTool(JournalKind.UndoTool(effect.Tool), effectClass)
                {
                    Scope = [JournalKind.UndoScope],
                    Releases = context.Session.Defaults.UndoReleasesGuards && effect.IsSettled ? effect.Key : null,
                },
                new { effect.Key },
                (key, token) => undo(effect, key, token)
            );
        }
        catch (EffectFailure failure) when (StepBackoff.BackoffIn(failure) is null)
        {
            failures.Add(failure);
        }
    }

    private void WarnOfMisspelling(PerformedEffects effects, AgentContext context)
    {
        var made = effects.All.Select(effect => effect.Tool).ToList();
        var named = Tools.Select(DeclaredUndos.ToolOf).ToList();
        foreach (var name in named.Except(made))
        {
            // Two swapped letters are two edits.
            if (made.Except(named).FirstOrDefault(tool => Nearest.Distance(name, tool) <= Math.Max(2, name.Length / 3)) is { } near)
            {
                context.Session.Warn(
                    $"The effect '{near}' has no undo, so it stands. The agent declares an undo of '{name}'; is that misspelt?"
                );
            }
        }
    }
}
