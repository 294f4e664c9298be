using System.Globalization;
using System.Text.Json.Nodes;

namespace Coordination.Client;

/// <summary>Whom a pick serves.</summary>
internal enum PickKind
{
    /// <summary>The next lane of the best rank that waits.</summary>
    BestRank,

    /// <summary>The next lane of a lower rank. The lower ranks rotate.</summary>
    LowerRank,

    /// <summary>Whoever has waited longest.</summary>
    Oldest,
}

/// <summary>
/// Says whose turn it is among waiting <see cref="Lane"/>s, for slots and for permits alike. Of every eight picks, the fourth serves a lower rank and the eighth
/// the oldest, so that none starves. Within a rank, tenants take turns in the order of their names, and so do each tenant's keys. A lane therefore keeps its place
/// while it is empty, and losing the cursors costs only order. Its owner's lock guards it.
/// </summary>
internal sealed class LaneCursors
{
    public const int Round = 8;
    private const int MaxCursors = 1_000;

    private readonly JsonObject last = [];
    private int position;

    public PickKind Next =>
        (position + 1) switch
        {
            Round / 2 => PickKind.LowerRank,
            Round => PickKind.Oldest,
            _ => PickKind.BestRank,
        };

    /// <summary>The rank that had the last <see cref="PickKind.LowerRank"/>.</summary>
    public int LastLowerRank { get; private set; }

    public string LastTenant(int rank) => Get(CursorOf(rank));

    public string LastKey(int rank, string tenant) => Get(CursorOf(rank, tenant));

    public string LastAgentType(Lane lane) => Get(CursorOf(lane));

    /// <summary>The cursors as <see cref="Backlog.Pick"/> reads them.</summary>
    public string ToJson() => last.ToJsonString();

    /// <summary>Records a pick.</summary>
    /// <param name="served">The lane that had its turn; null if the pick went by age.</param>
    /// <param name="agentType">The agent type that was served, if several wait in that lane.</param>
    public void Advance(Lane? served, string? agentType = null)
    {
        if (served is { } lane)
        {
            LastLowerRank = Next == PickKind.LowerRank ? lane.Rank : LastLowerRank;
            if (agentType is not null)
            {
                Set(CursorOf(lane), agentType);
            }

            Set(CursorOf(lane.Rank, lane.Tenant), lane.Key);
            Set(CursorOf(lane.Rank), lane.Tenant);
        }

        position = (position + 1) % Round;
    }

    private static string CursorOf(int rank) => rank.ToString(CultureInfo.InvariantCulture);

    private static string CursorOf(int rank, string tenant) => $"{rank}/{tenant}";

    private static string CursorOf(Lane lane) => $"{lane.Rank}/{lane.Tenant}/{lane.Key}";

    private string Get(string cursor) => last[cursor]?.GetValue<string>() ?? "";

    // An absent cursor stands at the empty name. The one that was unused for longest makes room.
    private void Set(string cursor, string name)
    {
        last.Remove(cursor);
        if (name.Length > 0)
        {
            last.Add(cursor, name);
        }

        if (last.Count > MaxCursors)
        {
            last.RemoveAt(0);
        }
    }
}
