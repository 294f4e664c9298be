using System.Collections.Concurrent;
using System.Data.Common;
using TicketTriage.Tickets;

namespace TicketTriage.Running;

/// <summary>Submits tickets as runs and waits until every run has ended.</summary>
public sealed class RunWatch(RunClient runs, IReadOnlyList<Ticket> tickets)
{
    private static readonly TimeSpan Longest = TimeSpan.FromDays(30);
    private const int AtOnce = 4;

    private readonly RunInfo?[] known = new RunInfo?[tickets.Count];
    private int submitted;
    private int ended;

    /// <summary>Tickets handed in so far, those that joined an existing run included.</summary>
    public int Submitted => Volatile.Read(ref submitted);

    /// <summary>The tickets with their runs; null while one is not over.</summary>
    public IEnumerable<(Ticket Ticket, RunInfo? Run)> Runs => tickets.Zip(known);

    public int Ended => Volatile.Read(ref ended);

    /// <summary>Hands in every ticket, and returns when every run has ended. One that was handed in before joins its run.</summary>
    public async Task RunAsync(Func<Task> onSubmitted, CancellationToken cancellationToken)
    {
        var ends = new ConcurrentBag<Task>();
        await Parallel.ForEachAsync(
            Enumerable.Range(0, tickets.Count),
            new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellationToken },
            async (i, stop) =>
            {
                var options = new SubmitOptions
                {
                    RunId = RunIds.Of(tickets[i].Id),
                    Requester = "ticket-triage",
                    BusinessScope = tickets[i].About,
                };
                // Once more is safe: the run has its id from the ticket.
                var run = await PatientlyAsync(() => runs.SubmitOrJoinAsync(TicketPlan.For(tickets[i]), options, stop), stop);
                Interlocked.Increment(ref submitted);
                ends.Add(EndAsync(i, run, cancellationToken));
            }
        );
        await onSubmitted();
        await Task.WhenAll(ends);
    }

    private async Task EndAsync(int ticket, Guid run, CancellationToken cancellationToken)
    {
        known[ticket] = await runs.WaitAsync(run, Longest, cancellationToken);
        Interlocked.Increment(ref ended);
    }

    /// <summary>A database that restarts is waited for.</summary>
    private static async Task<T> PatientlyAsync<T>(Func<Task<T>> ask, CancellationToken cancellationToken)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                return await ask();
            }
            catch (Exception error)
                when (error is DbException or TimeoutException && tries < 100 && !cancellationToken.IsCancellationRequested)
            {
                await Console.Error.WriteLineAsync(
                    $"The database is not responding ({error.Message}); trying again",
                    CancellationToken.None
                );
                await Task.Delay(TimeSpan.FromSeconds(1), cancellationToken);
            }
        }
    }
}
