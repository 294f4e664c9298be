using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Workers;
using Coordination.Workers.Tests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using static Coordination.Models.Tests.Values.Shapes;

namespace Coordination.Models.Tests.Values;

[Trait("tier", "wide")]
public sealed class A_value_that_is_stored_or_sent
{
    private const string Equal = "equal";
    private const string Warned = "warned";
    private const string Refused = "refused";

    private readonly ConcurrentQueue<string> logs = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Comes_back_equal_or_its_member_is_named(bool isStrict)
    {
        using var logger = new LogCollector(logs);
        await using var host = await StartAsync(isStrict);
        var places = new Places(host, logger, isStrict);
        List<string> wrong = [];

        foreach (var place in places.Of<Job>().Keys)
        {
            // Strict checks concern neither a value that is kept nor one that cannot be written, so each needs only one of the modes.
            foreach (var shape in All.Where(one => one.Fate != (isStrict ? Fate.Unwritable : Fate.Kept)))
            {
                var allowed = Allowed(place, shape, isStrict);
                if (await OutcomeAsync(places, place, shape, allowed.Contains(Equal)) is var outcome && !allowed.Contains(outcome))
                {
                    wrong.Add($"{shape.Name} as {place}: {outcome}");
                }
            }
        }

        string.Join('\n', wrong).ShouldBeEmpty();
    }

    [Fact]
    public async Task May_be_put_together_from_anonymous_objects_and_dictionaries()
    {
        var step = new TestAgentContext { StrictChecks = true };
        var parts = new Dictionary<string, object?>
        {
            ["none"] = null,
            ["pet"] = new Dog("Rex", 3),
            ["ids"] = Topics().Select(topic => new { topic, id = Guid.NewGuid() }),
            ["mixed"] = new object[]
            {
                1,
                "a",
                new { stack = new Stack<string>(Topics()), sorted = Topics().Order() },
                Topics().AsReadOnly(),
            },
        };

        await step.KeepAsync<object>("parts", new { parts });

        parts["payment"] = new Marker(new Cash(1));
        (await Should.ThrowAsync<PermanentFailure>(() => step.KeepAsync<object>("parts", new { parts }))).Message.ShouldContain(
            "/parts/*/item"
        );

        static List<string> Topics() => ["order", "refund"];
    }

    [Fact]
    public async Task Is_checked_in_a_wired_input_a_ballot_and_an_inline_agent()
    {
        await using var host = await StartAsync(isStrict: true, more => more.AddAgent<Boxes>("boxes", agent => agent.Inline = true));
        var plan = Plan.Named("wired");
        var first = plan.AddStep("first", new AgentContract<Job, Job>("echo"), new Job("a"));
        plan.AddStep("second", new AgentContract<Wired, Job>("echo"), () => new(first.Output.Name, 5));
        var ballot = new BallotRequest
        {
            Policy = "policy",
            Question = "Pay?",
            Options = [BallotRequest.Option("yes"), BallotRequest.Option("no")],
            Subject = new Boxed(5),
        };

        var inline = await host.Runs.SubmitAsync(Plan.Named("inline").Step("step", "boxes", new Job("a")).Build());

        (await Should.ThrowAsync<InvalidOperationException>(() => host.Runs.SubmitAsync(plan.Build()))).Message.ShouldContain("/item");
        (await Should.ThrowAsync<InvalidOperationException>(() => host.Get<BallotClient>().OpenAsync(ballot))).Message.ShouldContain(
            "/item"
        );
        (await host.EndAsync(inline)).Detail.ShouldNotBeNull().ShouldContain("/item");
    }

    [Fact]
    public async Task Is_only_warned_of_under_strict_replay_if_that_has_always_accepted_it()
    {
        var step = new TestAgentContext { StrictReplay = true, StrictChecks = false };

        (await step.Read("box", null, _ => Task.FromResult(new Boxed(5)))).Item.ShouldBeOfType<JsonElement>();
    }

    [Fact]
    public async Task May_have_a_null_from_a_foreign_API_anywhere_in_a_result()
    {
        var step = new TestAgentContext { StrictChecks = true, StrictReplay = true };
        var result = (new Receipt("r-1", null!), new Terse("r-2", null!));

        (await PayAsync(step)).ShouldBe(result);
        (await PayAsync(await step.NextAttemptAsync())).ShouldBe(result);

        Task<(Receipt, Terse)> PayAsync(AgentContext context) =>
            context.Effect("pay", EffectClass.Keyed, null, (_, _) => Task.FromResult(result));
    }

    [Fact]
    public void May_have_a_null_character_in_a_conversation_s_state_but_not_in_a_record()
    {
        var step = new TestAgentContext().InConversation();
        var receipt = new Receipt("r-1", "a\0b");

        step.Conversation.State<Receipt>().Set(receipt);

        step.NextTurn().Conversation.State<Receipt>().Value.ShouldBe(receipt);
        var records = new StepRecords(null) { WarnOrRefuse = _ => { } };
        records.Declare("last", new() { Version = 0 });
        Should.Throw<PermanentFailure>(() => new SharedRecord<Receipt>("last", records).Set(receipt)).Message.ShouldContain("/note");
    }

    [Fact]
    public void Keeps_the_order_that_earlier_releases_gave_a_stack_in_its_JSON_and_its_identity()
    {
        var dialog = new Dialog(new(["order", "refund"]));

        var plan = PlanBuilder.Of(new AgentContract<Dialog, Job>("echo"), dialog).Build();

        $"{plan.Steps[0].Input}".ShouldBe("""{"topics":["refund","order"],"locale":null}""");
        InputIdentity.HashesOf(dialog, typeof(Dialog))[0].ShouldBe(InputIdentity.HashOf("""{"topics":["refund","order"]}"""));
    }

    [Fact]
    public void Is_not_read_back_if_it_is_ordinary()
    {
        var order = new Order(Guid.Empty, DayOfWeek.Monday, [new Payment(1)], new() { ["a"] = [1] }, Previous: null) { Note = "a" };

        PlainValues.Includes(order with { Previous = order }, typeof(Order), isUntyped: false).ShouldBeTrue();
        PlainValues
            .Includes(new { order, more = new Dictionary<string, object> { ["a"] = 1 } }, typeof(object), isUntyped: true)
            .ShouldBeTrue();
    }

    private static string[] Allowed(string place, Shape shape, bool isStrict) =>
        (place, shape.Fate) switch
        {
            // MassTransit's JSON has its own rules.
            ("event", Fate.Kept or Fate.Unwritable) => [Equal, Refused],
            ("event", _) when shape.Name == nameof(IgnoresCase) => [Equal],
            ("event", _) => isStrict ? [Refused] : [Warned, Refused],
            (_, Fate.Kept) => [Equal],
            ("result", _) when shape.Name == nameof(Null) => [Equal],
            ("result", _) when shape.Fate == Fate.Unreadable || shape.Name == nameof(Interfaced) => [Refused],
            (_, Fate.Cut) when place.StartsWith("typed", StringComparison.Ordinal) => [Refused],
            (_, Fate.Unwritable) => [Refused],
            _ => [isStrict ? Refused : Warned],
        };

    private async Task<string> OutcomeAsync(Places places, string place, Shape shape, bool reads)
    {
        logs.Clear();
        try
        {
            var isEqual = await shape.StoreAsync(places, place);
            return logs.Any(Names) ? Warned
                : reads && await isEqual() ? Equal
                : $"accepted silently {logs.FirstOrDefault(line => line.Contains("/item"))}";
        }
        catch (Exception error)
        {
            return error is PermanentFailure or ArgumentException or InvalidOperationException && Names(error.Message)
                ? Refused
                : $"{error.GetType().Name}: {error.Message}";
        }

        // The key of a dictionary is content, which a message must not repeat.
        bool Names(string text) =>
            Regex.IsMatch(text, shape.Fate == Fate.Kept ? "/item" : $"[ ']{shape.Member}[^/\\w]", RegexOptions.None, Embedded.MaxWait)
            && !text.Contains("secret");
    }

    private Task<Embedded> StartAsync(bool isStrict, Action<IServiceCollection>? more = null) =>
        Embedded.StartAsync(
            services =>
            {
                services.AddSingleton<ILoggerProvider>(new LogCollector(logs));
                services.AddAgent<Places.Echo>("echo");
                more?.Invoke(services);
            },
            defaults: isStrict ? TestDefaults.Newest : "0.5"
        );

    public sealed record Dialog(Stack<string> Topics, string? Locale = null);

    public record Order(Guid Id, DayOfWeek? Day, IReadOnlyList<Payment> Payments, Dictionary<string, int[]> Sizes, Order? Previous)
    {
        public required string Note { get; init; }
        public bool IsPaid => Payments.Count > 0;
    }

    public sealed record Wired(string Name, object Item);

    public sealed record Terse(string Id, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string Note);

    private sealed class Boxes : IAgent<Job, Boxed>
    {
        public Task<Boxed> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(new Boxed(5));
    }
}
