namespace Coordination.Analyzers;

/// <summary>A variable, an object or a member of one in a <see cref="Trace"/>. All elements of a collection are one member.</summary>
/// <param name="creator">The code that has declared or created it; null if it is older than the trace.</param>
/// <param name="isShared">Whether it may outlive the execution, like an injected service or a static field.</param>
/// <param name="owner">The object whose member it is.</param>
internal sealed class Place(Visit? creator, bool isShared, Place? owner = null)
{
    private const string AnyElement = "[]";

    private Dictionary<string, Place>? members;

    public Visit? Creator => creator;

    public bool IsShared => isShared;

    public Place? Owner => owner;

    /// <summary>Whether it is an element of a collection, or a member of one.</summary>
    public bool IsElement { get; private init; }

    /// <summary>What has been stored here, oldest first.</summary>
    public List<Stored> Values { get; } = [];

    public Place Elements
    {
        get => Member(AnyElement);
        set => (members ??= new(StringComparer.Ordinal))[AnyElement] = value;
    }

    public IEnumerable<Place> Members => members?.Values ?? Enumerable.Empty<Place>();

    public Place Member(string name)
    {
        members ??= new(StringComparer.Ordinal);
        return members.TryGetValue(name, out var member)
            ? member
            : members[name] = new Place(creator, isShared, this) { IsElement = IsElement || name == AnyElement };
    }

    /// <summary>Whether it is the other place, or a member of it at any depth.</summary>
    public bool IsWithin(Place? other) => this == other || owner?.IsWithin(other) == true;

    /// <summary>What it holds at a time: its latest value, or each one if it stands for several elements.</summary>
    public IEnumerable<Stored> ValuesAt(int time) => Values.Where(value => value.Time <= time).Reverse().Take(IsElement ? int.MaxValue : 1);

    /// <summary>The place, its members, and the objects that they refer to at a time.</summary>
    public IEnumerable<Place> Reachable(int time) =>
        Graph.Walk([this], place => place.Members.Concat(place.ValuesAt(time).Select(value => value.Referent).OfType<Place>()));

    /// <param name="Time">Compares with <see cref="Visit.Time"/>.</param>
    /// <param name="Source">The expression that the value comes from.</param>
    /// <param name="Referent">The object that the value refers to; null for a value type.</param>
    /// <param name="IsWhole">False if the value is only a part of the source, such as an element.</param>
    public sealed record Stored(int Time, Visit Source, Place? Referent, bool IsWhole);
}
