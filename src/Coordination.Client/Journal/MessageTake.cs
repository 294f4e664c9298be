namespace Coordination.Client;

/// <summary>The message of the run that a journal record's commit marks as read.</summary>
/// <param name="Id">The message's id.</param>
/// <param name="Problem">Why the step skips it; null if the step receives it.</param>
internal sealed record MessageTake(string Id, string? Problem);
