using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway.Tests.Builds;

/// <summary>One statement of an agent's code.</summary>
internal sealed record Line(string Op, string Name = "", int N = 0, params Line[] Body)
{
    public override string ToString() => Body is [] ? $"{Op}({Name}, {N})" : $"{Op}({string.Join(", ", Body.AsEnumerable())})";
}

/// <summary>The code that each job executes.</summary>
internal sealed record Build(Dictionary<string, Line[]> Code)
{
    public string Defaults { get; init; } = TestDefaults.Newest;
    public string? Definition { get; init; }

    /// <summary>An id that a validator of an SDK's input type refuses, although the type's JSON Schema allows it.</summary>
    public string? Banned { get; init; }
}

internal sealed record Job(string Id, int Port);

internal sealed record Note(string Text);

/// <summary>Executes the code of a build. <c>builds/edited.py</c> and <c>builds/edited.ts</c> are the same agent.</summary>
internal sealed class EditedAgent(Build build, IChatClient model, RunClient runs) : IAgent<Job, string>
{
    public static readonly AgentContract<Job, string> Contract = new("support");
    private static readonly AgentContract<Note, string> Echo = new("echo");
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    public static void AddTo(IServiceCollection services, Build build, IChatClient model) =>
        services
            .AddSingleton(build)
            .AddSingleton(model)
            .AddAgent<EditedAgent>(
                Contract,
                agent => (agent.Concurrency, agent.KeepPrompts, agent.Definition) = (64, true, build.Definition)
            )
            .AddAgent<EchoAgent>(Echo);

    public Task<string> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken) =>
        RunAsync(build.Code[input.Id], "", input, context, cancellationToken);

    private async Task<string> RunAsync(Line[] lines, string value, Job job, AgentContext context, CancellationToken token)
    {
        foreach (var line in lines)
            value = await ExecuteAsync(line, value, job, context, token) is { Length: > 0 } result ? result : value;
        return value;
    }

    private async Task<string?> ExecuteAsync(Line line, string value, Job job, AgentContext context, CancellationToken token)
    {
        var (op, name, n, body) = line;
        switch (op)
        {
            case "pay":
                await context.Effect(new EffectTool(op, EffectClass.Keyed) { Key = name }, new { cents = n }, (_, _) => CallAsync());
                return null;
            case "tell":
                await context.Effect(
                    new EffectTool(op, EffectClass.Irreversible) { Key = name },
                    new { text = value },
                    (_, _) => CallAsync()
                );
                return null;
            case "look":
                return await context.Read(op, new { name, n }, _ => CallAsync());
            case "think":
                return (await context.Model(model).GetResponseAsync($"{job.Id} {name} {n}", new() { ModelId = op }, token)).Text;
            case "id":
                return $"{context.NewId()}";
            case "child":
                return await context.CallAsync(name, Echo, new($"{n}"), plan => plan.Compensate(false), token);
            case "start":
                await runs.SubmitAsync(Echo, new($"{n}"), new() { Detached = true }, null, token);
                return null;
            case "both":
                return string.Concat(await Task.WhenAll(body.Select(one => RunAsync([one], value, job, context, token))));
            case "loop":
                for (var turn = context.Kept(name, 0); turn < n; turn++)
                {
                    await ExecuteAsync(new Line("pay", $"{name}{turn}", turn), value, job, context, token);
                    await context.KeepAsync(name, turn + 1);
                }
                return null;
            case "ask":
                await context.AskPersonAsync<bool>(name, new($"Go on with {n}?"), token);
                return null;
            case "sleep":
                await context.SleepAsync(Hour, token);
                return null;
            case "receive":
                await context.ReceiveAsync<string>(name, Hour, token);
                return null;
            case "fail":
                throw new PermanentFailure("Sold out.");
            case "bug":
                throw new KeyNotFoundException(name);
            default:
                return null;
        }

        Task<string?> CallAsync() => Outside.CallAsync(job.Port, job.Id, op, name);
    }

    private sealed class EchoAgent : IAgent<Note, string>
    {
        public Task<string> ExecuteAsync(Note input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(input.Text);
    }
}
