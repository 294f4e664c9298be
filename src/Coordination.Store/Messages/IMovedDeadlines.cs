namespace Coordination.Store;

/// <summary>Accounts for pauses: a message keeps the deadline it was sent with, although a pause may since have extended the deadline of its work.</summary>
internal interface IMovedDeadlines
{
    /// <summary>Returns the maximum by which a deadline set at the given time may have been extended.</summary>
    ValueTask<TimeSpan> SinceAsync(DateTimeOffset since, CancellationToken cancellationToken);
}
