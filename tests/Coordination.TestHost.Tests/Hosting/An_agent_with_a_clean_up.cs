using System.Collections.Concurrent;
using Coordination.AgentFramework;
using Coordination.Contracts;
using Coordination.Operations;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Hosting;

public sealed class An_agent_with_a_clean_up
{
    private static readonly AgentContract<Trip, Seat> Booking = new("booker");
    private static readonly AgentContract<Job, Note> Desk = new("desk");
    private static readonly EffectTool Reserve = new("reserve", EffectClass.Keyed) { Scope = ["name"] };
    private static readonly EffectTool Release = new("release", EffectClass.Idempotent) { Scope = ["key"] };

    private readonly Airline airline = new();

    [Fact]
    public async Task Releases_once_on_a_test_context()
    {
        var (agent, trip, context) = (new Booker(airline), new Trip("LH1"), new TestAgentContext());
        (await context.CleanUpAsync(agent, trip)).ShouldBeNull();
        await Should.ThrowAsync<InputRequiredException>(agent.ExecuteAsync(trip, context, default));

        await context.CleanUpAsync(agent, trip);
        await context.CleanUpAsync(agent, trip);

        airline.Released.ShouldHaveSingleItem().ShouldBe(airline.Reserved.ShouldHaveSingleItem());
    }

    [Fact]
    public async Task Releases_after_a_cancellation_or_an_expiry_but_not_after_its_result()
    {
        await using var test = await StartAsync((_, _, _) => Task.FromResult(""));
        var (cancelled, completed) = (await test.Runs.SubmitAsync(Booking, new("LH1")), await test.Runs.SubmitAsync(Booking, new("LH2")));
        await test.AnswerAsync(completed, "confirm", true);
        await test.RunToEndAsync(completed);

        await test.Runs.CancelAsync(cancelled, "ana");
        var run = await test.RunToEndAsync(cancelled.RunId);
        (run.Status, run.NotCompensated.Count, airline.Released.Count).ShouldBe((RunInfo.Cancelled, 0, 1));

        var expired = await test.Runs.SubmitAsync(Booking, new("LH3"));
        await test.AdvanceAsync(TimeSpan.FromDays(8));
        ((await test.RunToEndAsync(expired.RunId)).Status, airline.Released.Count).ShouldBe((RunInfo.Expired, 2));
    }

    [Fact]
    public async Task Sees_nested_large_and_doubtful_effects_and_the_tool_calls_of_a_model()
    {
        await using var test = await StartAsync(
            async (_, context, token) =>
            {
                await context.Effect(
                    "outer",
                    EffectClass.Idempotent,
                    new { },
                    (_, _) => context.Effect(Reserve, new Job("large"), (_, _) => Task.FromResult(new Note(new string('x', 1_100_000))))
                );
                var tool = context.Tool(AIFunctionFactory.Create((string name) => new Note("seat"), "reserve"), Reserve);
                await tool.InvokeAsync(new() { ["name"] = "model" }, token);
                await context.Read("price", new { }, _ => Task.FromResult(1));
                return await context.Effect<string>(
                    Reserve with
                    {
                        Class = EffectClass.Irreversible,
                    },
                    new Job("lost"),
                    (_, _) => throw new IOException()
                );
            }
        );
        var run = await test.Runs.SubmitAsync(Desk, new Job("any"));
        await test.AdvanceAsync(TimeSpan.FromMinutes(1));

        await test.Runs.CancelAsync(run, "ana");

        (await test.RunToEndAsync(run.RunId)).NotCompensated.ShouldBe(["desk"]);
        airline.Released.ShouldBe(["large 1100000", "model 4", "lost in doubt"]);
    }

    [Fact]
    public async Task Releases_in_a_suspended_child_run_under_its_lock_and_not_without_an_effect()
    {
        await using var test = await StartAsync(
            async (job, context, token) =>
            {
                if (job == "parent")
                    return (await context.CallAsync("child", Desk, new Job("child"), token)).Text;
                await context.Effect(Reserve, new Job(job), (_, _) => Task.FromResult(new Note("seat")));
                await context.SleepAsync(TimeSpan.FromHours(1), token);
                return job;
            }
        );
        var run = await test.Runs.SubmitAsync(Desk, new Job("parent"), plan: plan => plan.Locks("flight"));
        await test.AdvanceAsync(TimeSpan.FromMinutes(1));

        await test.Runs.CancelAsync(run, "ana");

        (await test.RunToEndAsync(run.RunId)).NotCompensated.ShouldBeEmpty();
        airline.Released.ShouldBe(["child 4"]);
        airline.CleanedUp.Distinct().ShouldBe(["child", "parent"]);
    }

    [Fact]
    public async Task Shows_the_timeline_and_the_next_turn_what_a_failed_turn_has_reserved_and_released()
    {
        await using var test = await StartAsync(
            async (job, context, _) =>
            {
                if (job == "next")
                    return string.Concat(context.Conversation.History.Select(message => message.Text));
                await context.Effect(Reserve, new Job(job), (_, _) => Task.FromResult(new Note("seat")));
                throw new PermanentFailure("Sold out.");
            }
        );
        var chat = test.Runs.Conversation(Desk, "ada");
        var (failed, next) = (await chat.SendAsync(new("book"), "1"), await chat.SendAsync(new("next"), "2"));

        var run = await test.RunToEndAsync(failed.RunId);
        (run.Status, run.Reason, run.Detail).ShouldBe((RunInfo.Failed, ReasonCode.NonRetryable, "Sold out."));
        (await test.RunToEndAsync(next)).Value.Text.ShouldMatch("made these calls: reserve.*its clean-up then made these calls: release");

        var reads = test.Services.GetRequiredService<Reads>();
        var file = await new RunPageReads(reads, new Monitor.RunListReads(reads)).FileAsync(
            failed.RunId,
            TestContext.Current.CancellationToken
        );
        var lane = Monitor.RunTimeline.Of(file, test.Now()).Lanes.Single(lane => lane.Undo);
        lane.Status.ShouldBe("failed");
        lane.Bars.Where(bar => bar.Kind == "undo").Select(bar => bar.Detail).ShouldBe(["clean-up", "clean-up"]);
    }

    [Fact]
    public async Task Tells_a_later_turn_of_a_reversal_that_was_recorded_after_the_end_of_its_turn()
    {
        await using var test = await StartAsync(
            async (job, context, _) =>
            {
                if (job == "next")
                    return string.Concat(context.Conversation.History.Select(message => message.Text));
                await context.Effect(Reserve, new Job(job), (_, _) => Task.FromResult(new Note("seat")));
                throw new PermanentFailure("Sold out.");
            }
        );
        var chat = test.Runs.Conversation(Desk, "ada");
        var failed = await test.RunToEndAsync((await chat.SendAsync(new("book"), "1")).RunId);

        await test.Runs.RecordReversalAsync(failed.RunId, "desk", "ana");
        await test.AdvanceAsync(TimeSpan.FromSeconds(1));

        var history = (await test.RunToEndAsync(await chat.SendAsync(new("next"), "2"))).Value.Text;
        history.ShouldContain("[These calls of turn 1 have since been reversed: reserve.]");
    }

    [Fact]
    public async Task Lets_the_test_host_skip_time_for_a_turn_that_waits_for_an_earlier_one()
    {
        await using var test = await StartAsync(
            async (job, context, token) =>
            {
                await context.SleepAsync(TimeSpan.FromHours(job == "first" ? 1 : 0), token);
                return job;
            }
        );
        var chat = test.Runs.Conversation(Desk, "ada");
        await chat.SendAsync(new("first"), "1");

        (await test.RunToEndAsync(await chat.SendAsync(new("second"), "2"))).Value.Text.ShouldBe("second");
    }

    [Fact]
    public async Task Has_its_possible_and_running_clean_ups_checked_before_a_deployment()
    {
        Script script = async (job, context, token) =>
        {
            await context.Effect(Reserve, new Job(job), (_, _) => Task.FromResult(new Note("seat")));
            await context.SleepAsync(TimeSpan.FromHours(1), token);
            return job;
        };
        await using var test = await StartAsync(script);
        await test.Runs.SubmitAsync(Desk, new Job("waiting"));
        var cancelled = await test.Runs.SubmitAsync(Desk, new Job("cancelled"));
        await test.AdvanceAsync(TimeSpan.FromMinutes(1));
        await test.Runs.CancelAsync(cancelled, "ana");
        await test.AdvanceAsync(TimeSpan.FromSeconds(10));
        var folder = Directory.CreateTempSubdirectory("clean-ups-").FullName;
        var exporter = test.Services.GetRequiredService<StepReplays>().Exporter;
        await exporter.ExportUnfinishedAsync(folder, null, Monitor.Viewer.AtCommandLine("test"), TestContext.Current.CancellationToken);

        var same = await DeploymentCheck.RunAsync(folder, build => build.AddSingleton(script).AddSingleton(airline).AddAgent<Clerk>(Desk));
        var without = await DeploymentCheck.RunAsync(folder, build => build.AddSingleton(script).AddAgent<Scripted>(Desk));
        Directory.Delete(folder, recursive: true);

        Outcomes(same).ShouldBe([StepOutcome.Resumes, StepOutcome.CanStart], ignoreOrder: true, $"{same}");
        Outcomes(without).ShouldBe([StepOutcome.NeedsOldWorker, StepOutcome.NeedsOldWorker]);
        airline.Released.Count.ShouldBe(1);

        static List<StepOutcome> Outcomes(DeploymentReport report) =>
            [.. report.Steps.Where(step => step.IsCompensation).Select(step => step.Outcome)];
    }

    [Fact]
    public async Task May_be_the_factory_of_a_hosted_agent()
    {
        await using var test = await CoordinationTestHost.StartAsync(c => c.Services.AddSingleton(airline).AddAIAgent<Hosted>("hosted"));

        var run = await test.Runs.SubmitAsync(Plan.Named("hosted").Step("one", "hosted", new { prompt = "Book it." }).Build());

        (await test.RunToEndAsync(run)).Status.ShouldBe(RunInfo.Failed);
        airline.Released.ShouldBe(["Book it."]);
    }

    [Fact]
    public void Is_refused_if_its_clean_up_takes_another_input() =>
        Should.Throw<ArgumentException>(() => new ServiceCollection().AddAgent<Mismatched>("other")).Message.ShouldContain("ICleanUpAgent");

    private Task<CoordinationTestHost> StartAsync(Script script) =>
        CoordinationTestHost.StartAsync(c =>
            c.Services.AddSingleton(airline).AddSingleton(script).AddAgent<Booker>(Booking).AddAgent<Clerk>(Desk)
        );

    public sealed record Trip(string Flight);

    public sealed record Seat(string Number);

    public sealed class Airline
    {
        public ConcurrentQueue<string> Reserved { get; } = [];
        public ConcurrentQueue<string> Released { get; } = [];
        public ConcurrentQueue<string> CleanedUp { get; } = [];

        public Task<Seat> ReserveAsync(string key, Trip trip, CancellationToken token)
        {
            token.ThrowIfCancellationRequested();
            Reserved.Enqueue(key);
            return Task.FromResult(new Seat($"{trip.Flight} 1A"));
        }

        public Task ReleaseAsync(string key, CancellationToken token)
        {
            token.ThrowIfCancellationRequested();
            Released.Enqueue(key);
            return Task.CompletedTask;
        }
    }

    public sealed class Booker(Airline airline) : IAgent<Trip, Seat>, ICleanUpAgent<Trip>
    {
        public async Task<Seat> ExecuteAsync(Trip trip, AgentContext context, CancellationToken cancellationToken)
        {
            var seat = await context.Effect("reserve", EffectClass.Keyed, trip, (key, token) => airline.ReserveAsync(key, trip, token));
            return await context.AskPersonAsync<bool>("confirm", new($"Book {seat.Number}?"), cancellationToken)
                ? seat
                : throw new PermanentFailure("Declined.");
        }

        public async Task CleanUpAsync(Trip trip, PerformedEffects effects, AgentContext context, CancellationToken cancellationToken)
        {
            if (effects.Of("reserve") is [var reserved])
                await context.Effect("release", EffectClass.Idempotent, trip, (_, token) => airline.ReleaseAsync(reserved.Key, token));
        }
    }

    public sealed class Clerk(Script script, Airline airline) : IAgent<Job, Note>, ICleanUpAgent<Job>
    {
        public async Task<Note> ExecuteAsync(Job job, AgentContext context, CancellationToken cancellationToken) =>
            new(await script(job.Name, context, cancellationToken));

        public async Task CleanUpAsync(Job job, PerformedEffects effects, AgentContext context, CancellationToken cancellationToken)
        {
            airline.CleanedUp.Enqueue(job.Name);
            foreach (var effect in effects.Of(Reserve))
            {
                var seen = $"{effect.Arguments<Job>().Name} {(effect.IsInDoubt ? "in doubt" : $"{effect.Result<Note>().Text.Length}")}";
                await context.Effect(Release, new { effect.Key }, (_, token) => airline.ReleaseAsync(seen, token));
                await context.SleepAsync(TimeSpan.FromSeconds(30), cancellationToken);
            }
        }
    }

    public sealed class Hosted(Airline airline) : IAIAgentFactory, ICleanUpAgent<AIAgentRequest>
    {
        public AIAgent Create(AgentContext context) => new ChatClientAgent(new ReservingModel(context));

        public Task CleanUpAsync(
            AIAgentRequest input,
            PerformedEffects effects,
            AgentContext context,
            CancellationToken cancellationToken
        ) => context.Effect(Release, new { effects.All.Single().Key }, (_, token) => airline.ReleaseAsync(input.Prompt, token));
    }

    private sealed class ReservingModel(AgentContext context) : IChatClient
    {
        public async Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            await context.Effect(Reserve, new Job("hosted"), (_, _) => Task.CompletedTask);
            throw new PermanentFailure("Sold out.");
        }

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }

    public sealed class Mismatched : IAgent<Job, Note>, ICleanUpAgent<Trip>
    {
        public Task<Note> ExecuteAsync(Job job, AgentContext context, CancellationToken cancellationToken) => Task.FromResult(new Note(""));

        public Task CleanUpAsync(Trip trip, PerformedEffects effects, AgentContext context, CancellationToken cancellationToken) =>
            Task.CompletedTask;
    }
}
