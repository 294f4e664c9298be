using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Workers;

/// <summary>The calls of an agent's undos, which are announced among its tools. A host learns from them that a build can undo what an earlier one has left.</summary>
internal sealed class AnnouncedUndos(IServiceProvider services)
{
    private readonly ConcurrentDictionary<AgentAdapter, KeyValuePair<string, EffectClass>[]> known = new();

    public async Task LoadAsync(AgentAdapter adapter)
    {
        if (!adapter.Undoes || known.ContainsKey(adapter))
        {
            return;
        }

        try
        {
            await using var scope = services.CreateAsyncScope();
            known[adapter] =
            [
                .. adapter
                    .UndoClassesOf(scope.ServiceProvider)
                    .Select(undo => KeyValuePair.Create(JournalKind.UndoTool(DeclaredUndos.ToolOf(undo.Key)), undo.Value))
                    .DistinctBy(undo => undo.Key, StringComparer.Ordinal),
            ];
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The agent's steps report why it cannot be created. The next announcement tries again.
        }
    }

    public IEnumerable<KeyValuePair<string, EffectClass>> Of(AgentAdapter adapter) => known.GetValueOrDefault(adapter, []);
}
