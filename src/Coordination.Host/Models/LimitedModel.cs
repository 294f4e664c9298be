using System.Runtime.CompilerServices;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Host.Models;

/// <summary>
/// Sits between the journal and the SDK during one probe. It limits the number and the time of the calls, and makes every error permanent, so that the
/// worker neither retries nor waits. The SDK's exception goes no further, because it may quote the key.
/// </summary>
internal sealed class LimitedModel(IChatClient sdk, ModelServer server, int mostCalls, TimeSpan timeout) : DelegatingChatClient(sdk)
{
    public int Calls { get; private set; }

    public CallFault? Fault { get; private set; }

    /// <summary>Whether the probe wanted more calls than it may make.</summary>
    public bool IsExhausted { get; private set; }

    public override async Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        using var limit = Begin(cancellationToken);
        return await WatchAsync(() => base.GetResponseAsync(messages, options, limit.Token), limit.Token, cancellationToken);
    }

    public override async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        using var limit = Begin(cancellationToken);
        await using var parts = base.GetStreamingResponseAsync(messages, options, limit.Token).GetAsyncEnumerator(limit.Token);
        while (await WatchAsync(() => parts.MoveNextAsync().AsTask(), limit.Token, cancellationToken))
            yield return parts.Current;
    }

    /// <summary>The next probe uses the same SDK.</summary>
    protected override void Dispose(bool disposing) => base.Dispose(disposing: false);

    private CancellationTokenSource Begin(CancellationToken cancellationToken)
    {
        IsExhausted = Calls == mostCalls;
        if (IsExhausted)
            throw new PermanentFailure($"No usable answer after {mostCalls} call(s).");
        Calls++;
        var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout);
        return limit;
    }

    private async Task<T> WatchAsync<T>(Func<Task<T>> call, CancellationToken limit, CancellationToken cancellationToken)
    {
        try
        {
            return await call();
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            Fault = limit.IsCancellationRequested ? CallFault.TimedOut(timeout) : CallFault.Of(error, server);
            throw new PermanentFailure(Fault.Detail);
        }
    }
}
