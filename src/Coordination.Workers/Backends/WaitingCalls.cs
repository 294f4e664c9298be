namespace Coordination.Workers;

/// <summary>
/// The calls that wait for one backend's permits, in the order of <see cref="LaneCursors"/>. Within a lane, agent types take turns, and each one's oldest step goes
/// first. Finding the next call takes logarithmic time. Its owner's lock guards it.
/// </summary>
internal sealed class WaitingCalls
{
    private static readonly Place End = new(int.MaxValue);

    private readonly Dictionary<BackendCall, Place> places = [];
    private readonly SortedSet<Place> byLane = new(Comparer<Place>.Create(ByLane));
    private readonly SortedSet<Place> byAge = new(Comparer<Place>.Create(ByAge));
    private readonly LaneCursors cursors = new();
    private long arrivals;

    public int Count => places.Count;

    public IEnumerable<BackendCall> OldestFirst => byAge.Select(place => place.Call!);

    public void Add(BackendCall call)
    {
        var (request, lane) = (call.Request, call.Request.Lane);
        var place = places[call] = new Place(lane.Rank, lane.Tenant, lane.Key, request.AgentType, request.Step, ++arrivals, call);
        byLane.Add(place);
        byAge.Add(place);
    }

    /// <summary>Returns false if the call does not wait.</summary>
    public bool Remove(BackendCall call) => places.Remove(call, out var place) && byLane.Remove(place) && byAge.Remove(place);

    /// <summary>Finds the call whose turn it is, among those that may start. The turn lasts until <see cref="Served"/>.</summary>
    public BackendCall? Next(Func<BackendCall, bool> mayStart)
    {
        if (cursors.Next == PickKind.Oldest)
        {
            return OldestFirst.FirstOrDefault(mayStart);
        }

        if (From(new(int.MinValue)) is not { } next)
        {
            return null;
        }

        if (cursors.Next == PickKind.LowerRank)
        {
            next = From(new(Math.Max(next.Rank, cursors.LastLowerRank) + 1)) ?? From(new(next.Rank + 1)) ?? next;
        }

        // At each level, the first name after the cursor has the turn. If there is none, the first of all keeps it.
        var rank = next.Rank;
        next = From(new(rank, After(cursors.LastTenant(rank))), until: new(rank + 1)) ?? next;
        var tenant = next.Tenant;
        next = From(new(rank, tenant, After(cursors.LastKey(rank, tenant))), until: new(rank, After(tenant))) ?? next;
        var lane = new Lane(rank, tenant, next.Key);
        next = From(new(rank, tenant, lane.Key, After(cursors.LastAgentType(lane))), until: EndOf(lane)) ?? next;
        return next.Call;

        Place? From(Place start, Place? until = null) =>
            byLane.GetViewBetween(start, until ?? End).FirstOrDefault(place => mayStart(place.Call!));
    }

    /// <summary>Removes a call that has got its permit, and passes the turn on.</summary>
    public void Served(BackendCall call)
    {
        var (lane, agentType) = (call.Request.Lane, call.Request.AgentType);
        var inLane = byLane.GetViewBetween(new(lane.Rank, lane.Tenant, lane.Key), EndOf(lane));
        if (Count > 1)
        {
            cursors.Advance(
                cursors.Next == PickKind.Oldest ? null : lane,
                inLane.Min!.AgentType == inLane.Max!.AgentType ? null : agentType
            );
        }

        Remove(call);
    }

    /// <summary>The first text that sorts after a name.</summary>
    private static string After(string name) => name + '\0';

    private static Place EndOf(Lane lane) => new(lane.Rank, lane.Tenant, After(lane.Key));

    private static int ByLane(Place one, Place other) =>
        one.Rank != other.Rank ? one.Rank.CompareTo(other.Rank)
        : one.Tenant != other.Tenant ? string.CompareOrdinal(one.Tenant, other.Tenant)
        : one.Key != other.Key ? string.CompareOrdinal(one.Key, other.Key)
        : one.AgentType != other.AgentType ? string.CompareOrdinal(one.AgentType, other.AgentType)
        : ByAge(one, other);

    private static int ByAge(Place one, Place other) => (one.Step, one.Arrival).CompareTo((other.Step, other.Arrival));

    /// <summary>Where a call waits. Without a call it is the bound of a search, and sorts before all calls that begin like it.</summary>
    private sealed record Place(
        int Rank,
        string Tenant = "",
        string Key = "",
        string AgentType = "",
        Guid Step = default,
        long Arrival = 0,
        BackendCall? Call = null
    );
}
