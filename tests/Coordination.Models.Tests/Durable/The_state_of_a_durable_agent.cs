using Coordination.AgentFramework;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Durable;

[Trait("tier", "ci"), Trait("tier", "wide")]
public sealed class The_state_of_a_durable_agent
{
    private readonly RequestModel model = RequestModel.Obeying();

    [Fact]
    public async Task Is_restored_in_replays_and_later_turns_with_its_random_first_values()
    {
        await using var host = await StartAsync(scope =>
        {
            var booking = scope.State(new Booking(new Ledger()));
            return Agent(scope, booking.Change, () => $"{booking.Seat} {booking.Meal.Name}", $"Booking {booking.Code}.");
        });

        (await host.SendAsync("change:23A view").TextAsync()).ShouldBe("[done|23A fish]");
        (await host.SendAsync("view").TextAsync()).ShouldBe("[23A fish]");

        model.Requests.Select(request => request.Options!.Instructions).Distinct().ShouldHaveSingleItem();
        Meal.None.Name.ShouldBe("none");
    }

    [Fact]
    public async Task That_all_conversations_would_share_is_refused()
    {
        List<string> seats = [];
        await using var host = await StartAsync(scope =>
        {
            scope.State(seats);
            return Agent(scope, Change, () => "");

            static string Change(string query) => query;
        });

        (await host.RunAsync("view")).Detail.ShouldNotBeNull().ShouldContain("All conversations would share");
        model.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task Marks_the_one_turn_that_finds_a_member_renamed()
    {
        var isRenamed = false;
        await using var host = await StartAsync(scope =>
        {
            scope.State<object>(isRenamed ? new Meal() : new Ledger(), "state");
            return Agent(scope, query => query, () => "");
        });
        await host.SendAsync("Hello").TextAsync();

        isRenamed = true;
        var turn = await host.SendAsync("Again");

        (await host.JournalAsync(turn.RunId, "detail")).ShouldContain(detail => detail.Contains("no longer has the member 'count'"));
        await host.SendAsync("And on").TextAsync();
    }

    [Fact]
    public async Task Holds_a_waiting_step_that_finds_a_member_renamed_until_a_person_lets_it_go_on()
    {
        var isRenamed = false;
        await using var host = await StartAsync(scope =>
        {
            scope.State<object>(isRenamed ? new Meal() : new Ledger(), "state");
            var change = new ApprovalRequiredAIFunction(AIFunctionFactory.Create((string query) => query, "change"));
            return new ChatClientAgent(scope.Model(model), tools: [change, AIFunctionFactory.Create(() => "", "view")]);
        });
        var run = await host.Runs.SubmitAsync(DurableAgent.Contract("desk"), new DurableAgentInput("change:23A"));
        var approval = (await host.Runs.WaitForQuestionAsync(run, Embedded.MaxWait)).ShouldNotBeNull();

        isRenamed = true;
        await host.Runs.AnswerAsync(approval.RunId, approval.StepId, approval.QuestionId, true, "ada");

        OpenQuestion? hold = null;
        await Eventually.Until(
            async () =>
                (hold = (await host.Runs.GetQuestionsAsync(approval.RunId)).FirstOrDefault(one => one.QuestionId != approval.QuestionId))
                    is not null,
            Embedded.MaxWait,
            "the hold"
        );
        hold!.Question.ShouldContain("renamed or removed 'count'");
        await host.Runs.AnswerAsync(hold.RunId, hold.StepId, hold.QuestionId, "continue", "ada");
        (await host.EndAsync(hold.RunId)).Status.ShouldBe("completed");
    }

    [Fact]
    public async Task Is_put_back_before_a_retry()
    {
        var tries = new Ledger();
        await using var host = await StartAsync(scope =>
        {
            var seats = scope.State(new List<string>());
            return Agent(scope, Change, () => $"{seats.Count} {Bag.GetValue<string>("seats")}");

            string Change(string query)
            {
                seats.Add(query);
                Bag.SetValue("seats", Bag.GetValue<string>("seats") + query);
                return ++tries.Count == 1 ? throw new TransientFailure("Busy.") : "done";
            }
        });

        (await host.RunAsync("change:23A view").TextAsync()).ShouldBe("[done|1 23A]");
        tries.Count.ShouldBe(2);
    }

    [Theory]
    [InlineData("property", "Booking.Seat")]
    [InlineData("variable", "seat")]
    [InlineData("collection", "seats")]
    [InlineData("private field of state", "Hidden.seat")]
    [InlineData("private field of an item of state", "Hidden.seat")]
    [InlineData("private field in the session", "'hidden' in the agent's session")]
    public async Task That_cannot_be_restored_stops_the_step_and_is_named(string place, string name)
    {
        await using var host = await StartAsync(scope =>
        {
            var (booking, seat, seats) = (new Booking(new Ledger()), "", new Dictionary<string, int>());
            var (hidden, items) = (scope.State(new Hidden()), scope.State(new List<Hidden>()));
            return Agent(scope, Change, () => seat);

            string Change(string query)
            {
                Action change = place switch
                {
                    "property" => () => booking.Change(query),
                    "variable" => () => seat = query,
                    "collection" => () => seats[query] = 1,
                    "private field of state" => () => hidden.With(query),
                    "private field of an item of state" => () => items.Add(new Hidden().With(query)),
                    _ => () => Bag.SetValue("hidden", new Hidden().With(query)),
                };
                change();
                return "done";
            }
        });

        foreach (var run in new[] { await host.SendAsync("change:23A"), await host.RunAsync("change:23A change:2B") })
        {
            run.Status.ShouldBe("failed");
            run.Detail.ShouldNotBeNull().ShouldContain(name);
        }
    }

    [Fact]
    public async Task That_an_unrecorded_tool_has_captured_lasts_for_a_run_and_fails_a_turn()
    {
        await using var host = await StartAsync(
            scope =>
            {
                var booking = new Booking(new Ledger());
                return Agent(scope, booking.Change, () => booking.Seat);
            },
            options => (options.Effects, options.Unrecorded) = ([], ["change"])
        );

        (await host.RunAsync("change:23A view").TextAsync()).ShouldBe("[done|23A]");
        (await host.SendAsync("change:23A")).Detail.ShouldNotBeNull().ShouldContain("Booking.Seat, which the next turn would lack");
    }

    [Fact]
    public async Task Does_not_include_services_and_clients_that_outlive_an_attempt()
    {
        await using var host = await DurableChat.StartAsync(services =>
            Add(
                services.AddSingleton<Ledger>(),
                scope =>
                {
                    var (ledger, lazy) = (scope.Services.GetRequiredService<Ledger>(), new Lazy<object>());
                    var prices = new Dictionary<string, int> { ["23A"] = 1 };
                    return Agent(scope, query => $"{ledger.Count += prices.Values.Sum()} {lazy.Value is not null}", () => "");
                }
            )
        );

        (await host.SendAsync("change:23A change:2B").TextAsync()).ShouldBe("[1 True|2 True]");
    }

    [Fact]
    public async Task In_the_session_of_a_sub_agent_fails_a_turn()
    {
        await using var host = await DurableChat.StartAsync(services =>
            services.AddDurableAgent(
                "desk",
                model,
                client =>
                {
                    var sub = new ChatClientAgent(client, name: "sub");
                    return new ChatClientAgent(client, tools: [sub.AsAIFunction(session: sub.CreateSessionAsync().AsTask().Result)]);
                }
            )
        );

        (await host.RunAsync("sub:Hello").TextAsync()).ShouldBe("[[]]");
        (await host.SendAsync("sub:Hello")).Detail.ShouldNotBeNull().ShouldContain("'sub' has a session");
    }

    [Fact]
    public async Task In_a_field_of_a_provider_marks_its_turn()
    {
        await using var host = await StartAsync(scope => new ChatClientAgent(
            scope.Model(model),
            new ChatClientAgentOptions { AIContextProviders = [new Counting()] }
        ));

        await host.RunAsync("Hello").TextAsync();
        var turn = await host.SendAsync("Hello");

        (await host.JournalAsync(turn.RunId, "detail")).ShouldContain(detail =>
            detail.Contains("Counting.runs, which the next turn lacks")
        );
    }

    private static AgentSessionStateBag Bag => AIAgent.CurrentRunContext!.Session!.StateBag;

    private static void Add(
        IServiceCollection services,
        Func<DurableAgentScope, AIAgent> build,
        Action<DurableAgentOptions>? configure = null
    ) =>
        services.AddDurableAgent(
            "desk",
            build,
            options =>
            {
                (options.Reads, options.Effects) = (["view"], [new("change", EffectClass.Idempotent) { Scope = ["query"] }]);
                configure?.Invoke(options);
            }
        );

    private static Task<Embedded> StartAsync(Func<DurableAgentScope, AIAgent> build, Action<DurableAgentOptions>? configure = null) =>
        DurableChat.StartAsync(services => Add(services, build, configure));

    private ChatClientAgent Agent(DurableAgentScope scope, Change change, Func<string> view, string? instructions = null) =>
        new(scope.Model(model), instructions, tools: [AIFunctionFactory.Create(change, "change"), AIFunctionFactory.Create(view, "view")]);

    private delegate string Change(string query);

    private sealed class Counting : AIContextProvider
    {
        private int runs;

        protected override ValueTask<AIContext> ProvideAIContextAsync(
            InvokingContext context,
            CancellationToken cancellationToken = default
        ) => new(new AIContext { Instructions = $"Run {++runs}." });
    }

    private sealed class Ledger
    {
        public int Count { get; set; }
    }

    private sealed class Meal
    {
        public static Meal None { get; } = new();

        public string Name { get; set; } = "none";
    }

    private sealed class Booking(Ledger ledger)
    {
        public string Seat { get; private set; } = "2A";

        public Guid Code { get; init; } = Guid.NewGuid();

        public Meal Meal { get; set; } = Meal.None;

        public string Change(string query)
        {
            (Seat, Meal) = (query, new Meal { Name = "fish" });
            return ledger.Count == 0 ? "done" : "";
        }
    }

    private sealed class Hidden
    {
        private string seat = "";

        public int Row { get; set; }

        public Hidden With(string next)
        {
            seat = next;
            return this;
        }

        public override string ToString() => seat;
    }
}
