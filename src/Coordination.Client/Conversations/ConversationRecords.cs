namespace Coordination.Client;

/// <summary>Identifies a conversation among those of the caller's team.</summary>
internal sealed record ConversationKey(string Tenant, string AgentType, string Key);

/// <summary>A message on its way into a conversation.</summary>
/// <param name="To">The conversation.</param>
/// <param name="MessageId">The sender's id of the message.</param>
/// <param name="Input">The input as JSON.</param>
/// <param name="InputHashes">From <see cref="InputIdentity.HashesOf"/>.</param>
/// <param name="Labels">Each is <c>key=value</c>.</param>
internal sealed record NewTurn(
    ConversationKey To,
    string MessageId,
    string Input,
    IReadOnlyList<string> InputHashes,
    IReadOnlyList<string> Labels
)
{
    /// <summary>The submission of the turn's run as JSON, which a host sends again if the first one is lost.</summary>
    public string? Submission { get; init; }
    public WhenBusy WhenBusy { get; init; }
    public ConversationBudget? Budget { get; init; }

    /// <summary>Whether the conversation keeps the message of every turn from now on, however the turn ends. A team's login cannot set it.</summary>
    public bool KeepsMessages { get; init; }

    /// <summary>Adds a change to the commit that stores the turn, under the conversation's lock. It may throw to refuse the turn.</summary>
    public Func<Persistence.IUnitOfWork, Task>? Accompany { get; init; }
}

/// <summary>What became of a message. The outcomes are those of the database function <c>conversation_submit_with</c>.</summary>
internal sealed record SentTurn(string Outcome, Guid? ConversationId, Guid? RunId, IReadOnlyList<string> Labels)
{
    public const string Stored = "stored";
    public const string Repeat = "repeat";

    /// <summary>A repeat of a turn whose submission no host has accepted yet.</summary>
    public const string Unaccepted = "unaccepted";
    public const string Deleted = "deleted";
    public const string Erased = "erased";
    public const string IdConflict = "id-conflict";
    public const string Backlog = "backlog";
    public const string TooManyLabels = "too-many-labels";
    public const string OtherTenant = "other-tenant";

    /// <summary>The message is refused because of <see cref="OpenTurn"/>, whose run <see cref="RunId"/> is.</summary>
    public const string Busy = "busy";

    public int? OpenTurn { get; init; }

    /// <summary>The runs of the turns that the message has marked as interrupted. The same commit must send their cancellations.</summary>
    public IReadOnlyList<Guid> ToCancel { get; init; } = [];
}

/// <summary>What a turn begins with. The parts of the history are JSON arrays, oldest first.</summary>
internal sealed record TurnStart(Guid ConversationId, string Key, int Number, IReadOnlyList<string> Parts, string? State)
{
    /// <summary>Whether this turn or a later one has replaced the state. Only the latest state is kept.</summary>
    public bool StateIsGone { get; init; }
}

/// <summary>The changes that an attempt proposes.</summary>
/// <param name="Added">A JSON array of messages; null for none.</param>
/// <param name="Replaces">Whether these messages replace the history instead of extending it.</param>
/// <param name="State">The new state as JSON; null if it is unchanged.</param>
internal sealed record TurnChanges(string? Added, bool Replaces, string? State);

/// <summary>A turn with its input and reply as JSON, without body references.</summary>
internal sealed record StoredTurn(
    Guid ConversationId,
    int Number,
    Guid RunId,
    string MessageId,
    TurnStatus Status,
    string Input,
    string? Reply,
    DateTimeOffset SentAt,
    DateTimeOffset? EndedAt
);
