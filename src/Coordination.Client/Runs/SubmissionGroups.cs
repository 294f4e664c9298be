using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// Admits and commits the submissions that arrive together in one PostgreSQL transaction, so that a limit's lock is held for one commit instead of one
/// for each. A group only admits. A submission that finds no room, and every one of a group that the database refuses, is left to its own transaction.
/// </summary>
internal sealed class SubmissionGroups
{
    private const int Lanes = 2;
    private const int MaxGroup = 128;

    /// <summary>A group must not wait long for a lock that only one of its submissions needs.</summary>
    private static readonly TimeSpan LockTimeout = TimeSpan.FromMilliseconds(500);

    private readonly IUnitOfWorkFactory units;
    private readonly Gatherer<Member> waiting;

    public SubmissionGroups(IUnitOfWorkFactory units)
    {
        this.units = units;
        waiting = new(Lanes, MaxGroup, TimeProvider.System, RunAsync);
    }

    /// <summary>Returns false if nothing of the submission was committed.</summary>
    /// <param name="request">What is admitted.</param>
    /// <param name="bounds">Its limits.</param>
    /// <param name="message">The submission.</param>
    /// <param name="alongside">Statements that each insert a row, in any order.</param>
    /// <param name="cancellationToken">Stops waiting. A commit that has begun continues.</param>
    public Task<bool> TryCommitAsync(
        AdmissionRequest request,
        IReadOnlyList<AdmissionBound> bounds,
        OutgoingMessage message,
        Statement[] alongside,
        CancellationToken cancellationToken
    )
    {
        var member = new Member(request, bounds, message, alongside, cancellationToken);
        waiting.Add(member);
        return member.IsCommitted.Task.WaitAsync(cancellationToken);
    }

    private async Task RunAsync(IReadOnlyList<Member> group)
    {
        var members = group.Where(member => !member.Token.IsCancellationRequested).ToList();
        try
        {
            // A refused submission may have taken the slot that a later one lacked, so only its own transaction can refuse either.
            while (members.Count > 0 && await CommitAsync(members) is { Count: > 0 } refused)
            {
                refused.ForEach(member => member.IsCommitted.TrySetResult(false));
                members.RemoveAll(member => member.IsCommitted.Task.IsCompleted);
            }

            members.ForEach(member => member.IsCommitted.SetResult(true));
        }
        catch (Exception error) when (Outage.Is(error) && !LockWaits.IsTimeout(error))
        {
            // The commit may have succeeded.
            members.ForEach(member => member.IsCommitted.SetException(error));
        }
        catch (Exception)
        {
            members.ForEach(member => member.IsCommitted.SetResult(false));
        }
    }

    /// <summary>Commits all, or rolls back and returns those that found no room.</summary>
    private async Task<List<Member>> CommitAsync(List<Member> members)
    {
        await using var work = units.Create(alone: true);
        var slots = members
            .SelectMany(member => member.Bounds, (member, bound) => (Member: member, Bound: bound))
            .OrderBy(slot => slot.Bound, AdmissionRules.LockOrder)
            .ToList();
        var take = AdmissionStore.TakeMany([.. slots.Select(slot => (slot.Member.Request, slot.Bound))], LockTimeout);
        var verdicts = await work.QueryAsync(take, row => row.Text("verdict"), CancellationToken.None);
        if (verdicts.Any(verdict => verdict != AdmissionStore.Admitted))
        {
            return [.. slots.Where((_, index) => verdicts[index] != AdmissionStore.Admitted).Select(slot => slot.Member)];
        }

        members.ForEach(member => work.Send(member.Message));
        foreach (var statement in members.SelectMany(member => member.Alongside).OrderBy(one => one.Text, StringComparer.Ordinal))
        {
            work.Execute(statement with { IsAppended = true });
        }

        await work.CommitAsync();
        return [];
    }

    private sealed record Member(
        AdmissionRequest Request,
        IReadOnlyList<AdmissionBound> Bounds,
        OutgoingMessage Message,
        Statement[] Alongside,
        CancellationToken Token
    )
    {
        public TaskCompletionSource<bool> IsCommitted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
