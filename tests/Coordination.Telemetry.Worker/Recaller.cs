using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Telemetry.Worker;

public sealed record Line(string Text);

/// <summary>The history and the state that a turn saw, and its answer, which differs in every execution.</summary>
public sealed record Recalled(string[] History, string State, string Answer);

/// <summary>Answers with what it knows of its conversation. The call that the environment names hangs after the turn's changes.</summary>
public sealed class Recaller : IAgent<Line, Recalled>
{
    private static int executions;
    private static int calls;

    public static AgentContract<Line, Recalled> Contract { get; } = new("recaller");

    public async Task<Recalled> ExecuteAsync(Line input, AgentContext context, CancellationToken cancellationToken)
    {
        var (history, state) = (context.Conversation.History, context.Conversation.State<Line>());
        var execution = Interlocked.Increment(ref executions);
        var reply = new Recalled(
            [.. history.Select(message => message.Text)],
            state.Value?.Text ?? "",
            $"{input.Text} by {Environment.ProcessId}/{execution}"
        );
        history.Add(new(ChatRole.User, input.Text));
        history.Add(new(ChatRole.Assistant, reply.Answer));
        state.Set(new Line(reply.Answer));
        await context.Read("think", input.Text, ThinkAsync);
        return reply;
    }

    private static async Task<bool> ThinkAsync(CancellationToken cancellationToken)
    {
        if (Environment.GetEnvironmentVariable("HANG_AT") == $"{Interlocked.Increment(ref calls)}")
        {
            Console.WriteLine("hanging");
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }

        return true;
    }
}
