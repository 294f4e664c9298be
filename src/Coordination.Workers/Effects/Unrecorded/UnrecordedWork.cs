using System.Collections.Concurrent;
using System.Transactions;

namespace Coordination.Workers;

/// <summary>
/// The work of one execution that a replay would repeat or lose. Each language reports what it sees, and this class has the rule: such work marks the run.
/// Under defaults that refuse it, the step fails before it acts on that work, or waits and so replays it.
/// </summary>
internal sealed class UnrecordedWork(EffectSession session)
{
    private static readonly AsyncLocal<bool> Exempt = new();

    private string? first;

    /// <summary>The keys of the calls whose current try has written through EF Core.</summary>
    private ConcurrentDictionary<string, bool>? writers;

    /// <summary>That of the step whose code, or whose function, the caller is; null in the library's own code, and where the agent has exempted its work.</summary>
    public static UnrecordedWork? OfCaller =>
        Flow.Current is { Call: null, Scope.Step: var step } && !Exempt.Value && !step.Root.Drained.IsCompleted
            ? step.Settings.Unrecorded as UnrecordedWork
            : null;

    public TrackedEntities Entities => LazyInitializer.EnsureInitialized(ref field, () => new TrackedEntities(this, clears: IsRefused));

    private bool IsRefused =>
        session.Defaults.RefusesUnrecordedWorkInDotNet || (session.IsRemote && session.Defaults.RefusesUnrecordedWork);

    private IEnumerable<string> Warnings =>
        session.Resumed.Where(record => record.Tool == JournalKind.WarningTool).Select(record => record.Detail).OfType<string>();

    /// <summary>Exempts the work of the calling flow, and returns what ends that.</summary>
    public static Action ExemptCaller()
    {
        var before = Exempt.Value;
        Exempt.Value = true;
        return () => Exempt.Value = before;
    }

    /// <summary>Reports an effect that the agent's own code requests inside a transaction, which a crash or a wait would roll back.</summary>
    public static void CheckTransactionScope(string tool)
    {
        try
        {
            if (EffectScope.Current is not null || Transaction.Current is null)
            {
                return;
            }
        }
        catch (InvalidOperationException)
        {
            // The scope is completed, and commits only at its disposal.
        }

        OfCaller?.Repeated(
            $"The agent calls {tool} inside a TransactionScope, whose rollback the journal would not see. Open and complete the scope inside the function."
        );
    }

    /// <summary>Notes work that every execution does.</summary>
    public void Repeated(string problem)
    {
        problem = Text.Bounded(problem, 500);
        Interlocked.CompareExchange(ref first, problem, null);
        if (!Warnings.Contains(problem, StringComparer.Ordinal))
        {
            session.Warn(problem);
        }
    }

    /// <summary>Notes that a function has changed the state of the agent.</summary>
    public void Changed(string problem) => Repeated(JournalKind.LostState(problem));

    /// <summary>Notes a write that the agent's own code is about to make. A <c>catch</c> or <c>finally</c> block that only an interruption has reached makes none.</summary>
    /// <exception cref="OperationCanceledException">The step is suspended, or another attempt will continue it.</exception>
    public void Writing(string problem)
    {
        if (session.Suspension.IsCancellation)
        {
            session.Suspension.ThrowIfRaised();
            if (session.Settings.StopCause() != StopCause.CancelRequested)
            {
                session.Settings.Stop.ThrowIfCancellationRequested();
            }
        }

        Repeated(problem);
    }

    /// <summary>Notes a function's write through EF Core, which no refusal of a later request undoes.</summary>
    public void WritingIn(EffectScope function)
    {
        if (function.RollsBack)
        {
            return;
        }

        LazyInitializer.EnsureInitialized(ref writers)[function.Key] = true;
        if (session.Defaults.CountsDatabaseWrites)
        {
            function.Sent(HttpMethod.Post);
            function.Observed.Sending(HttpMethod.Post);
        }
    }

    /// <summary>Checks an effect whose try counts as not done, before it is called again.</summary>
    public void BeforeRetry(EffectIntent intent)
    {
        if (writers?.TryRemove(intent.Key, out _) is true && intent.Tool.Class is EffectClass.Irreversible or EffectClass.Probed)
        {
            session.Warn(
                $"The function of {intent.Tool.Id} is called again although it has written through EF Core. Give that write its own context.Transaction."
            );
        }

        BeforeActOrWait();
    }

    /// <exception cref="PermanentFailure">This execution lacks state that an earlier one had.</exception>
    public void ThrowIfStateIsLost()
    {
        if (IsRefused && Warnings.FirstOrDefault(JournalKind.IsLostState) is { } lost)
        {
            throw new PermanentFailure(lost);
        }
    }

    /// <summary>Ends the step instead of its next act or wait, if it has done such work. A function is not interrupted, because that would leave it in doubt.</summary>
    public void BeforeActOrWait()
    {
        if (EffectScope.Current is not null || session.Suspension.IsRaised)
        {
            return;
        }

        OfCaller?.Entities.CheckAgent();
        if (Volatile.Read(ref first) is { } problem && IsRefused)
        {
            session.Suspension.Raise(new PermanentFailure(problem));
        }
    }
}
