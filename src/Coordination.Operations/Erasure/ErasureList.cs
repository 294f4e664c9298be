using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>A shared record by the keyed hash of its name, and the time of its latest erasure.</summary>
internal sealed record ErasedRecord
{
    public required Guid Id { get; init; }
    public required DateTimeOffset ErasedAt { get; init; }
}

/// <summary>The ids of everything that was erased. It is kept outside the database, to repeat the erasures after a restore.</summary>
internal sealed record ErasureList
{
    private const string CurrentFormat = "coordination-erasures/1";
    private static readonly JsonSerializerOptions Json = new(MonitorJson.Requests)
    {
        WriteIndented = true,
        NewLine = "\n",
        AllowTrailingCommas = true,
        ReadCommentHandling = JsonCommentHandling.Skip,
    };

    public required string Format { get; init; }
    public required IReadOnlyList<Guid> Runs { get; init; }
    public required IReadOnlyList<Guid> Ballots { get; init; }
    public required IReadOnlyList<ErasedRecord> Records { get; init; }

    /// <summary>The digests of the erased message ids; null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Guid>? Messages { get; init; }

    public static async Task<ErasureList> ReadAsync(IUnitOfWorkFactory units, CancellationToken cancellationToken)
    {
        var rows = await units.QueryAsync(
            $"SELECT kind, CASE kind WHEN 'record' THEN root_id ELSE id END AS id, erased_at FROM coordination.erasure ORDER BY erased_at, 2",
            row => (Kind: row.Text("kind"), Id: row.Id("id"), At: row.Time("erased_at")),
            cancellationToken
        );
        return new()
        {
            Format = CurrentFormat,
            Runs = [.. rows.Where(row => row.Kind is not ("ballot" or "record" or ConversationErasure.MessageKind)).Select(row => row.Id)],
            Ballots = [.. rows.Where(row => row.Kind == "ballot").Select(row => row.Id)],
            Messages = rows.Where(row => row.Kind == ConversationErasure.MessageKind).Select(row => row.Id).ToList() is [_, ..] messages
                ? messages
                : null,
            Records =
            [
                .. rows.Where(row => row.Kind == "record")
                    .GroupBy(row => row.Id, (id, all) => new ErasedRecord { Id = id, ErasedAt = all.Max(row => row.At) }),
            ],
        };
    }

    /// <exception cref="Refusal">The text is not such a list.</exception>
    public static ErasureList Parse(string text)
    {
        string cause;
        try
        {
            if (
                JsonSerializer.Deserialize<ErasureList>(text.TrimStart('\uFEFF'), Json) is { Format: CurrentFormat } list
                && list.Records.All(record => record is not null)
            )
                return list;
            cause = $"does not have the format {CurrentFormat}";
        }
        catch (JsonException fault)
        {
            cause = $"is invalid or incomplete at line {fault.LineNumber + 1} ({fault.Path})";
        }
        throw Refusal.BadRequest(
            "The list is invalid",
            new BodyProblem("BAD_LIST", "", $"The list of erasures {cause}. Use the output of `{PrintedCommand.Of("erasures export")}`.")
        );
    }

    public string ToJson() => JsonSerializer.Serialize(this, Json);

    /// <summary>Leaves out the erasures that a database already has. A record that was written again after its erasure thus keeps its new value.</summary>
    public ErasureList Except(ErasureList applied)
    {
        var erasedAt = applied.Records.ToDictionary(record => record.Id, record => record.ErasedAt);
        return this with
        {
            Runs = [.. Runs.Except(applied.Runs)],
            Ballots = [.. Ballots.Except(applied.Ballots)],
            Messages = Messages?.Except(applied.Messages ?? []).ToList(),
            Records = [.. Records.Where(record => erasedAt.GetValueOrDefault(record.Id) < record.ErasedAt)],
        };
    }

    /// <summary>Finds the names of the listed records, except those that were first written after their erasure.</summary>
    public async Task<Dictionary<Guid, RecordName>> FindRecordsAsync(IUnitOfWorkFactory units, CancellationToken cancellationToken)
    {
        var (wanted, found) = (Records.ToLookup(record => record.Id, record => record.ErasedAt), new Dictionary<Guid, RecordName>());
        var (key, last) = (await SubjectKey.ReadAsync(units, cancellationToken), new RecordName("", ""));
        while (found.Count < wanted.Count)
        {
            var page = await units.QueryAsync(
                $"""
                SELECT tenant, name,
                  (SELECT f.written_at FROM coordination.shared_record f WHERE f.tenant = r.tenant AND f.name = r.name AND f.version = 1) AS created_at
                FROM coordination.shared_record r WHERE replaced_at IS NULL AND (tenant, name) > ({last.Tenant}, {last.Name}) ORDER BY tenant, name LIMIT 5000
                """,
                row => (Record: RecordName.Read(row), CreatedAt: row.TimeOrNull("created_at") ?? DateTimeOffset.MinValue),
                cancellationToken
            );
            if (page.Count == 0)
                break;
            foreach (var (record, _) in page.Where(row => wanted[key.IdOf(row.Record)].Any(erasedAt => row.CreatedAt <= erasedAt)))
                found[key.IdOf(record)] = record;
            last = page[^1].Record;
        }
        return found;
    }
}
