using Coordination.Contracts;
using Coordination.Workers;

namespace Coordination.Bench.Workloads;

internal sealed class CodingAgent(Work work) : IAgent<Coding, Done>
{
    public static readonly AgentContract<Coding, Done> Contract = new("coder");
    private static readonly EffectTool Patch = new("apply_patch", EffectClass.Keyed) { Scope = ["call"] };

    /// <summary>The program executes one run at a time.</summary>
    private static int starts;

    public async Task<Done> ExecuteAsync(Coding input, AgentContext context, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref starts);
        var read = context.ReadTool(work.Tool("read_file"));
        var patch = context.Tool(work.Tool(Patch.Name), Patch, input.Approves ? new ToolApproval(() => true) : null);
        var loop = context.ToolLoop(work.Model);
        var state = input.KeepsSummaries ? context.Kept("state", CodingState.First(input)) : CodingState.First(input);
        Func<CodingState, Task>? keep = input.KeepsSummaries ? next => context.KeepAsync("state", next) : null;
        await Work.CodeAsync(input, loop, [read, patch], state, keep, cancellationToken);
        return new Done(Interlocked.Exchange(ref starts, 0));
    }
}

internal sealed class ChatAgent(Work work) : IAgent<Line, Done>
{
    public static readonly AgentContract<Line, Done> Contract = new("chat");

    public async Task<Done> ExecuteAsync(Line input, AgentContext context, CancellationToken cancellationToken)
    {
        var history = context.Conversation.History;
        await Work.ReplyAsync(input, context.Model(work.Model), history, text => context.Publish(text), cancellationToken);
        return new Done(1);
    }
}
