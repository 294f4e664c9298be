namespace Coordination.Workers;

internal enum SendState
{
    /// <summary>It has been sent, and has no answer yet.</summary>
    Open,

    /// <summary>It has succeeded, but its sender has not read the answer yet.</summary>
    Unread,
    Done,

    /// <summary>It has certainly had no effect.</summary>
    Refused,

    /// <summary>It has failed, and may have had an effect.</summary>
    Unknown,
}

/// <summary>One modifying request of a call, with all the copies that a client makes of it. The lock of <see cref="EffectRequests"/> guards it.</summary>
internal sealed class OutgoingRequest
{
    public required HttpMethod Method { get; init; }
    public required string Host { get; init; }

    /// <summary>The method and the URL. Below a hedging handler it has no host, because the copies may go to others.</summary>
    public required string Address { get; init; }

    /// <summary>The hash of the body; null if it can be read only once.</summary>
    public required string? Body { get; init; }

    /// <summary>A short hash of each header, and one of the host.</summary>
    public required string[] Headers { get; init; }

    /// <inheritdoc cref="RequestBodies.IdentityOf"/>
    public required object? Content { get; init; }

    /// <inheritdoc cref="Hedging.SnapshotOf"/>
    public required object? Snapshot { get; init; }

    /// <summary>The idempotency key that the function or its client library has set.</summary>
    public required string? BroughtKey { get; init; }

    /// <summary>The key with which it is sent.</summary>
    public string? Key { get; set; }

    /// <summary>The commit of its key, before which no copy is sent.</summary>
    public Task Commit { get; set; } = Task.CompletedTask;

    public SendState State { get; set; }

    /// <summary>How many of its copies below <see cref="EffectHttpHandler"/> have reached the network and were not refused.</summary>
    public int LiveCopies { get; set; }

    /// <summary>What <see cref="EffectHttpHandler"/> gives to a copy, instead of sending it.</summary>
    public FailedRequest? Failure { get; set; }

    /// <summary>The host that has caused <see cref="Failure"/>.</summary>
    public string? FailedAt { get; set; }

    public static string HostOf(HttpRequestMessage message) => message.RequestUri is { IsAbsoluteUri: true } uri ? uri.Authority : "";

    public bool HasBodyOf(OutgoingRequest other) => Body is null ? Content == other.Content : Body == other.Body;

    /// <summary>Names it without its path, which may hold values.</summary>
    public override string ToString() => $"{Method} request to {Host}";
}
