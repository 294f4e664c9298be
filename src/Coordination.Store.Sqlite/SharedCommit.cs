using Microsoft.Data.Sqlite;

namespace Coordination.Persistence;

/// <summary>
/// A transaction of SQLite in which several units of work have their part, one after the other. They wait for its one flush to the disk and go on in the order of their
/// parts, as if each had committed by itself: who cancels what another has begun comes after it.
/// </summary>
internal sealed class SharedCommit(SqliteTransaction transaction)
{
    private readonly List<TaskCompletionSource> members = [];
    private readonly TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Exception? failure;

    public SqliteTransaction Transaction => transaction;

    /// <summary>Some unit of work has completed its part.</summary>
    public bool HasMembers => members.Count > 0;

    /// <summary>Ends when everybody has been told.</summary>
    public Task Ended => ended.Task;

    /// <summary>Completes when the part that has just been written is on the disk, or fails.</summary>
    public Task Add()
    {
        var member = new TaskCompletionSource();
        members.Add(member);
        return member.Task;
    }

    public void FailWith(Exception error) => failure = error;

    /// <summary>Tells them one after the other; without the writer's turn, since they go on at once.</summary>
    public void Tell(Burst burst)
    {
        // A failure may be reported by another caller, on whose thread the member must not continue.
        if (members.Count == 1 && failure is null)
        {
            TellAll(burst);
            return;
        }

        // Whoever has committed for the others must not wait until they have gone on.
        ThreadPool.UnsafeQueueUserWorkItem(static told => told.All.TellAll(told.Burst), (All: this, Burst: burst), preferLocal: false);
    }

    private void TellAll(Burst burst)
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
            // Nobody may be waiting.
            _ = ended.Task.Exception;
        }
    }
}
