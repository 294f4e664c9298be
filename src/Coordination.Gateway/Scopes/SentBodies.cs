using System.Collections.Concurrent;
using System.Text.Json.Nodes;

namespace Coordination.Gateway;

/// <summary>The bodies of one scope's requests, from their arrival until their requests are made. A live request follows its body, and a replayed one has none.</summary>
internal sealed class SentBodies
{
    private readonly ConcurrentDictionary<int, TaskCompletionSource<byte[]>> bodies = new();

    public void Add(int request, byte[] body) => Of(request).TrySetResult(body);

    public bool Has(RemoteRequest request) => bodies.ContainsKey(request.Id);

    /// <summary>Removes the request's body. Asks the program for one that it has not sent.</summary>
    public async Task<byte[]> TakeAsync(RemoteRequest request, CancellationToken cancellationToken)
    {
        var body = Of(request.Id).Task;
        if (!body.IsCompleted)
        {
            request.Send("needsBody", new JsonObject());
        }

        var bytes = await body.WaitAsync(cancellationToken);
        bodies.TryRemove(request.Id, out _);
        return bytes;
    }

    private TaskCompletionSource<byte[]> Of(int request) =>
        bodies.GetOrAdd(request, _ => new(TaskCreationOptions.RunContinuationsAsynchronously));
}
