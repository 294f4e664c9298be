using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Hosting;

public sealed record Job(string Name);

public sealed record Note(string Text);

public delegate Task<string> Script(string job, AgentContext context, CancellationToken token);

/// <summary>An agent whose code the test supplies.</summary>
public sealed class Scripted(Script script) : IAgent<Job, Note>
{
    public static AgentContract<Job, Note> Contract { get; } = new("scripted");

    public static Task<CoordinationTestHost> StartAsync(
        Script script,
        TestHostOptions? options = null,
        Action<CoordinationBuilder>? configure = null
    ) =>
        CoordinationTestHost.StartAsync(
            coordination =>
            {
                coordination.Services.AddSingleton(script).AddAgent<Scripted>(Contract);
                configure?.Invoke(coordination);
            },
            options
        );

    public async Task<Note> ExecuteAsync(Job job, AgentContext context, CancellationToken cancellationToken) =>
        new(await script(job.Name, context, cancellationToken));
}

internal static class ScriptedHosts
{
    public static Task<RunHandle<Note>> SubmitAsync(this CoordinationTestHost test, string job, Action<PlanBuilder>? plan = null) =>
        test.Runs.SubmitAsync(Scripted.Contract, new Job(job), plan: plan);

    public static DateTimeOffset Now(this CoordinationTestHost test) => test.Services.GetRequiredService<TimeProvider>().GetUtcNow();

    public static async Task<string> StuckAsync(this CoordinationTestHost test, Guid run) =>
        (await Should.ThrowAsync<InvalidOperationException>(test.RunToEndAsync(run))).Message;
}
