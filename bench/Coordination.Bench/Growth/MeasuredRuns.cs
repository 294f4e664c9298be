using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Bench.Growth;

/// <summary>A host and a worker in this process, which talk through the broker.</summary>
internal sealed class MeasuredRuns(IHost host, IHost worker, CostMeter meter) : IAsyncDisposable
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(30);
    private const int Slots = 256;
    private const int MaxSize = 1_000;

    private readonly RunClient client = host.Services.GetRequiredService<RunClient>();

    public RunClient Client => client;

    public AdmissionClient Admission => host.Services.GetRequiredService<AdmissionClient>();

    public static async Task<MeasuredRuns> StartAsync(Uri broker, string database, CostMeter meter)
    {
        var hosting = Host.CreateEmptyApplicationBuilder(null);
        hosting.Services.AddCoordination(c =>
            c.UseRabbitMq(broker.AbsoluteUri)
                .UsePostgres(database)
                .AddRuns(runs =>
                {
                    (runs.Concurrency, runs.MaxSteps, runs.MaxDescendants) = (Slots, MaxSize, MaxSize);
                    foreach (
                        var type in new[]
                        {
                            Writer.Type,
                            EffectUser.Type,
                            Chat.Type,
                            CheckpointedChat.Type,
                            ToolUser.Type,
                            Parent.Type,
                            Child.Type,
                        }
                    )
                        runs.AgentTypes.Add(type);
                })
        );
        hosting.Services.AddRunClient();

        var working = Host.CreateEmptyApplicationBuilder(null);
        working.Services.AddCoordination(c => c.UseRabbitMq(broker.AbsoluteUri).UsePostgres(database));
        working.Services.AddRunClient();
        working.Services.AddSingleton<ChatProgress>();
        working.Services.AddAgent<Writer>(Writer.Type, agent => agent.Concurrency = Slots);
        working.Services.AddAgent<EffectUser>(EffectUser.Type, agent => agent.Concurrency = Slots);
        working.Services.AddAgent<ToolUser>(ToolUser.Type, agent => agent.Concurrency = Slots);
        working.Services.AddAgent<Parent>(Parent.Type, agent => agent.Concurrency = Slots);
        working.Services.AddAgent<Child>(Child.Type, agent => agent.Concurrency = Slots);
        // A person takes longer to answer than a step waits in place, so each message resumes the step.
        working.Services.AddAgent<Chat>(Chat.Type, agent => agent.WaitInPlace = TimeSpan.Zero);
        working.Services.AddAgent<CheckpointedChat>(CheckpointedChat.Type, agent => agent.WaitInPlace = TimeSpan.Zero);

        IHost[] both = [hosting.Build(), working.Build()];
        foreach (var one in both)
            await one.Services.GetRequiredService<SchemaMigrator>().MigrateAsync();
        foreach (var one in both)
            await one.StartAsync();
        return new MeasuredRuns(both[0], both[1], meter);
    }

    public Task<Cost> ChainAsync(int steps, int resultLength) => MeasureAsync(Chain(steps, resultLength));

    /// <summary>Keeps the given number of runs in flight, and replaces each until it has been executed <paramref name="each"/> times.</summary>
    public Task RepeatAsync(Func<RunPlan> plan, int inFlight, int each) =>
        Task.WhenAll(
            Enumerable
                .Range(0, inFlight)
                .Select(async _ =>
                {
                    for (var run = 0; run < each; run++)
                        await UntilCompletedAsync(await client.SubmitAsync(plan()));
                })
        );

    public static RunPlan Chain(int steps, int resultLength)
    {
        var builder = Plan.Named("growth").Within(MaxWait);
        for (var step = 1; step <= steps; step++)
            builder.Step($"s{step}", Writer.Type, new Job(resultLength, Texts.Of(step)), after: step == 1 ? [] : [$"s{step - 1}"]);
        return builder.Build();
    }

    public Task<Cost> StepAsync(string agentType, int size) => MeasureAsync(OneStep(agentType, size));

    /// <summary>Sends each message when the step has answered the previous one and is suspended. The cost excludes the first <paramref name="unmeasured"/> messages.</summary>
    public async Task<Cost> ChatAsync(string agentType, int messages, int unmeasured)
    {
        var progress = worker.Services.GetRequiredService<ChatProgress>();
        // The worker's own client wakes the step at once. Another would leave that to the next poll.
        var sender = worker.Services.GetRequiredService<RunClient>();
        // The step waits for one more message, so that the run's end is not part of the cost.
        var run = await client.SubmitAsync(OneStep(agentType, messages + 1));
        await progress.UntilSuspendedAsync(run, answered: 0);
        await TalkAsync(0, unmeasured);
        var cost = await meter.MeasureAsync(() => TalkAsync(unmeasured, messages));
        await sender.SendAsync(run, Chat.MessageName, "Goodbye");
        await UntilCompletedAsync(run);
        return cost;

        async Task TalkAsync(int from, int to)
        {
            for (var message = from; message < to; message++)
            {
                await sender.SendAsync(run, Chat.MessageName, Texts.Of(message));
                await progress.UntilSuspendedAsync(run, answered: message + 1);
            }
        }
    }

    public static RunPlan OneStep(string agentType, int size) =>
        Plan.Named("growth").Within(MaxWait).Step("step", agentType, new Job(size, Texts.Of(size)), timeout: MaxWait).Build();

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(worker.StopAsync(), host.StopAsync());
        worker.Dispose();
        host.Dispose();
    }

    private Task<Cost> MeasureAsync(RunPlan plan) =>
        meter.MeasureAsync(async () => await UntilCompletedAsync(await client.SubmitAsync(plan)));

    private async Task UntilCompletedAsync(Guid run)
    {
        var end = await client.WaitAsync(run, MaxWait);
        if (end.Status != "completed")
            throw new InvalidOperationException($"A measured run is {end.Status}: {end.Reason}.");
    }
}
