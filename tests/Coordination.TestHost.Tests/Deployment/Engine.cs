using Coordination.Operations;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.TestHost.Tests.Deployment;

/// <summary>An embedded engine on a file that outlives it, as a deployment needs.</summary>
internal sealed class Engine(IHost host) : IAsyncDisposable
{
    public RunClient Runs => host.Services.GetRequiredService<RunClient>();
    public StepReplays Replays => host.Services.GetRequiredService<StepReplays>();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static async Task<Engine> StartAsync(string folder, Action<IServiceCollection> agents)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddCoordination(c => c.UseInMemory().UseSqlite(Path.Combine(folder, "runs.db")).AddRuns());
        agents(builder.Services);
        StepReplays.AddTo(builder.Services);
        var host = builder.Build();
        await host.StartAsync(Cancel);
        return new Engine(host);
    }

    public static Task UntilAsync(Func<Task<bool>> condition, string what) =>
        Eventually.Until(condition, TimeSpan.FromSeconds(TestSize.Of(30, 120)), what, Cancel);

    public Task<Guid> SubmitAsync(string agentType, object input) =>
        Runs.SubmitAsync(Plan.Named("test").Step("step", agentType, input).Build(), cancellationToken: Cancel);

    public async Task<string?> QuestionAsync(Guid run) =>
        await Runs.GetQuestionsAsync(run, Cancel) is [var open, ..] ? open.QuestionId : null;

    public async Task<bool> AwaitsDefinitionAsync(Guid run) =>
        await host
            .Services.GetRequiredService<IUnitOfWorkFactory>()
            .QueryAsync(
                $"SELECT run_id FROM coordination.step_claim WHERE run_id = {run} AND needs_definition IS NOT NULL",
                row => row.Id("run_id"),
                Cancel
            )
            is [_];

    /// <summary>Returns why <c>runs undo</c> would be refused, or null.</summary>
    public async Task<string?> PreviewUndoAsync(Guid run)
    {
        var action = new CompensateRunAction(ActivatorUtilities.GetServiceOrCreateInstance<Reads>(host.Services), Runs);
        var request = new Monitor.OperationRequest { Kind = AuditKind.RunUndo };
        return (await action.PreviewAsync(new() { Run = run }, request, Monitor.Viewer.AtCommandLine("test"), Cancel)).Refusal;
    }

    public Task ExportAsync(string folder, string? agentType = null) =>
        Replays.Exporter.ExportUnfinishedAsync(folder, agentType, Monitor.Viewer.AtCommandLine("test"), Cancel);

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync(CancellationToken.None);
        await ((IAsyncDisposable)host).DisposeAsync();
    }
}
