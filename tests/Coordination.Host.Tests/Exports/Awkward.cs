using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Contracts;

namespace Coordination.Host.Tests.Exports;

/// <summary>The .NET contracts from which the tests generate modules.</summary>
public static class Awkward
{
    /// <summary>It would end a string or a comment of each language.</summary>
    public const string Hostile = "a \"\"\" ' */ </summary> \\ ${x} {y} \n\r\u2028\u0085\u202e\0 é😀 \\";

    public static AgentContract<Order, Receipt> Shop { get; } = new("awkward") { Name = "shop.v1" };

    public static AgentContract<Part, IReadOnlyList<Pet>> Pets { get; } = new("awkward", version: 2);

    public static AgentContract<Money, Money> Inexact { get; } = new("inexact");

    public static Order Example { get; } =
        new(
            "o-1",
            Guid.Parse("0f8fad5b-d9cb-469f-a165-70867728950e"),
            new DateTimeOffset(2027, 1, 2, 3, 4, 5, TimeSpan.Zero).AddTicks(1_234_567),
            [new(2027, 1, 2, 3, 4, 5, 120, TimeSpan.FromHours(2)), new(2027, 1, 2, 3, 4, 0, TimeSpan.Zero)],
            new DateTime(2027, 1, 2, 3, 4, 5, 120, DateTimeKind.Utc),
            new DateOnly(2027, 1, 2),
            TimeSpan.FromHours(36.5),
            [new("wheel", [1, null], [new("spoke", [], [], null)], new("hub", [], [], null))],
            new Dictionary<string, Part?>(StringComparer.Ordinal) { ["none"] = null, ["one"] = new("nut", [], [], null) },
            ["a", null],
            new Cat("Tom", 9),
            new Other.Part(0.1, JsonElement.Parse("""{ "any": [1, null] }"""), [1, 2]),
            Class: null,
            Odd: Hostile
        )
        {
            Note = null,
        };

    public enum State
    {
        Open,
        OnHold,
    }

    [Description(Hostile)]
    public sealed record Order(
        [MaxLength(8)] string Id,
        Guid Uuid,
        DateTimeOffset At,
        IReadOnlyList<DateTimeOffset> Visits,
        DateTime Seen,
        DateOnly Date,
        TimeSpan Within,
        IReadOnlyList<Part> Parts,
        IReadOnlyDictionary<string, Part?> Spares,
        IReadOnlyList<string?> List,
        Pet Pet,
        Other.Part Json,
        State? Class,
        [property: JsonPropertyName("1st " + Hostile), Description(Hostile)] string Odd,
        [Range(1, 100)] int Count = 3,
        string Currency = Hostile,
        State State = State.OnHold,
        string? Reference = null
    )
    {
        public string? Note { get; init; }
    }

    public sealed record Part(string Name, int?[] Sizes, IReadOnlyList<Part> Children, Part? Next);

    public sealed record Receipt(Part Part, State State);

    public sealed record Money(decimal Euros, IReadOnlyList<long> Cents, [Range(0, 1000)] long Bounded);

    [JsonDerivedType(typeof(Cat), "cat")]
    [JsonDerivedType(typeof(Dog), "dog")]
    public abstract record Pet(string Name);

    public sealed record Cat(string Name, int Lives) : Pet(Name);

    public sealed record Dog(string Name, Pet? Friend) : Pet(Name);

    public static class Other
    {
        public sealed record Part(double Weight, JsonElement Extra, byte[] Bytes);
    }
}
