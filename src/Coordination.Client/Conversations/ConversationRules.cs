using System.Text;

namespace Coordination.Client;

/// <summary>The limits of conversations, and the texts of refusals. The database functions have the same limits. Pure.</summary>
internal static class ConversationRules
{
    /// <summary>The key of the label that gives each turn's run the id of its conversation.</summary>
    public const string Label = "conversation";

    /// <summary>The path of the problem that a host stores in place of a run, if a turn is cancelled or expires before its submission has arrived.</summary>
    public const string UnacceptedPath = "turn";

    /// <summary>The additional property that marks the <see cref="ActMessages"/> in a history.</summary>
    public const string UnfinishedMark = "coordination:unfinishedTurn";

    /// <summary>The member of a part's last message in which a worker keeps what is no message.</summary>
    public const string NotesMember = "coordination:notes";

    /// <summary>The member of a tool's notes with the state that the conversation gets if the effect stands and its turn does not complete.</summary>
    public const string StateNote = "conversationState";

    /// <summary>The additional property that holds the input of an interrupted turn as JSON, until an agent gives the message its text.</summary>
    public const string InterruptedInput = "coordination:interruptedInput";

    /// <summary>The note of an interrupted turn's cancellation.</summary>
    public const string InterruptionNote = "A later message has interrupted the turn.";

    /// <summary>The history keeps this many characters of the user's message among them.</summary>
    public const int MaxUnfinishedText = 16_000;

    public const int MaxInputBytes = 1024 * 1024;
    public const int MaxHistoryBytes = 8 * 1024 * 1024;

    /// <summary>What the database takes, so that the turn which fills a history keeps its answer.</summary>
    public const int MaxStoredHistoryBytes = 4 * MaxHistoryBytes;
    public const int MaxStateBytes = 32 * 1024;
    public const int MaxOpenTurns = 100;
    public const int MaxPage = 1_000;

    /// <summary>A submission has room for one more, which is <see cref="Label"/>.</summary>
    public const int MaxLabels = 7;
    private const int MaxNameLength = 200;

    /// <summary>Checks a key or a message id. The error never repeats the value, which may be personal data.</summary>
    public static void CheckName(string value, string parameter)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(value, parameter);
        if (value.Length > MaxNameLength || value.Any(char.IsControl) || Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(value)) != value)
        {
            throw new ArgumentException(
                $"The value must have 1 to {MaxNameLength} valid Unicode characters, and no control characters.",
                parameter
            );
        }
    }

    public static void CheckInput(string input)
    {
        if (BytesOf(input) is > MaxInputBytes and var bytes)
        {
            throw new ArgumentException(
                $"The message has {bytes:N0} bytes as JSON, and {MaxInputBytes:N0} are allowed. Store the content elsewhere and send a reference.",
                nameof(input)
            );
        }
    }

    /// <summary>Returns the refusal that a result stands for, or null if the conversation has the message.</summary>
    public static Exception? Refusal(NewTurn turn, SentTurn sent) =>
        sent.Outcome switch
        {
            SentTurn.Stored or SentTurn.Repeat or SentTurn.Unaccepted => null,
            SentTurn.Deleted => new ConversationException(
                ConversationRefusal.Deleted,
                $"The message was sent before as run {sent.RunId}, and its conversation has been deleted. It is not answered again, so acknowledge a redelivery."
            ),
            SentTurn.Erased => new ConversationException(
                ConversationRefusal.Erased,
                "A message with this id was erased. It is not answered again, so acknowledge a redelivery, and use a new id for a new message."
            ),
            SentTurn.IdConflict => new ConversationException(
                ConversationRefusal.IdConflict,
                $"The message id belongs to run {sent.RunId}, which has another input. Use a new id for a new message."
            ),
            SentTurn.Busy => Busy(sent.OpenTurn!.Value, sent.RunId!.Value),
            SentTurn.Backlog => new ConversationException(
                ConversationRefusal.Backlog,
                $"The conversation has {MaxOpenTurns} turns that have not ended, which is the limit. Send the message again when one has ended."
            ),
            SentTurn.TooManyLabels => new ConversationException(
                ConversationRefusal.TooManyLabels,
                $"A conversation keeps the labels of all its messages, and can have {MaxLabels}. Send the message without new labels."
            ),
            SentTurn.OtherTenant => new InvalidOperationException(
                $"This team does not belong to tenant '{turn.To.Tenant}'. Pass its tenant to Conversation."
            ),
            _ => new InvalidOperationException($"The conversation refused the message: {sent.Outcome}."),
        };

    public static ConversationException Busy(int turn, Guid runId) =>
        new(ConversationRefusal.Busy, $"Turn {turn} (run {runId}) has not ended. Send the message again when it has, or interrupt it.")
        {
            OpenTurn = turn,
            OpenRunId = runId,
        };

    /// <summary>Returns the labels of a turn's run.</summary>
    public static IReadOnlyList<string> LabelsOf(Guid conversationId, IEnumerable<string> kept) => [$"{Label}={conversationId}", .. kept];

    public static string NoRerun(Guid runId) =>
        $"Run {runId} is a turn of a conversation, and cannot be run again. Send its message again with a new id.";

    private static long BytesOf(string? json) => Encoding.UTF8.GetByteCount(json ?? "");
}
