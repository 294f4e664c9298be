using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.Models.Tests.Values;

/// <summary>Stores or sends a value, and returns the function that reads it back.</summary>
internal delegate Task<Func<Task<T>>> Place<T>(T value);

/// <summary>Every place that takes a user's value.</summary>
/// <param name="host">Has the agent type "echo".</param>
/// <param name="logger">The log of steps.</param>
/// <param name="isStrict">Whether steps have strict checks.</param>
internal sealed class Places(Embedded host, ILogger logger, bool isStrict)
{
    private Guid? ended;
    private Guid? waiting;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private static string NewName => $"{Guid.NewGuid():N}";

    public Dictionary<string, Place<T>> Of<T>()
        where T : class
    {
        var echo = new AgentContract<T, T>("echo");
        var step = new TestAgentContext
        {
            Logger = logger,
            StrictChecks = isStrict,
            StrictReplay = isStrict,
        };
        step.Runs["child"] = TestAgentContext.Completed("echo", new { });
        return new()
        {
            ["result"] = async value =>
            {
                await step.Effect("pay", EffectClass.Keyed, null, (_, _) => Task.FromResult(value));
                return async () =>
                    await (await step.NextAttemptAsync()).Effect<T>("pay", EffectClass.Keyed, null, (_, _) => Task.FromResult<T>(null!));
            },
            ["checkpoint"] = async value =>
            {
                step.Kept<T?>("cursor", null);
                await step.KeepAsync("cursor", value);
                return async () => (await step.NextAttemptAsync()).Kept<T?>("cursor", null)!;
            },
            ["record"] = value =>
            {
                step.Record<T>("basket").Set(value);
                return Later(() => step.Record<T>("basket").Value!);
            },
            ["state"] = value =>
            {
                var turn = step.InConversation();
                turn.Conversation.State<T>().Set(value);
                return Later(() => turn.NextTurn().Conversation.State<T>().Value!);
            },
            ["output"] = async value =>
            {
                await using var services = new ServiceCollection().AddSingleton(new Returns<T>(value)).BuildServiceProvider();
                var output = await AgentAdapter.For(typeof(Returns<T>)).ExecuteAsync(services, JsonElement.Parse("{}"), step, Token);
                return () => Task.FromResult(TestAgentContext.Completed("step", output).Output<T>("step"));
            },
            ["event"] = value =>
            {
                step.Emit(value);
                return Later(() => step.Emitted<T>()[0]);
            },
            ["typed child input"] = value => Child(step.CallAsync("child", new AgentContract<T, JsonElement>("echo"), value, Token)),
            ["child input"] = value => Child(step.CallAsync<JsonElement>("child", "echo", value, Token)),
            ["child plan"] = value => Child(step.CallAsync("child", PlanOf(value), Token)),
            ["vote subject"] = value =>
            {
                step.Runs["child"] = TestAgentContext.Completed("vote", new VoteOutput(Guid.Empty, "decided"));
                _ = step.VoteAsync<DayOfWeek>("child", "policy", "When?", value, Token);
                return Later(() => Read<T>(VotePlan.SubjectOf(step.Called["child"].Steps[0].Input!.Value)));
            },
            ["question subject"] = value => Ask(new PersonQuestion<bool>("Pay?") { Subject = value }, question => question.Subject),
            ["default answer"] = value =>
                Ask(new PersonQuestion<T>("What?") { Default = (TimeSpan.FromHours(1), value) }, question => question.DefaultAnswer),
            ["typed input"] = async value => OutputOf<T>(await host.Runs.SubmitAsync(echo, value, cancellationToken: Token)),
            ["input"] = async value => OutputOf<T>(await host.Runs.SubmitAsync(PlanOf(value), cancellationToken: Token)),
            ["compensation input"] = async value =>
            {
                var plan = Plan.Named("plan").Step("echo", "echo", new { }).UndoneBy("echo", value).Build();
                await host.Runs.SubmitAsync(plan, cancellationToken: Token);
                return () => Task.FromResult(Read<T>(plan.Steps[0].Compensation!.Input));
            },
            ["typed conversation message"] = async value =>
            {
                var chat = host.Runs.Conversation(echo, NewName);
                await chat.SendAsync(value, "1", cancellationToken: Token);
                return async () => (await chat.GetTurnsAsync(cancellationToken: Token))[0].Input;
            },
            ["schedule"] = async value =>
            {
                var stored = await host.Get<ScheduleClient>().PutAsync("yearly", PlanOf(value), new() { Cron = "0 0 1 1 *" }, Token);
                return () => Task.FromResult(Read<T>(stored.Plan!.Steps[0].Input));
            },
            ["client's record"] = async value =>
            {
                var (records, name) = (host.Get<RecordClient>(), NewName);
                await records.PutAsync(name, value, ifVersion: 0, cancellationToken: Token);
                return async () => (await records.GetAsync(name, cancellationToken: Token))!.As<T>()!;
            },
            ["message"] = async value =>
            {
                await host.Runs.SendAsync(waiting ??= await WaitingAsync(), "unread", value, cancellationToken: Token);
                return () =>
                    ReceivedAsync(
                        async context => (await context.ReceiveAsync<T>("note", Embedded.MaxWait, Token))!.Payload,
                        run => host.Runs.SendAsync(run, "note", value, cancellationToken: Token)
                    );
            },
            ["answer"] = async value =>
            {
                await host.Runs.AnswerAsync(waiting ??= await WaitingAsync(), "step", "unasked", value, "ada", Token);
                return () =>
                    ReceivedAsync(context => Task.FromResult(context.AskPerson<T>("what", "What?")), run => host.AnswerAsync(run, value));
            },
            ["rerun output"] = async value =>
            {
                var options = new RunAgainOptions { Outputs = new Dictionary<string, object?> { ["first"] = value } };
                return OutputOf<T>(await host.Runs.RunAgainAsync(ended ??= await EndedAsync(), "echo", options, Token));
            },
        };

        async Task<Func<Task<T>>> Child(Task call)
        {
            await call;
            return () => Task.FromResult(Read<T>(step.Called["child"].Steps[0].Input));
        }

        Task<Func<Task<T>>> Ask<TAnswer>(PersonQuestion<TAnswer> question, Func<InputRequiredException, JsonElement?> part)
        {
            var asked = step.AskPersonAsync("what", question, Token);
            return Task.FromResult<Func<Task<T>>>(async () => Read<T>(part(await Should.ThrowAsync<InputRequiredException>(asked))));
        }
    }

    private static RunPlan PlanOf(object input) => Plan.Named("plan").Step("echo", "echo", input).Build();

    private static Task<Func<Task<T>>> Later<T>(Func<T> read) => Task.FromResult<Func<Task<T>>>(() => Task.FromResult(read()));

    private static T Read<T>(JsonElement? json) =>
        AgentValue.TryRead<T>(json!.Value, "input", out var value, out var problem) ? value! : throw problem!;

    private Func<Task<T>> OutputOf<T>(Guid run) => async () => (await host.EndAsync(run)).Output<T>("echo");

    private async Task<T> ReceivedAsync<T>(Func<AgentContext, Task<T>> receive, Func<Guid, Task> send)
    {
        T received = default!;
        var run = await host.SubmitAsync(async context =>
        {
            received = await receive(context);
            return "";
        });
        await send(run);
        await host.EndAsync(run);
        return received;
    }

    private Task<Guid> WaitingAsync() => host.SubmitAsync(context => Task.FromResult(context.AskPerson<string>("end", "End?")));

    private async Task<Guid> EndedAsync()
    {
        var plan = Plan.Named("plan")
            .Step("first", "echo", new { item = 0 })
            .Step("echo", "echo", inputFrom: new Dictionary<string, string> { ["item"] = "first#/item" });
        return (await host.EndAsync(await host.Runs.SubmitAsync(plan.Build(), cancellationToken: Token))).RunId;
    }

    public sealed class Echo : IAgent<JsonElement, JsonElement>
    {
        public Task<JsonElement> ExecuteAsync(JsonElement input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(input);
    }

    private sealed class Returns<T>(T output) : IAgent<JsonElement, T>
    {
        public Task<T> ExecuteAsync(JsonElement input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(output);
    }
}
