namespace Coordination.Client;

// The kinds whose tool is a prefix and a name: shown values, checkpoints, messages, model calls and undos.
internal static partial class JournalKind
{
    /// <summary>The name under which model calls are journaled, requested and stopped.</summary>
    public const string ModelName = "model";

    /// <summary>The tool of a model call.</summary>
    public const string ModelTool = ModelPrefix + "1";

    /// <summary>The only member of an undo's scope: the key of the effect that it reverses.</summary>
    public const string UndoScope = "key";

    private const string ModelPrefix = ModelName + "@";
    private const string UndoPrefix = "undo-";
    private const string ShownPrefix = "shown:";
    private const string CheckpointPrefix = "kept:";
    private const string TimeoutPrefix = "in time:";
    private const string MessagePrefix = "message:";
    private const string MessageWaitPrefix = "await:";

    /// <summary>Returns the tool of a decision whose result is a value that the agent shows.</summary>
    public static string ShownTool(string name) => ShownPrefix + name;

    /// <summary>Returns the name of the record's shown value; null if it has none, or if it has been erased.</summary>
    public static string? ShownNameIn(JournalRecord record) =>
        HasPrefix(record, ShownPrefix) && record.Result is not null ? NameAfterPrefix(record.Tool!) : null;

    /// <summary>Returns the tool of a decision whose result is a checkpoint.</summary>
    public static string CheckpointTool(string name) => CheckpointPrefix + name;

    /// <summary>Returns the name of the checkpoint in which a step without a history keeps the winner of a timeout.</summary>
    public static string CheckpointOfTimeout(string name) => TimeoutPrefix + name;

    /// <summary>Whether the record has a checkpoint's value, or the references to its <see cref="CheckpointPieces"/>.</summary>
    public static bool IsCheckpoint(JournalRecord record) =>
        HasPrefix(record, CheckpointPrefix) && (record.Result ?? record.Args) is not null;

    /// <summary>Whether the record is a checkpoint of the agent's own, and not that of a timeout.</summary>
    public static bool IsAgentsCheckpoint(JournalRecord record) =>
        HasPrefix(record, CheckpointPrefix) && !HasPrefix(record, CheckpointPrefix + TimeoutPrefix);

    /// <summary>Returns the tool of a decision with the result of a check or a wait for a message.</summary>
    public static string MessageTool(string name) => MessagePrefix + name;

    /// <summary>Returns the tool of a decision that a step waits for a message. The function <c>message_send</c> wakes steps by it.</summary>
    public static string MessageWaitTool(string name) => MessageWaitPrefix + name;

    /// <summary>Whether the record belongs to a check or a wait for a message. That of a skipped message has no arguments, and does not.</summary>
    public static bool IsReceive(JournalRecord record) =>
        (HasPrefix(record, MessagePrefix) || HasPrefix(record, MessageWaitPrefix)) && record.Args is not null;

    /// <summary>Returns the name in the tool of a shown value, a checkpoint or a message.</summary>
    public static string NameAfterPrefix(string tool) => tool[(tool.IndexOf(':', StringComparison.Ordinal) + 1)..];

    /// <summary>Returns the record's tool without the name after its prefix, which an agent may have built from its input.</summary>
    public static string? ErasedTool(JournalRecord record) =>
        record is { Key: null, Tool: { } tool } && tool.Split(':') is [var prefix, _, ..] ? $"{prefix}:{Erased.Text}" : record.Tool;

    /// <summary>Returns a tool without its version: <c>refund</c> for <c>refund@2</c>.</summary>
    public static string NameOfTool(string tool)
    {
        while (tool.LastIndexOf('@') is > 0 and var at && at < tool.Length - 1 && tool.AsSpan(at + 1).IndexOfAnyExceptInRange('0', '9') < 0)
        {
            tool = tool[..at];
        }

        return tool;
    }

    public static bool IsModelCall(string? tool) => tool is not null && NameOfTool(tool) == ModelName;

    /// <summary>Whether the record has the arguments of a model call.</summary>
    public static bool IsModelRequest(JournalRecord record) =>
        record is { Class: "pure", Args: not null, Tool: { } tool } && tool.StartsWith(ModelPrefix, StringComparison.Ordinal);

    /// <summary>Returns the name of the effect that undoes the effects with this name.</summary>
    public static string UndoTool(string name) => UndoPrefix + name;

    public static bool IsUndoTool(string name) => name.StartsWith(UndoPrefix, StringComparison.Ordinal);

    /// <summary>Returns the key of the effect that an undo reverses, given the undo's tool and stored scope; null for any other effect.</summary>
    public static string? UndoneKey(string? tool, string? scope) =>
        tool?.StartsWith(UndoPrefix, StringComparison.Ordinal) is true && scope?.Split('"') is [UndoScope + "=", var key, ""] ? key : null;

    private static bool HasPrefix(JournalRecord record, string prefix) =>
        record is { Kind: Decision, Key: null, Tool: { } tool } && tool.StartsWith(prefix, StringComparison.Ordinal);
}
