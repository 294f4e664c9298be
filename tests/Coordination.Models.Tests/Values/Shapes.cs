using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Coordination.Models.Tests.Values;

/// <summary>What JSON does to a value.</summary>
internal enum Fate
{
    Kept,

    /// <summary>A member is not written.</summary>
    Cut,
    Changed,

    /// <summary>The copy has the same JSON, and differs only in its fields.</summary>
    Hidden,
    Unreadable,
    Unwritable,
}

/// <summary>A value with one member, <c>item</c>. Its <c>Member</c> is the pattern of the pointer that a warning or a refusal must have.</summary>
internal abstract record Shape(string Name, Fate Fate, string Member)
{
    /// <summary>Stores the value. The function that it returns reads it back, and tells whether it is equal.</summary>
    public abstract Task<Func<Task<bool>>> StoreAsync(Places places, string place);
}

internal sealed record Shape<T>(T Value, Fate Fate, string Member, Func<T, object?> Describe) : Shape(typeof(T).Name, Fate, Member)
    where T : class
{
    public override async Task<Func<Task<bool>>> StoreAsync(Places places, string place)
    {
        var read = await places.Of<T>()[place](Value);
        return async () => Equals(Describe(await read()), Describe(Value));
    }
}

public static class Shapes
{
    private static readonly string[] Topics = ["order", "refund", "address"];
    private static readonly DateTime Noon = new(2030, 1, 2, 12, 0, 0);

    internal static Shape[] All =>
        [
            Kept(new Stacked(new(Topics)), one => Join(one.Item)),
            Kept(new Concurrent(new(Topics)), one => Join(one.Item)),
            Kept(new Immutable(ImmutableStack.Create(Topics)), one => Join(one.Item)),
            Kept(new Nested([ImmutableStack.Create(new Trail { Steps = new(Topics) })]), one => Join(one.Item[0].Peek().Steps)),
            Kept(
                new Queued(new(new(Topics), [.. Topics], [.. Topics])),
                one => Join([.. one.Item.Queue, .. one.Item.Set, .. one.Item.Sorted])
            ),
            Kept(new Encapsulated(Account.With(5)), one => (one.Item.Cents, one.Item.Limit, Join(one.Item.Entries))),
            Kept(new ReadOnlySet(new HashSet<int> { 1 }), one => Join(one.Item)),
            Kept(new Tupled(("ada", 7))),
            Kept(
                new Dated([Noon, DateTime.SpecifyKind(Noon, DateTimeKind.Utc), DateTime.SpecifyKind(Noon, DateTimeKind.Local)]),
                one => Join(one.Item.Select(time => (time.Ticks, time.Kind)))
            ),
            Kept(new Flagged(FileShare.Read | FileShare.Delete)),
            Kept(new Listed(new Dog("Rex", 3))),
            Kept(new Ordinal(new(StringComparer.Ordinal) { ["a"] = 1 }), one => Join(one.Item)),
            Kept(new OwnComparer(new(new Dictionary<string, int> { ["EUR"] = 1 })), one => one.Item.ByName["eur"]),
            Kept(new Raw(JsonElement.Parse("[1]")), one => ((JsonElement)one.Item).GetRawText()),
            Lost(new Derived(new CardPayment(500, "visa")), Fate.Cut, "/item/card"),
            Lost(new DerivedItem([new Payment(1), new CardPayment(500, "visa")]), Fate.Cut, "/item/1/card"),
            Lost(new Internal(new() { Cents = 5 }), Fate.Cut, "/item/cents"),
            Lost(new Interfaced(new CardPayment(500, "visa")), Fate.Cut, "/item/card"),
            Lost(new Marker(new Cash(500)), Fate.Changed, "/item"),
            Lost(
                new IgnoresCase(new(StringComparer.OrdinalIgnoreCase) { ["secret"] = 1 }),
                Fate.Changed,
                "/item/comparer",
                one => one.Item["SECRET"]
            ),
            Lost(new Descending(new([1], Comparer<int>.Create((a, b) => b - a))), Fate.Changed, "/item/comparer"),
            Lost(new Boxed(5), Fate.Changed, "/item"),
            Lost(new Bag(new() { ["secret"] = 5 }), Fate.Changed, @"/item/\*"),
            Lost(new Private(Counter.At(5)), Fate.Changed, "/item/count"),
            Lost(new Scaled(new() { ["secret"] = new(5) }), Fate.Changed, @"/item/\*/cents"),
            Lost(new Paged(new(9) { 1 }), Fate.Changed, "/item/total"),
            Lost(new Built(new("abc")), Fate.Changed, "/item/text", one => $"{one.Item}"),
            Lost(new HalfCharacter("😀"[..1]), Fate.Changed, "/item"),
            Lost(new FieldCycle(Link.Ring()), Fate.Changed, "/item(/next)+"),
            Lost(new Timed(NodaTime.Instant.FromUtc(2030, 1, 2, 3, 4)), Fate.Hidden, "/item"),
            Lost(new Ignoring(new("t-1") { Product = new("r-1", "kettle") }), Fate.Hidden, "/item/product"),
            Lost(new Unbound(new(5)), Fate.Unreadable, "/item"),
            Lost(new NotANumber([1, double.NaN]), Fate.Unwritable, "/item/1"),
            Lost(new Undefined((DayOfWeek)9), Fate.Unwritable, "/item"),
            Lost(new Null(new("r-1", null!)), Fate.Unwritable, "/item/note"),
            Lost(new Cycle(Node.Ring()), Fate.Unwritable, "/item/next"),
        ];

    private static Shape<T> Kept<T>(T value, Func<T, object?>? describe = null)
        where T : class => new(value, Fate.Kept, "/item", describe ?? (one => one));

    private static Shape<T> Lost<T>(T value, Fate fate, string member, Func<T, object?>? describe = null)
        where T : class => new(value, fate, member, describe ?? (one => one));

    private static string Join<T>(IEnumerable<T> items) => string.Join(' ', items);

    // The type of an event cannot be generic.
    public sealed record Stacked(Stack<string> Item);

    public sealed record Concurrent(ConcurrentStack<string> Item);

    public sealed record Immutable(ImmutableStack<string> Item);

    public sealed record Nested(List<IImmutableStack<Trail>> Item);

    public sealed record Queued(Collections Item);

    public sealed record Encapsulated(Account Item);

    public sealed record Tupled((string Name, int Age) Item);

    public sealed record Dated(DateTime[] Item);

    public sealed record Flagged(FileShare Item);

    public sealed record Listed(Pet Item);

    public sealed record Ordinal(Dictionary<string, int> Item);

    public sealed record OwnComparer(Rates Item);

    public sealed record Raw(object Item);

    public sealed record Derived(Payment Item);

    public sealed record DerivedItem(IReadOnlyList<Payment> Item);

    public sealed record Internal(Quote Item);

    public sealed record Interfaced(IPayment Item);

    public sealed record Marker(Payment Item);

    public sealed record IgnoresCase(Dictionary<string, int> Item);

    public sealed record Descending(SortedSet<int> Item);

    public sealed record Boxed(object Item);

    public sealed record Bag(Dictionary<string, object> Item);

    public sealed record Private(Counter Item);

    public sealed record Scaled(Dictionary<string, Price> Item);

    public sealed record Paged(Page Item);

    public sealed record Built(StringBuilder Item);

    public sealed record HalfCharacter(string Item);

    public sealed record FieldCycle(Link Item);

    public sealed record Timed(NodaTime.Instant Item);

    public sealed record Ignoring(Ticket Item);

    public sealed record Ticket(string Id)
    {
        [JsonIgnore]
        public Receipt? Product { get; init; }
    }

    public sealed record ReadOnlySet(IReadOnlySet<int> Item);

    public sealed record Unbound(Money Item);

    public sealed record NotANumber(List<double> Item);

    public sealed record Undefined(DayOfWeek Item);

    public sealed record Null(Receipt Item);

    public sealed record Cycle(Node Item);

    public interface IPayment
    {
        int Cents { get; }
    }

    public record Payment(int Cents) : IPayment;

    public sealed record CardPayment(int Cents, string Card) : Payment(Cents);

    public sealed record Cash(int Cents) : Payment(Cents);

    [JsonDerivedType(typeof(Dog), "dog")]
    public abstract record Pet(string Name);

    public sealed record Dog(string Name, int Tricks) : Pet(Name);

    public sealed record Receipt(string Id, string Note);

    public sealed record Collections(Queue<string> Queue, HashSet<string> Set, SortedSet<string> Sorted);

    public sealed record Price(int Cents)
    {
        public int Cents { get; } = Cents * 100;
    }

    public sealed class Trail
    {
        public required Stack<string> Steps { get; init; }
    }

    public sealed class Quote
    {
        public string Currency { get; init; } = "EUR";
        internal int Cents { get; init; }
    }

    public sealed class Rates(IReadOnlyDictionary<string, int> byName)
    {
        public IReadOnlyDictionary<string, int> ByName { get; } = new Dictionary<string, int>(byName, StringComparer.OrdinalIgnoreCase);
    }

    public sealed class Money(int euros)
    {
        public int Cents { get; } = euros * 100;
    }

    public sealed class Page(int total) : List<int>
    {
        public Page()
            : this(0) { }

        public int Total { get; } = total;
    }

    public sealed class Counter
    {
        private int count;

        public string Name { get; set; } = "visits";

        public static Counter At(int count) => new() { count = count };

        public int Next() => ++count;
    }

    public sealed class Node
    {
        public Node? Next { get; set; }

        public static Node Ring()
        {
            var node = new Node();
            return node.Next = node;
        }
    }

#pragma warning disable CA1051 // Public fields are the subject.
    public sealed class Link
    {
        public Link? Next;

        public static Link Ring()
        {
            var link = new Link();
            return link.Next = link;
        }
    }

    public sealed class Account
    {
        public int Limit;
        private readonly List<int> entries = [];
        private readonly Lock gate = new();

        public int Cents { get; private set; }
        public IReadOnlyList<int> Entries => entries;

        [JsonIgnore]
        [field: NonSerialized]
        public Guid Instance { get; } = Guid.NewGuid();

        public static Account With(int cents)
        {
            var account = new Account { Cents = cents, Limit = 2 * cents };
            lock (account.gate)
            {
                account.entries.Add(cents);
            }

            return account;
        }
    }
#pragma warning restore CA1051
}
