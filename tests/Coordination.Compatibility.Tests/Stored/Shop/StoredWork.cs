using System.Text.Json;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>What was in progress when the processes were killed, and what the bank knew then. Kept beside the database.</summary>
internal sealed record StoredWork
{
    public required string Release { get; init; }

    /// <summary>When the last process was killed.</summary>
    public DateTimeOffset StoppedAt { get; init; }

    /// <summary>Ids by the name of the case, which is the refund's order, too.</summary>
    public required Dictionary<string, Guid> Runs { get; init; }

    /// <summary>Ids by the name of the case.</summary>
    public required Dictionary<string, Guid> Ballots { get; init; }

    /// <summary>The lines of <see cref="Bank.Book"/>.</summary>
    public IReadOnlyList<string> Bank { get; init; } = [];

    /// <summary>What lay in the broker's queues.</summary>
    public IReadOnlyList<QueuedMessage> Queued { get; init; } = [];

    /// <summary>Stops that were in force, by the name of the run that each held.</summary>
    public Dictionary<string, Guid> Stops { get; init; } = [];

    public IReadOnlyList<StoredTeam> Teams { get; init; } = [];

    /// <summary>The runs of <see cref="WaitingAgent"/>, in the order of their submission. They are not among <see cref="Runs"/>.</summary>
    public List<StoredWait> Waits { get; init; } = [];

    /// <summary>Empty before release 0.4. Its runs are not among <see cref="Runs"/>.</summary>
    public StoredTypedWork TypedWork { get; init; } = new();

    /// <summary>The runs of <see cref="BookingAgents"/>, by the name of the case. Empty before release 0.5. They are not among <see cref="Runs"/>.</summary>
    public Dictionary<string, Guid> Bookings { get; init; } = [];

    /// <summary>The SDK whose program made all of this work; null: the agents were in C#.</summary>
    public string? Sdk { get; init; }

    /// <summary>The release whose defaults the program named; null: it named none.</summary>
    public string? Defaults { get; init; }

    /// <summary>The lines of the <see cref="CallLog"/>.</summary>
    public IReadOnlyList<string> Calls { get; init; } = [];

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web) { WriteIndented = true };

    public static StoredWork Read(string file) => JsonSerializer.Deserialize<StoredWork>(File.ReadAllText(file), Json)!;

    public void Write(string file) => File.WriteAllText(file, JsonSerializer.Serialize(this, Json) + "\n");
}

/// <summary>A message of a queue with everything its receiver can see.</summary>
internal sealed record QueuedMessage
{
    public required string Queue { get; init; }

    /// <summary>UTF-8.</summary>
    public required string Body { get; init; }
    public required Dictionary<string, string> Headers { get; init; }
    public string? MessageId { get; init; }
    public string? CorrelationId { get; init; }
    public string? ContentType { get; init; }

    /// <summary>It named the broker's user that sent it.</summary>
    public bool HasUser { get; init; }

    /// <summary>The <see cref="StoredTeam.Name"/> of that user; null: it was the hosts' user.</summary>
    public string? Team { get; init; }
}
