using System.CommandLine;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;

namespace Coordination.Host.Locks;

/// <summary><c>locks</c>: who holds and who waits for a lock.</summary>
internal static class LocksCommand
{
    public static Command Build(Terminal terminal) =>
        new("locks", "Show the holders and waiters of locks, and release a lock.") { List(terminal), Show(terminal), Release(terminal) };

    private static Command List(Terminal terminal)
    {
        var options = new NameOptions("lock");
        return Invocation.Attach(
            new Command("list", "List the locks that are held or waited for.")
            {
                options.Prefix,
                options.OnlyTenant,
                options.Limit,
            }.WithExamples("coordination locks list", "coordination locks list --prefix account/ --json"),
            terminal,
            async (invocation, cancellationToken) =>
            {
                var query = options.Query(invocation);
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var rows = (await admin.Locks.PageAsync(query, cancellationToken)).Rows;
                var table = Output.Table("tenant", "lock", "waiting", "waiting since", "held since", "state");
                foreach (var row in rows)
                {
                    var holder = row.Holders is [var first, ..] ? first : null;
                    table.AddTextRow(
                        row.Tenant,
                        row.Name,
                        $"{row.Waiting}",
                        Output.When(row.WaitingSince),
                        Output.When(holder?.Since),
                        holder is null ? "free" : LockLabels.Of(holder)
                    );
                }
                invocation.Output.Show(rows, _ => invocation.Output.Table(table, rows.Count, query.Size, "lock is held or waited for"));
            }
        );
    }

    private static Command Show(Terminal terminal)
    {
        var options = new NameOptions("lock");
        return Invocation.Attach(
            new Command("show", "Show a lock's holders, and its waiters in the order of their queue.")
            {
                options.Name,
                options.Tenant,
                options.Limit,
            }.WithExamples("coordination locks show account/17"),
            terminal,
            async (invocation, cancellationToken) =>
            {
                var (tenant, name) = options.Key(invocation);
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var (one, waiters, _) = await admin.Locks.DetailAsync(
                    tenant,
                    name,
                    after: null,
                    invocation.Arguments.GetValue(options.Limit),
                    cancellationToken
                );
                invocation.Output.Show(
                    new
                    {
                        tenant,
                        name,
                        one.Holders,
                        one.Waiting,
                        waiters,
                    },
                    _ => Print(one, waiters, invocation.Output)
                );
            }
        );
    }

    private static void Print(LockView one, IReadOnlyList<LockRequest> waiters, Output output)
    {
        output.Line($"Lock '{one.Name}' of tenant '{one.Tenant}' is {(one.Holders is [var first, ..] ? LockLabels.Of(first) : "free")}.");
        if (one.Holders.Count == 0 && waiters is [var next, ..])
            output.Line($"Run {next.RunId} is next. If it needs further locks, `coordination runs show` names the one that it waits for.");
        if (one.Holders.Count + waiters.Count == 0)
            return;
        var table = Output.Table("state", "run", "step", "agent", "since", "note");
        foreach (var request in one.Holders.Concat(waiters))
        {
            string?[] notes =
            [
                request.Compensating ? "compensation" : null,
                request.Nested ? "below a holder" : null,
                request.ReleasedBy is { } by ? $"released by {by}" : null,
                request.ClosedUntil is { } end ? $"until {Output.When(end)}" : null,
            ];
            table.AddTextRow(
                request.State,
                $"{request.RunId}",
                request.StepId,
                request.AgentType,
                Output.When(request.Since),
                string.Join(", ", notes.OfType<string>())
            );
        }
        output.Write(table);
        if (one.Waiting > waiters.Count)
            output.Note($"The first {waiters.Count:N0} of {one.Waiting:N0} waiters are shown; --limit shows more.");
        if (one.Holders is [{ State: not LockRequest.Closed, ReleasedBy: null } holder, ..])
            output.Line(
                $"to release   {PrintedCommand.Of("locks release", one.Name).Option("tenant", one.Tenant).Option("run", holder.RunId).ForTerminal()}"
            );
    }

    private static Command Release(Terminal terminal)
    {
        var options = new NameOptions("lock");
        var run = CommonOptions.Run();
        (run.Required, run.Description) = (
            true,
            "The holder, from `locks show`. Nothing is released if this run no longer holds the lock."
        );
        return Invocation.Attach(
            new Command(
                "release",
                "Take a lock from its holder. A holder that has started is stopped by force, and fails with LOCK_TIMEOUT."
            )
            {
                options.Name,
                run,
                options.Tenant,
                options.Note,
            }
                .WithNotes(
                    "A running host takes all of the holder's locks. The command fails if that run no longer holds the lock, so it cannot stop the next holder.",
                    "If the holder is in doubt, the lock stays closed for LockDelay. A step that no worker has started asks for the lock again."
                )
                .WithExamples(
                    "coordination locks release account/17 --run 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55 --note \"the agent hangs\""
                ),
            terminal,
            async (invocation, cancellationToken) =>
            {
                var (tenant, name) = options.Key(invocation);
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var holder = await IdKind.Run.FindAsync(admin, invocation.Arguments.GetValue(run)!, cancellationToken);
                var released = await admin.LockService.ReleaseAsync(
                    AdminClient.User,
                    tenant,
                    name,
                    holder,
                    invocation.Arguments.GetValue(options.Note),
                    cancellationToken
                );
                invocation.Output.Show(
                    new
                    {
                        tenant,
                        name,
                        released.Runs,
                    },
                    _ =>
                        invocation.Output.Line(
                            $"The release of lock '{name}' was requested. A host stops the holder in run {holder}, and grants the lock after the lock delay."
                        )
                );
            }
        );
    }
}
