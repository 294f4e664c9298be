using System.Reflection;

namespace Coordination.Operations;

/// <summary>
/// Permanently erases the content of runs, ballots and shared records, and writes the audit log. It needs an operator's database login.
/// Under a team's login every method throws <see cref="InvalidOperationException"/>. Check <see cref="ErasureResult.IsComplete"/>.
/// Repeating a call is safe, and erases what is left.
/// </summary>
public sealed class ErasureClient
{
    private static readonly string ThisProgram = Assembly.GetEntryAssembly()?.GetName().Name ?? "client";
    private readonly ErasureService service;

    internal ErasureClient(ErasureService service) => this.service = service;

    /// <summary>Erases the whole tree of a run or ballot: its parents, children, ballots and reruns.</summary>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    /// <exception cref="InvalidOperationException">The tenant of the options has no such run.</exception>
    public Task<ErasureResult> EraseRunAsync(Guid runId, ErasureOptions? options = null, CancellationToken cancellationToken = default) =>
        EraseAsync(given => service.PlanRunsAsync([runId], given, cancellationToken), options, cancellationToken);

    /// <summary>Erases the tree of every run and ballot that has exactly this label.</summary>
    /// <exception cref="ArgumentException">The label or an option is invalid.</exception>
    public Task<ErasureResult> EraseLabelAsync(
        string key,
        string value,
        ErasureOptions? options = null,
        CancellationToken cancellationToken = default
    ) => EraseAsync(given => service.PlanLabelAsync(key, value, given, cancellationToken), options, cancellationToken);

    /// <summary>
    /// Erases the conversations with an agent type under exactly this key, with the trees of all their turns. That includes deleted ones and those of every
    /// team, and of every tenant unless the options name one.
    /// </summary>
    /// <exception cref="ArgumentException">The agent type, the key or an option is invalid.</exception>
    public Task<ErasureResult> EraseConversationAsync(
        string agentType,
        string key,
        ErasureOptions? options = null,
        CancellationToken cancellationToken = default
    ) => EraseAsync(given => service.PlanConversationAsync(agentType, key, given, cancellationToken), options, cancellationToken);

    /// <summary>Erases the value of every version of a shared record. Its name and version numbers remain.</summary>
    /// <exception cref="ArgumentException">The name or an option is invalid.</exception>
    public Task<ErasureResult> EraseRecordAsync(
        string name,
        ErasureOptions? options = null,
        CancellationToken cancellationToken = default
    ) => EraseAsync(given => service.PlanRecordAsync(name, given, cancellationToken), options, cancellationToken);

    /// <summary>Returns the ids of everything that was erased, as JSON for <see cref="ApplyAsync"/>.</summary>
    public Task<string> ExportAsync(CancellationToken cancellationToken = default) =>
        CallAsync(async () => (await service.ExportAsync(cancellationToken)).ToJson());

    /// <summary>Repeats the erasures of an exported list, after a backup was restored.</summary>
    /// <exception cref="ArgumentException">The list or an option is invalid.</exception>
    public Task<ErasureResult> ApplyAsync(string list, ErasureOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(list);
        return EraseAsync(given => service.PlanListAsync(ErasureList.Parse(list), given, cancellationToken), options, cancellationToken);
    }

    private Task<ErasureResult> EraseAsync(
        Func<ErasureOptions, Task<ErasurePlan>> prepare,
        ErasureOptions? options,
        CancellationToken cancellationToken
    ) =>
        CallAsync(async () =>
        {
            var given = options ?? new();
            var plan = await prepare(given);
            var viewer = new Viewer(
                Text.Bounded(given.By ?? ThisProgram, OperationCheck.MaxName),
                new HashSet<MonitorRole> { MonitorRole.Operator },
                "api"
            );
            return given.DryRun ? plan.Preview : await service.ExecuteAsync(plan, viewer, progress: null, cancellationToken);
        });

    private static async Task<T> CallAsync<T>(Func<Task<T>> call)
    {
        await CallerContext.Leave();
        try
        {
            return await call();
        }
        catch (Refusal refusal)
        {
#pragma warning disable MA0015 // The refusal names the argument of the public method.
            throw refusal.Problems is null
                ? new InvalidOperationException(refusal.Message, refusal)
                : new ArgumentException(refusal.Message, refusal);
#pragma warning restore MA0015
        }
    }
}
