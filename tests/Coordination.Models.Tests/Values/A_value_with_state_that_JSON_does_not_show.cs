using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Workers;
using Coordination.Workers.Tests;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using NodaTime;
using static Coordination.Models.Tests.Values.Shapes;

namespace Coordination.Models.Tests.Values;

[Trait("req", "IDM-05")]
public sealed class A_value_with_state_that_JSON_does_not_show
{
    private static readonly Instant May = Instant.FromUtc(2030, 5, 1, 0, 0);
    private static readonly Instant June = Instant.FromUtc(2030, 6, 1, 0, 0);
    private static readonly EffectTool Pay = new("pay", EffectClass.Keyed) { Scope = ["item"] };

    private static readonly Dictionary<string, Pair> Lossy = new()
    {
        ["instant"] = Of(May, June),
        ["nullable instant"] = Of<Instant?>(May, June),
        ["instants in a list"] = Of<List<Instant>>([May], [June]),
        ["instants in a dictionary"] = Of<Dictionary<string, Instant>>(new() { ["a"] = May }, new() { ["a"] = June }),
        ["instant in a tuple"] = Of((May, 1), (June, 1)),
        ["local date"] = Of(new LocalDate(2030, 5, 1), new LocalDate(2030, 6, 1)),
        ["duration"] = Of(Duration.FromHours(1), Duration.FromHours(2)),
        ["big integer"] = Of(new BigInteger(5), new BigInteger(7)),
        ["complex"] = Of(new Complex(1, 2), new Complex(1, 3)),
        ["opaque id"] = Of(new OpaqueId(Guid.NewGuid()), new OpaqueId(Guid.NewGuid())),
        ["opaque bytes"] = Of(new Digest([1]), new Digest([2])),
        ["private count"] = Of(Counter.At(1), Counter.At(2)),
        ["masked card"] = Of(new Card("1111-0000"), new Card("2222-0000")),
        ["ignored member"] = Of(new Ticket("t") { Product = new("1", "a") }, new Ticket("t") { Product = new("2", "b") }),
        ["ignored field"] = Of(new Login { Address = new("https://a.example") }, new Login { Address = new("https://b.example") }),
        ["rounding converter"] = Of(new Rounded(1.1m), new Rounded(1.2m)),
        ["derived marker"] = Of<Verdict>(new Approved(), new Rejected()),
    };

    private static readonly Dictionary<string, Pair> Whole = new()
    {
        ["record id"] = Of(new OrderId(Guid.NewGuid()), new OrderId(Guid.NewGuid())),
        ["converted id"] = Of(new Rounded(1m), new Rounded(2m)),
        ["entity"] = Of(Account.With(1), Account.With(2)),
        ["caches and services"] = Of(Cart.Used(1), Cart.Used(2)),
        ["message"] = Of(Message("a"), Message("b")),
        ["memory"] = Of<ReadOnlyMemory<float>>(new float[] { 1, 2 }.AsMemory(1), new float[] { 3 }),
        ["version"] = Of(new Version(1, 2), new Version(1, 3)),
        ["random order"] = Of(Tags("a"), Tags("b")),
    };

    public static TheoryData<string> LossyNames => [.. Lossy.Keys];

    public static TheoryData<string> WholeNames => [.. Whole.Keys];

    [Theory, MemberData(nameof(LossyNames))]
    public async Task Is_refused_as_a_result_with_the_way_to_register_a_converter(string name) =>
        (await Should.ThrowAsync<PermanentFailure>(Lossy[name].ReadAsync(new TestAgentContext()))).Message.ShouldContain(
            "CoordinationJson.AddConverters"
        );

    [Theory, MemberData(nameof(LossyNames))]
    public async Task Is_an_effect_of_its_own_as_a_scope_or_is_refused_before_the_first_call(string name)
    {
        var paid = new List<string>();

        var error = await Record.ExceptionAsync(() => Lossy[name].PayAsync(new TestAgentContext(), paid));

        paid.Distinct().Count().ShouldBe(error is null ? 2 : 0);
        error?.ShouldBeOfType<PermanentFailure>().Message.ShouldContain("/item");
    }

    [Theory, InlineData("{}"), InlineData("\"**********\"")]
    public async Task Is_refused_as_the_scope_that_an_SDK_sends(string item)
    {
        var args = JsonElement.Parse($$"""{ "item": {{item}} }""");

        var refusal = await Should.ThrowAsync<PermanentFailure>(() =>
            new TestAgentContext().Effect(Pay, args, (_, _) => Task.CompletedTask)
        );

        refusal.Message.ShouldContain("'item'");
    }

    [Theory, MemberData(nameof(WholeNames))]
    public async Task Is_accepted_if_the_copy_has_all_its_data(string name)
    {
        var (context, paid) = (new TestAgentContext(), new List<string>());

        await Whole[name].ReadAsync(context);
        await Whole[name].PayAsync(context, paid);

        paid.Distinct().Count().ShouldBe(2);
    }

    [Fact]
    public async Task Ends_the_step_even_if_the_agent_catches_the_refusal()
    {
        var attempts = new Func<AgentContext, Task>[]
        {
            context => context.Read("due", null, _ => Task.FromResult(May)),
            context => context.Read("wei", null, _ => Task.FromResult(new BigInteger(5))),
            context => context.Read("rate", new { May }, _ => Task.FromResult(1)),
            context => context.KeepAsync("due", May),
        };
        foreach (var attempt in attempts)
        {
            var (context, fellBack) = (new TestAgentContext(), false);
            await Record.ExceptionAsync(() => attempt(context));

            await Record.ExceptionAsync(() =>
                context.Effect("fallback", EffectClass.Keyed, null, (_, _) => Task.FromResult(fellBack = true))
            );

            fellBack.ShouldBeFalse();
        }
    }

    [Fact]
    public async Task Only_gives_a_warning_under_the_defaults_of_a_release_that_accepted_it()
    {
        var logs = new ConcurrentQueue<string>();
        using var logger = new LogCollector(logs);
        var context = new TestAgentContext { Defaults = "0.6", Logger = logger };

        await context.Read("due", new { May }, _ => Task.FromResult(new { June }));
        await context.KeepAsync("ticket", new Ticket("t") { Product = new("1", "a") });

        foreach (var member in (string[])["/may", "/june", "/product"])
            logs.ShouldContain(line => line.Contains(member));
    }

    private static Pair Of<T>(T first, T second) =>
        new(
            context => context.Read("value", null, _ => Task.FromResult(new Holder<T>(first))),
            async (context, paid) =>
            {
                foreach (var item in (T[])[first, second])
                    await context.Effect(Pay, new { item }, (key, _) => Task.Run(() => paid.Add(key), CancellationToken.None));
            }
        );

    private static ChatMessage Message(string text) =>
        new(
            ChatRole.Assistant,
            [new TextContent(text) { RawRepresentation = new Version(1, 0) }, new DataContent(new byte[] { 1 }, "image/png")]
        );

    private static Tagged Tags(string first) => new(ImmutableHashSet.Create([first, .. Enumerable.Range(0, 20).Select(one => $"{one}")]));

    private sealed record Pair(Func<AgentContext, Task> ReadAsync, Func<AgentContext, List<string>, Task> PayAsync);

    public sealed record Holder<T>(T Item);

    public readonly record struct OrderId(Guid Value);

    public abstract record Verdict;

    public sealed record Approved : Verdict;

    public sealed record Rejected : Verdict;

    public sealed record Tagged(IReadOnlyCollection<string> Tags)
    {
        [JsonIgnore]
        public string? Note { get; init; }
    }

    public readonly struct OpaqueId(Guid value)
    {
        public override string ToString() => $"{value}";
    }

    public sealed class Digest(byte[] bytes)
    {
        public override string ToString() => Convert.ToHexString(bytes);
    }

    public sealed class Card(string number)
    {
        public string Number => $"****-{number[^4..]}";
    }

#pragma warning disable CA1051 // A public field is the subject.
    public sealed class Login
    {
        [JsonIgnore]
        public Uri? Address;

        public string User { get; init; } = "ada";
    }
#pragma warning restore CA1051

    public sealed class Cart
    {
        [JsonIgnore]
        private int? total;
        private int? limit;

        public List<int> Prices { get; init; } = [];

        public int Limit
        {
            get => limit ?? 10;
            set => limit = value;
        }

        [JsonIgnore]
        public int Total => total ??= Prices.Sum();

        [JsonIgnore]
        public ILogger? Logger { get; init; }

        [JsonIgnore]
        public Func<int>? Clock { get; init; }

        [JsonIgnore]
        [field: NonSerialized]
        public string? Password { get; init; }

        public static Cart Used(int price)
        {
            var cart = new Cart
            {
                Prices = [price],
                Logger = NullLogger.Instance,
                Clock = () => 1,
                Password = "secret",
            };
            _ = cart.Total;
            return cart;
        }
    }

    [JsonConverter(typeof(Rounding))]
    public readonly record struct Rounded(decimal Euros);

    private sealed class Rounding : JsonConverter<Rounded>
    {
        public override Rounded Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new(decimal.Parse(reader.GetString()!, CultureInfo.InvariantCulture));

        public override void Write(Utf8JsonWriter writer, Rounded value, JsonSerializerOptions options) =>
            writer.WriteStringValue($"{value.Euros:0}");
    }
}
