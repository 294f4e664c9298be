using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Mcp.Worker;

internal sealed record Note(string Text);

internal sealed class Assistant(IChatClient model, [FromKeyedServices("mail")] PinnedServer mail) : IAgent<Note, Note>
{
    public async Task<Note> ExecuteAsync(Note input, AgentContext context, CancellationToken cancellationToken)
    {
        var options = new ChatOptions { Tools = [.. context.McpTools(mail)] };
        var answer = await context.ToolLoop(model).GetResponseAsync(input.Text, options, cancellationToken);
        return new Note(answer.Text);
    }
}
