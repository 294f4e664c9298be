using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>A target outside the product that records the first and the last call of each import. A repeated call changes nothing.</summary>
internal sealed class Archive
{
    public static readonly AgentContract<Ask, Reply> Importer = new("importer");

    private readonly Lock gate = new();
    private List<(Guid Run, bool IsFirst)> calls = [];

    /// <summary>The calls in their order. A restore of the product puts back the earlier ones.</summary>
    public IReadOnlyList<(Guid Run, bool IsFirst)> Calls
    {
        get
        {
            lock (gate)
                return [.. calls];
        }
        set
        {
            lock (gate)
                calls = [.. value];
        }
    }

    public static void AddTo(IServiceCollection services, Installation installation) =>
        services.AddTransient(_ => installation.Archive).AddAgent<ImportAgent>(Importer);

    private Task<string> CallAsync(Guid run, bool isFirst)
    {
        lock (gate)
        {
            if (!calls.Contains((run, isFirst)))
                calls.Add((run, isFirst));
        }

        return Task.FromResult($"{run}");
    }

    /// <summary>Is suspended between its two calls until a person answers. If it is cancelled or expires, its undo makes the last call.</summary>
    private sealed class ImportAgent(Archive archive) : IAgent<Ask, Reply>, IUndoingAgent
    {
        private const string Open = "open";

        public void Undo(UndoList undo) =>
            undo.Add(Open, EffectClass.Idempotent, (opened, _, _) => archive.CallAsync(opened.Arguments<Opening>().Run, isFirst: false));

        public async Task<Reply> ExecuteAsync(Ask input, AgentContext context, CancellationToken cancellationToken)
        {
            var opening = new Opening(context.RunId);
            await context.Effect(Open, EffectClass.Idempotent, opening, (_, _) => archive.CallAsync(opening.Run, isFirst: true));
            await context.AskPersonAsync<bool>("go", new("Finish the import?"), cancellationToken);
            await context.Effect("close", EffectClass.Idempotent, opening, (_, _) => archive.CallAsync(opening.Run, isFirst: false));
            return new("imported");
        }
    }

    private sealed record Opening(Guid Run);
}
