using System.Collections.Concurrent;
using System.Threading.Channels;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Live;

/// <param name="Script">The name under which the test sends its cues.</param>
/// <param name="Children">The scripts of child runs to call instead.</param>
internal sealed record Narration(string Script, string[]? Children = null);

/// <summary>What the narrators publish next.</summary>
internal sealed class Cues
{
    public const string Finish = "<finish>";
    public const string Retry = "<retry>";

    private readonly ConcurrentDictionary<string, Channel<string>> scripts = new(StringComparer.Ordinal);

    public void Send(string script, params string[] cues) => Array.ForEach(cues, cue => Of(script).Writer.TryWrite(cue));

    public Channel<string> Of(string script) => scripts.GetOrAdd(script, _ => Channel.CreateUnbounded<string>());
}

/// <summary>Publishes what the test sends it.</summary>
internal sealed class Narrator(Cues cues) : IAgent<Narration, Narration>
{
    public static PlanBuilder PlanOf(string script, params string[] children) =>
        Plan.Named(script).Step("write", "narrator", new Narration(script, children));

    public static void AddTo(IServiceCollection services, Cues cues)
    {
        services.AddSingleton(cues);
        services.AddAgent<Narrator>("narrator");
        services.ConfigureWorkers(workers => workers.ShutdownGrace = TimeSpan.Zero);
    }

    public async Task<Narration> ExecuteAsync(Narration input, AgentContext context, CancellationToken cancellationToken)
    {
        if (input.Children is [_, ..] children)
        {
            context.Publish("Asking the others.\n");
            await Task.WhenAll(children.Select(child => context.CallAsync(child, PlanOf(child), cancellationToken)));
            return input;
        }

        while (await cues.Of(input.Script).Reader.ReadAsync(cancellationToken) is not Cues.Finish and var cue)
            context.Publish(cue == Cues.Retry ? throw new TransientFailure("Again.") { RetryAfter = TimeSpan.FromMilliseconds(1) } : cue);
        return input;
    }
}
