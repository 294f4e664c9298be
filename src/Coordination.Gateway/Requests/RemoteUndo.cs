using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Gateway;

/// <summary>Makes the request <c>undo</c>: the engine's <see cref="UndoList"/>, whose functions are in the program.</summary>
internal static class RemoteUndo
{
    public static Task RunAsync(RemoteRequest request) =>
        request.Execution.Effects is { } effects
            ? ListOf(
                    request.Execution.Agent,
                    (effect, key, stop) => request.CallAsync(key, stop, more: new() { ["value"] = Describe(effect) })
                )
                .RunAsync(effects, request.Context)
            : throw new ArgumentException("Only a compensation or a clean-up can undo effects.", nameof(request));

    /// <exception cref="ArgumentException">The agent's <c>undo</c> is invalid.</exception>
    public static UndoList ListOf(JsonElement agent, Func<PerformedEffect, string, CancellationToken, Task> undo) =>
        agent
            .Value("undo")
            .AsMembers()
            .Aggregate(new UndoList(), (list, entry) => list.Add(entry.Name, RemoteTools.ClassOf(entry.Value.ToString()), undo));

    public static JsonObject Describe(PerformedEffect effect) =>
        new()
        {
            ["tool"] = effect.Tool,
            ["major"] = effect.Major,
            ["key"] = effect.Key,
            ["inDoubt"] = effect.IsInDoubt,
            ["arguments"] = effect.Kept.Arguments is { } arguments ? JsonNode.Parse(arguments) : null,
            ["result"] = effect.Kept.Result is { } result ? JsonNode.Parse(result) : null,
        };
}
