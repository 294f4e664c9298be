namespace Coordination.Store;

/// <summary>In embedded mode, the receiver's commit deletes the outbox row of the message that it handled.</summary>
internal static class Settlement
{
    /// <summary>Returns the delete statement, or null if there is no row to delete.</summary>
    public static Statement? Of(SqlDialect dialect, InboxKey? key) =>
        dialect.IsEmbedded && key is { Endpoint: { } endpoint } ? Of(dialect, key.Value.MessageId, endpoint) : null;

    public static Statement Of(SqlDialect dialect, Guid messageId, string endpoint) =>
        new(
            $"DELETE FROM {dialect.Table("outbox")} WHERE message_id = @message_id AND endpoint = @endpoint",
            ("message_id", messageId, ColumnKind.Uuid),
            ("endpoint", endpoint, ColumnKind.Text)
        );
}
