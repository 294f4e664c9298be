using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.Logging;

namespace Coordination.Telemetry.Worker;

internal sealed record Note(string Text);

/// <summary>Talks with a model that calls a tool, then starts a child run, then asks a person.</summary>
internal sealed partial class Investigator(IChatClient model) : IAgent<Note, Note>
{
    public async Task<Note> ExecuteAsync(Note input, AgentContext context, CancellationToken cancellationToken)
    {
        var options = new ChatOptions { Tools = [context.ReadTool(() => Environment.ProcessId, "process")] };
        var answer = await context
            .ToolLoop(model, ModelPrice.FromUsd(input: 10, output: 50))
            .GetResponseAsync(input.Text, options, cancellationToken);
        var filed = await context.CallAsync<Note>("file", "clerk", new Note(answer.Text), cancellationToken);
        var note = context.AskPerson<Note>("confirm", filed.Text);
        LogConfirmed(context.Logger);
        return note;
    }

    [LoggerMessage(LogLevel.Information, "A person has confirmed the case")]
    private static partial void LogConfirmed(ILogger logger);
}

internal sealed class Clerk : IAgent<Note, Note>
{
    public Task<Note> ExecuteAsync(Note input, AgentContext context, CancellationToken cancellationToken) =>
        context.Effect("archive", EffectClass.Keyed, input, (_, _) => Task.FromResult(input));
}

internal sealed class Approver : IVoter
{
    public Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken) =>
        Task.FromResult(VoteAnswer.For("close", confidence: 0.9));
}
