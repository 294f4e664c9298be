using System.Text.Json;

namespace Coordination.Workers;

// The values that agents show.
public sealed partial class RunClient
{
    /// <summary>Returns the value that a step of the run has last passed to <c>AgentContext.Show</c> under a name. It needs no worker.</summary>
    /// <returns>The default if nothing was shown, if the run is unknown or erased, or if this login may not watch it.</returns>
    /// <exception cref="JsonException">The value cannot be read as <typeparamref name="T"/>.</exception>
    public Task<T?> GetStateAsync<T>(Guid runId, string name, CancellationToken cancellationToken = default) =>
        CallerContext.Leave(async () => ShownState.Read<T>(await GetStateJsonAsync(runId, name, cancellationToken)));

    /// <summary>As <see cref="GetStateAsync{T}"/>. Null means that nothing was shown, whereas a shown null is a JSON null.</summary>
    internal Task<JsonElement?> GetStateJsonAsync(Guid runId, string name, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(name);
        return ShownState.FindAsync(units, runId, name, cancellationToken);
    }
}
