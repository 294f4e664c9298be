using System.CommandLine;
using System.Text.Json;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Coordination.Monitor;

namespace Coordination.Host.Agents;

/// <summary><c>contracts</c>: the schemas of agents' contracts, their changes, and their deprecation.</summary>
internal static class ContractsCommand
{
    private static readonly JsonSerializerOptions Indented = new()
    {
        WriteIndented = true,
        NewLine = "\n",
        Encoder = AgentJson.Options.Encoder,
    };

    private delegate Task<ContractView> Change(
        Invocation invocation,
        ContractService service,
        Operator by,
        ContractView contract,
        CancellationToken token
    );

    public static Command Build(Terminal terminal) =>
        new("contracts", "Show agents' contracts and schema changes, and deprecate or retire a contract.")
        {
            List(terminal),
            Show(terminal),
            ContractExportCommand.Build(terminal),
            Deprecate(terminal),
            Retire(terminal),
            Restore(terminal),
            Accept(terminal),
        };

    private static Command List(Terminal terminal)
    {
        var agent = new Option<string?>("--agent") { Description = "Only the contracts of this agent type.", HelpName = "TYPE" };
        var changed = new Option<bool>("--changed") { Description = "Only contracts whose schema changed without a new version." };
        return Invocation.Attach(
            new Command("list", "List contracts with their state and successor.") { agent, changed }.WithExamples(
                "coordination contracts list",
                "coordination contracts list --changed --json"
            ),
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var onlyChanged = invocation.Arguments.GetValue(changed);
                var all = await admin.Contracts.ListAsync(invocation.Arguments.GetValue(agent), contract: null, cancellationToken);
                var rows = all.Where(one => !onlyChanged || one.Changes.Count > 0).ToList();
                var table = Output.Table("agent type", "contract", "state", "retirement", "successor", "schema", "owner");
                foreach (var row in rows)
                {
                    var retirement = row.RetiredFrom is { } from ? Deprecations.DayOf(from) : null;
                    table.AddTextRow(
                        row.AgentType,
                        row.Contract,
                        row.State,
                        retirement,
                        row.Successor,
                        row.Changes.Count > 0 ? "changed" : null,
                        row.Owner ?? "no owner"
                    );
                }
                invocation.Output.Show(
                    rows,
                    _ =>
                        invocation.Output.Table(
                            table,
                            rows.Count,
                            int.MaxValue,
                            onlyChanged ? "contract has an open schema change" : "contract was announced"
                        )
                );
            }
        );
    }

    private static Command Show(Terminal terminal) =>
        OfContract(
            new Command("show", "Show a contract's state, its schemas, and how they changed.").WithExamples(
                "coordination contracts show refund.v1"
            ),
            terminal,
            async (invocation, admin, contract, cancellationToken) =>
            {
                var texts = await admin.Contracts.SchemasAsync(contract.Key, cancellationToken);
                var (input, output) = (SchemaPair.Read(texts?.Input), SchemaPair.Read(texts?.Output));
                invocation.Output.Show(
                    new
                    {
                        Contract = contract,
                        InputSchema = input,
                        OutputSchema = output,
                    },
                    _ =>
                    {
                        Print(contract, invocation.Output);
                        Print("input", input, invocation.Output);
                        Print("output", output, invocation.Output);
                    }
                );
            }
        );

    private static Command Deprecate(Terminal terminal)
    {
        var day = new Option<string?>("--retires-on")
        {
            Description = "The day from whose start, in UTC, hosts reject plans that need it.",
            HelpName = "YYYY-MM-DD",
        };
        var successor = Successor();
        return Changing(
            new Command("deprecate", "Mark a contract as deprecated. Plans can use it until it is retired.")
            {
                day,
                successor,
            }.WithExamples("coordination contracts deprecate refund.v1 --retires-on 2099-03-01 --successor refund.v2"),
            terminal,
            (invocation, service, by, contract, token) =>
                service.DeprecateAsync(
                    by.Viewer,
                    contract,
                    invocation.Arguments.GetValue(day),
                    invocation.Arguments.GetValue(successor),
                    by.Note,
                    token
                )
        );
    }

    private static Command Retire(Terminal terminal)
    {
        var successor = Successor();
        return Changing(
            new Command("retire", "Reject new plans that need a contract. Runs that have started continue.") { successor }.WithExamples(
                "coordination contracts retire refund.v1 --successor refund.v2"
            ),
            terminal,
            (invocation, service, by, contract, token) =>
                service.RetireAsync(by.Viewer, contract, invocation.Arguments.GetValue(successor), by.Note, token)
        );
    }

    private static Command Restore(Terminal terminal) =>
        Changing(
            new Command("restore", "Withdraw a contract's deprecation or retirement.").WithExamples(
                "coordination contracts restore refund.v1"
            ),
            terminal,
            (_, service, by, contract, token) => service.RestoreAsync(by.Viewer, contract, by.Note, token)
        );

    private static Command Accept(Terminal terminal)
    {
        var hash = new Option<string>("--schema")
        {
            Description = "The hash of the changed schema, from `contracts show`.",
            HelpName = "HASH",
            Required = true,
        };
        return Changing(
            new Command("accept", "Accept a changed schema under the contract's present version.") { hash }.WithExamples(
                "coordination contracts accept refund.v1 --schema 9f2c41d07ab35e68"
            ),
            terminal,
            (invocation, service, by, contract, token) =>
                service.AcceptAsync(by.Viewer, contract, invocation.Arguments.GetValue(hash)!, by.Note, token)
        );
    }

    private static Option<string?> Successor() =>
        new("--successor") { Description = "The contract to use instead.", HelpName = "CONTRACT" };

    private static Command Changing(Command command, Terminal terminal, Change change)
    {
        var note = new Option<string?>("--note") { Description = "The reason, for the audit log.", HelpName = "TEXT" };
        command.Add(note);
        return OfContract(
            command,
            terminal,
            async (invocation, admin, contract, cancellationToken) =>
            {
                var by = new Operator(AdminClient.User, invocation.Arguments.GetValue(note));
                var changed = await change(invocation, admin.ContractService, by, contract, cancellationToken);
                invocation.Output.Show(changed, _ => Print(changed, invocation.Output));
                if (
                    changed.Successor is { } successor
                    && (await admin.Contracts.ListAsync(agentType: null, successor, cancellationToken)).Count == 0
                )
                    invocation.Output.Note($"No agent has announced the successor '{successor}' yet.");
            }
        );
    }

    private static Command OfContract(
        Command command,
        Terminal terminal,
        Func<Invocation, AdminClient, ContractView, CancellationToken, Task> body
    )
    {
        var name = new Argument<string>("CONTRACT") { Description = "The contract, from `contracts list`." };
        var agent = new Option<string?>("--agent") { Description = "The agent type, if several have the contract.", HelpName = "TYPE" };
        command.Add(name);
        command.Add(agent);
        return Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var contract = await admin.ContractService.FindAsync(
                    invocation.Arguments.GetValue(agent),
                    invocation.Arguments.GetValue(name)!,
                    cancellationToken
                );
                await body(invocation, admin, contract, cancellationToken);
            }
        );
    }

    private static void Print(ContractView contract, Output output)
    {
        output.Line(
            $"Contract {contract.Contract} of agent type {contract.AgentType} is {contract.State}."
                + (contract.RetiredFrom is { } from ? $" Hosts reject plans that need it from {Output.When(from)}." : "")
                + (contract.Successor is { } successor ? $" Its successor is {successor}." : "")
        );
        foreach (var change in contract.Changes)
        {
            output.Line($"Build {change.Build} changed its schema without a new version, first seen {Output.When(change.FirstSeenAt)}:");
            foreach (var difference in change.Differences)
                output.Line($"  {difference}");
            output.Line(
                $"to accept   {PrintedCommand.Of("contracts accept", contract.Contract).Option("agent", contract.AgentType).Option("schema", change.Hash).ForTerminal()}"
            );
        }
    }

    private static void Print(string side, JsonElement? schema, Output output)
    {
        output.Line($"{side} schema:{(schema is null ? " none was announced" : "")}");
        foreach (var line in schema is null ? [] : JsonSerializer.Serialize(schema, Indented).Split(Indented.NewLine))
            output.Line($"  {line}");
    }

    private sealed record Operator(Viewer Viewer, string? Note);
}
