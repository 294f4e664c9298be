namespace Coordination.Persistence;

/// <summary>Retention periods for settled rows. Open dead letters are retained until an operator resolves them.</summary>
public sealed class RetentionOptions
{
    /// <summary>The deduplication window, at least one hour. A message that arrives again after this time takes effect again, so the window must
    /// outlast any redelivery, dead-letter retry or replay.</summary>
    public TimeSpan Inbox { get; set; } = TimeSpan.FromDays(30);

    /// <summary>The retention period of redelivery counts. At least one hour.</summary>
    public TimeSpan Redeliveries { get; set; } = TimeSpan.FromDays(1);

    /// <summary>The retention period of a dead letter after it is retried, edited or discarded. At least one hour. Open ones are never deleted.</summary>
    public TimeSpan DeadLetters { get; set; } = TimeSpan.FromDays(30);

    /// <summary>Time between two sweeps.</summary>
    public TimeSpan Every { get; set; } = TimeSpan.FromMinutes(10);

    /// <summary>Rows removed in one statement, 1 to 5,000.</summary>
    public int BatchSize { get; set; } = 5_000;

    /// <summary>The pause between two statements of a sweep, so that retention does not starve other work.</summary>
    public TimeSpan Pause { get; set; } = TimeSpan.FromMilliseconds(100);

    internal IEnumerable<string> Problems(string owner)
    {
        if (Inbox < TimeSpan.FromHours(1))
        {
            yield return $"{owner}.Retention.Inbox is {Inbox}: at least one hour is needed, or redelivered messages take effect twice.";
        }

        if (Redeliveries < TimeSpan.FromHours(1))
        {
            yield return $"{owner}.Retention.Redeliveries is {Redeliveries}: at least one hour is needed.";
        }

        if (DeadLetters < TimeSpan.FromHours(1))
        {
            yield return $"{owner}.Retention.DeadLetters is {DeadLetters}: at least one hour is needed.";
        }

        if (Every <= TimeSpan.Zero)
        {
            yield return $"{owner}.Retention.Every is {Every}: it must be positive.";
        }

        if (BatchSize is < 1 or > 5_000)
        {
            yield return $"{owner}.Retention.BatchSize is {BatchSize}: 1 to 5,000 are allowed.";
        }

        if (Pause < TimeSpan.Zero)
        {
            yield return $"{owner}.Retention.Pause is {Pause}: it must not be negative.";
        }
    }
}
