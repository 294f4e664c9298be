using Claims.Contracts;
using Microsoft.Extensions.AI;

namespace Claims.Assessment;

public sealed class Reader(IChatClient model) : IAgent<Document, Facts>
{
    public Task<Facts> ExecuteAsync(Document document, AgentContext context, CancellationToken cancellationToken) =>
        context.Ask<Facts>(model, Prompts.Read(document));
}
