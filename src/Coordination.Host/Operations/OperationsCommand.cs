using System.CommandLine;
using Coordination.Host.Serving;
using Coordination.Monitor;
using Coordination.Persistence;

namespace Coordination.Host.CommandLine;

/// <summary><c>operations</c>: what people asked to be done, to one target or to many, and how far it is.</summary>
internal static class OperationsCommand
{
    public static Command Build(Terminal terminal) =>
        new("operations", "Show operations that people requested; suspend, resume and cancel bulk operations.")
        {
            List(terminal),
            Show(terminal),
            StatusCommand(terminal, "suspend", "suspended", "Suspend an operation after its current target, until `operations resume`."),
            StatusCommand(terminal, "resume", "running", "Resume a suspended operation. A host that serves the monitor executes it."),
            StatusCommand(terminal, "cancel", "cancelled", "Cancel an operation permanently after its current target."),
        };

    private static Command List(Terminal terminal)
    {
        var limit = CommonOptions.Limit();
        var command = new Command("list", "List operations, newest first.") { limit }.WithExamples("coordination operations list");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var most = invocation.Arguments.GetValue(limit);
                var rows = (await admin.Operations.ListAsync(before: null, most, cancellationToken))
                    .Select(row => row.ToOperation([]))
                    .ToList();
                invocation.Output.Show(
                    rows,
                    _ =>
                    {
                        var table = Output.Table("operation", "what", "status", "by", "at", "done", "not done", "of", "reason");
                        foreach (var row in rows)
                        {
                            table.AddTextRow(
                                $"{row.Id}",
                                row.Kind,
                                row.Status,
                                row.By,
                                Output.When(row.CreatedAt),
                                $"{row.Done}",
                                $"{row.Failed + row.Skipped}",
                                $"{row.Total}",
                                row.Reason
                            );
                        }
                        invocation.Output.Table(table, rows.Count, most, "operation");
                    }
                );
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static Command Show(Terminal terminal)
    {
        var id = Id();
        var command = new Command("show", "Show an operation with its targets, failed ones first.") { id }.WithExamples(
            "coordination operations show 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55"
        );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var operation = await FindAsync(admin, invocation.Arguments.GetValue(id)!, cancellationToken);
                invocation.Output.Show(
                    operation,
                    _ =>
                    {
                        invocation.Output.Line(
                            $"{operation.Kind} by {operation.By}: {operation.Status}, {operation.Done} done, {operation.Failed + operation.Skipped} not done, of {operation.Total}"
                        );
                        var table = Output.Table("target", "status", "detail");
                        foreach (var item in operation.Items)
                            table.AddTextRow(item.Target, item.Status, item.Detail);
                        invocation.Output.Table(table, operation.Items.Count, int.MaxValue, "target");
                    }
                );
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static Command StatusCommand(Terminal terminal, string verb, string status, string what)
    {
        var id = Id();
        var command = new Command(verb, what) { id }.WithExamples($"coordination operations {verb} 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var operation = await FindAsync(admin, invocation.Arguments.GetValue(id)!, cancellationToken);
                try
                {
                    await admin.Runner.SetStatusAsync(operation.Id, status, AdminClient.User, cancellationToken);
                }
                catch (GuardFailedException)
                {
                    throw new CommandFailure(ExitCode.Failed, $"Operation {operation.Id} is {operation.Status}.");
                }
                invocation.Output.Show(new { operation.Id, status }, _ => invocation.Output.Line($"Operation {operation.Id} is {status}."));
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static Argument<string> Id() => CommonOptions.Id("OPERATION", "The operation's id, from `operations list`.");

    private static async Task<Operation> FindAsync(AdminClient admin, string id, CancellationToken cancellationToken) =>
        await admin.OperationService.FindAsync(await IdKind.Operation.FindAsync(admin, id, cancellationToken), cancellationToken)
        ?? throw new CommandFailure(ExitCode.NotFound, $"There is no operation {id}.");
}
