using Microsoft.Data.Sqlite;

namespace Coordination.Store.Sqlite;

/// <summary>
/// A SQLite transaction that several units of work write to in sequence (group commit). They share one disk flush and resume in write order, as
/// if each had committed separately, so a unit that cancels another's work resumes after it.
/// </summary>
internal sealed class SharedCommit(SqliteTransaction transaction)
{
    private readonly List<TaskCompletionSource> members = [];
    private readonly TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Exception? failure;

    public SqliteTransaction Transaction => transaction;

    /// <summary>Some unit of work has completed its part.</summary>
    public bool HasMembers => members.Count > 0;

    /// <summary>Completes when all members have been notified.</summary>
    public Task Ended => ended.Task;

    /// <summary>Completes when the part that has just been written is on the disk, or fails.</summary>
    public Task Add()
    {
        var member = new TaskCompletionSource();
        members.Add(member);
        return member.Task;
    }

    public void FailWith(Exception error) => failure = error;

    /// <summary>Notifies the members in order. Call it without the writer lock, because their continuations run inline.</summary>
    public void Notify(Burst burst)
    {
        // A failure may be reported by another caller, on whose thread the member must not continue.
        if (members.Count == 1 && failure is null)
        {
            NotifyAll(burst);
            return;
        }

        // The caller that committed for the group must not wait for the other members' continuations.
        ThreadPool.UnsafeQueueUserWorkItem(static told => told.All.NotifyAll(told.Burst), (All: this, Burst: burst), preferLocal: false);
    }

    private void NotifyAll(Burst burst)
    {
        burst.Run(
            members,
            member =>
            {
                if (failure is null)
                {
                    member.TrySetResult();
                }
                else
                {
                    member.TrySetException(failure);
                }
            }
        );
        if (failure is null)
        {
            ended.TrySetResult();
        }
        else
        {
            ended.TrySetException(failure);
            // Observe the exception, because the task may have no awaiter.
            _ = ended.Task.Exception;
        }
    }
}
