using System.Collections.Concurrent;
using System.Text.Json;

namespace Coordination.Gateway;

/// <summary>
/// Takes the results that supply facts. An SDK records a result in a form of its own, from which it restores the classes. So it sends the plain
/// JSON after each delivery, and that counts only for a call which the engine has admitted.
/// </summary>
internal sealed class RemoteFacts
{
    private readonly ConcurrentDictionary<(long Scope, int Request), Action<JsonElement>> expected = [];

    public static RemoteFacts Of(RemoteExecution execution) => execution.State(() => new RemoteFacts());

    public void Expect(RemoteRequest call, Action<JsonElement> trust) => expected[(call.Scope.Id, call.Id)] = trust;

    /// <summary>Makes the request <c>result</c>.</summary>
    public void Take(RemoteRequest request)
    {
        if (expected.TryRemove((request.Scope.Id, request.Json.Count("target") ?? 0), out var trust))
        {
            trust(request.Json.Value("value"));
        }
    }
}
