using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Coordination.Contracts.V1;
using Coordination.Workers;

namespace Coordination.Models.Tests.Replay;

/// <summary>One execution of a step on the product's session, with a journal in memory and a worker that may die around a commit.</summary>
internal sealed class Execution : AgentContext, IEffectJournal, IDisposable
{
    private readonly CancellationTokenSource death = new();
    private readonly ConcurrentQueue<string> text = new();
    private readonly MemoryJournal journal;
    private readonly World world;
    private int crashPoints;

    [SetsRequiredMembers]
    public Execution(SessionSettings settings, MemoryJournal journal, World world, int crashPoint)
    {
        (this.journal, this.world, crashPoints) = (journal, world, crashPoint);
        (RunId, StepId, Attempt, AgentType, Tenant) = (
            settings.Command.RunId,
            settings.Command.StepId,
            1,
            settings.AgentType,
            settings.Tenant
        );
        (Logger, Answers) = (settings.Logger, settings.Answers);
        SharedRecords = new StepRecords(new Dictionary<string, RecordValue> { ["count"] = new() { Version = 0 } });
        Effects = new EffectSession(
            settings with
            {
                Stop = death.Token,
                StopCause = () => HasCrashed ? StopCause.LeaseLost : StopCause.None,
            },
            this
        );
    }

    public IServiceProvider? Services { get; init; }
    private protected override IServiceProvider? ServicesIfAny => Services;

    /// <summary>Ends each child run at once, by its name; null lets the test end them.</summary>
    public Func<string, RunInfo>? EndOfChild { get; init; }

    public bool HasCrashed => death.IsCancellationRequested;
    public string[] Text => string.Concat(text).Split(';', StringSplitOptions.RemoveEmptyEntries);
    DateTimeOffset IEffectJournal.Now => journal.Now;

    /// <summary>Returns the agent's output, or throws its failure or the signal that suspends it.</summary>
    public async Task<string> ExecuteAsync(Func<Task<string>> agent)
    {
        await Session.ResumeAsync(CancellationToken.None);
        UseHistory(Session);
        CurrentStep.Value = new StepCaller(RunId, StepId, AgentType, null!)
        {
            FlushAsync = Session.FlushAsync,
            History = Session.Policy.HasHistory ? Session : null,
        };
        var output = RunAsync(agent);
        await ((Task)output).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Session.EndAsync();
        ThrowIfLost();
        return Suspension.Signal is { } signal ? throw signal : await output;
    }

    public async Task<AppendResult> AppendAsync(IReadOnlyList<JournalRecord> records, EffectChange? change)
    {
        await Task.Yield();
        Task<AppendResult> result;
        lock (journal)
        {
            MayCrash();
            result = journal.AppendAsync(records, change);
            MayCrash();
        }

        return await result;
    }

    public void ThrowIfLost() => death.Token.ThrowIfCancellationRequested();

    public Task<IReadOnlyList<JournalRecord>> LoadAsync(CancellationToken cancellationToken) => journal.LoadAsync(cancellationToken);

    public Task<FleetStop?> StopOfAsync(EffectIntent intent) => journal.StopOfAsync(intent);

    public Task<byte[]?> ReadAsync(BodyReference result) => journal.ReadAsync(result);

    public Task<StoredRunMessage?> NextMessageAsync(string name) => journal.NextMessageAsync(name);

    public Task<(Guid RunId, string StepId, DateTimeOffset Until)?> HolderAsync(string guard, CancellationToken cancellationToken) =>
        journal.HolderAsync(guard, cancellationToken);

    public Task<DecisionAdmission> AdmitAsync(EffectIntent intent, CancellationToken cancellationToken) =>
        journal.AdmitAsync(intent, cancellationToken);

    public override Task ReportProgressAsync(int? percent, string? note, CancellationToken cancellationToken = default) =>
        Task.CompletedTask;

    /// <summary>Fences what the execution has left running.</summary>
    public void Dispose()
    {
        lock (journal)
            _ = death.CancelAsync();
    }

    internal override Task<Guid> SubmitAsync(RunPlan plan, SubmitOptions options, CancellationToken cancellationToken) =>
        CurrentStep.OnceAsync(
            "submission",
            plan,
            async id =>
            {
                await CurrentStep.FlushAsync();
                await world.ActAsync($"{id}", plan.Steps[0].Input!.Value.GetProperty("act").GetString()!);
                return id!.Value;
            },
            cancellationToken
        );

    private protected override void Append(string text, string name) => this.text.Enqueue(text);

    private protected override Task<BudgetLeft> ReadBudgetAsync(CancellationToken cancellationToken) =>
        Task.FromResult(new BudgetLeft(world.Next(), null));

    private protected override async Task<RunInfo> StartAsync(string name, RunPlan plan, CancellationToken cancellationToken)
    {
        Suspension.ThrowIfRaised();
        await Session.FlushAsync();
        world.Act(name, name.Replace(':', ' ').Replace('=', ' '));
        if (world.Children.GetOrAdd(name, EndOfChild?.Invoke(name)) is { } end)
            return end;
        await Suspension.IdleAsync(new Wait.ChildRuns([name]), TimeSpan.Zero, cancellationToken);
        throw Suspension.Raise(SuspendSignal.ForChildRun(name));
    }

    private void MayCrash()
    {
        if (crashPoints-- == 0)
            Dispose();
        ThrowIfLost();
    }
}
