using Microsoft.Extensions.Options;

namespace Coordination.Persistence;

/// <summary>Settings for outbox delivery.</summary>
public sealed class OutboxOptions
{
    /// <summary>The maximum number of messages in flight to the broker or to local endpoints, 1 to 100,000. Further messages wait in the table.</summary>
    public int MaxInFlight { get; set; } = 10_000;

    /// <summary>
    /// Messages for an endpoint of the same process are handed over in memory instead of travelling through the broker. Their rows stay until the receiver
    /// has committed.
    /// </summary>
    public bool HandOver { get; set; } = true;

    /// <summary>The maximum number of rows per claim of the sweep, 1 to 5,000. If more are due, the next claim follows immediately.</summary>
    public int SweepBatch { get; set; } = 100;

    /// <summary>The longest interval between two polls of the table, 50 ms to 1 minute. A process that hosts runs uses 100 ms.</summary>
    public TimeSpan SweepInterval { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a claimed row belongs to the instance that claimed it. 1 second to 10 minutes; above <see cref="PublishTimeout"/>. A timer is claimed for 8 seconds at most.</summary>
    public TimeSpan Lease { get; set; } = TimeSpan.FromSeconds(20);

    /// <summary>The timeout of each publish. After it, the outcome is unknown and the message is sent again with the same id.</summary>
    public TimeSpan PublishTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>The number of rejections by the broker after which a message becomes a dead letter. 1 to 100.</summary>
    public int MaxAttempts { get; set; } = 12;

    /// <summary>The initial backoff after a rejection. It doubles up to a minute, so with the defaults a message is parked after about four minutes.</summary>
    public TimeSpan RetryDelay { get; set; } = TimeSpan.FromMilliseconds(250);

    /// <summary>Embedded mode: how long a message handed over in memory may stay unhandled before it is handed over again.</summary>
    public TimeSpan HandOverLease { get; set; } = TimeSpan.FromMinutes(10);

    internal IEnumerable<string> Problems()
    {
        if (MaxInFlight is < 1 or > 100_000)
        {
            yield return "Outbox:MaxInFlight must be 1 to 100,000.";
        }

        if (SweepBatch is < 1 or > 5_000)
        {
            yield return "Outbox:SweepBatch must be 1 to 5,000.";
        }

        if (SweepInterval < TimeSpan.FromMilliseconds(50) || SweepInterval > TimeSpan.FromMinutes(1))
        {
            yield return "Outbox:SweepInterval must be 50 ms to 1 minute.";
        }

        if (Lease <= PublishTimeout || Lease > TimeSpan.FromMinutes(10))
        {
            yield return "Outbox:Lease must be longer than Outbox:PublishTimeout and at most 10 minutes.";
        }

        if (MaxAttempts is < 1 or > 100)
        {
            yield return "Outbox:MaxAttempts must be 1 to 100.";
        }
    }
}

internal sealed class OutboxOptionsValidation : IValidateOptions<OutboxOptions>
{
    public ValidateOptionsResult Validate(string? name, OutboxOptions options) =>
        options.Problems().ToList() is { Count: > 0 } problems ? ValidateOptionsResult.Fail(problems) : ValidateOptionsResult.Success;
}
