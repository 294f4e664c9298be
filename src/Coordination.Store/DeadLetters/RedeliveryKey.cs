namespace Coordination.Store;

/// <summary>The key under which the redeliveries of a message to an endpoint are counted.</summary>
internal static class RedeliveryKey
{
    // Stored counts are keyed by this name, so it must not change.
    private const string Name = "Coordination.Persistence.Guard";

    public static InboxKey Of(string endpoint, Guid messageId) =>
        new(ConsumerId.Of(endpoint, Name, Name), messageId) { Endpoint = endpoint };
}
