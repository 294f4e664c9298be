namespace Coordination.Client;

/// <summary>The message of the run that a journal record's commit marks as read.</summary>
/// <param name="Id">The message's id.</param>
/// <param name="Problem">Why the step skips it; null if the step receives it.</param>
internal sealed record MessageTake(string Id, string? Problem)
{
    /// <summary>With the messages' name, the tool of a record with the result of a check or a wait.</summary>
    public const string ResultPrefix = "message:";

    /// <summary>With the messages' name, the tool of a record that a step waits. The function <c>message_send</c> wakes steps by it.</summary>
    public const string WaitPrefix = "await:";
}
