using System.Data.Common;
using System.Text.Json;
using Coordination.Persistence;
using TicketTriage.Models;
using TicketTriage.Running;

namespace TicketTriage.Runaway;

/// <summary>Starts a loop between two agents, and prints the host's alerts about it. No budget is set: the host holds a loop by default.</summary>
public static class RunawayDemo
{
    private static readonly AgentContract[] Contracts = [ClarifyingAgent.Analyst, ClarifyingAgent.Verifier];
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    public static void AddAgents(IServiceCollection services)
    {
        services.AddSingleton<ScriptedModel>().AddModelPrice(ScriptedModel.Name, ScriptedModel.Price);
        foreach (var contract in Contracts)
        {
            services.AddAgent<ClarifyingAgent>(contract, agent => agent.KeepPrompts = true);
        }
    }

    public static async Task<int> RunAsync(IHost host, CancellationToken stop)
    {
        try
        {
            await ShowAsync(host, stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested && MonitorPage.AddressOf(host) is not null)
        {
            // With the monitor, Ctrl+C is the normal end.
        }
        finally
        {
            await host.StopAsync(CancellationToken.None);
        }

        return 0;
    }

    private static async Task ShowAsync(IHost host, CancellationToken stop)
    {
        var (runs, database) = (host.Services.GetRequiredService<RunClient>(), host.Services.GetRequiredService<IUnitOfWorkFactory>());
        await Fleet.WaitAsync(runs, Contracts.Select(contract => contract.AgentType), stop);
        var chain = Guid.CreateVersion7();
        var first = new Conversation(chain, ["How much do we refund for order A-4711?"]);
        await runs.SubmitAsync(ClarifyingAgent.Analyst, first, new() { RunId = chain, Requester = "ticket-triage" }, plan: null, stop);
        Console.WriteLine("The analyst and the verifier now ask each other for clarification. Neither will ever stop.");

        var printed = new HashSet<string>(StringComparer.Ordinal);
        var monitor = MonitorPage.AddressOf(host);
        while (true)
        {
            var budget = await PrintUntilHeldAsync(database, chain, printed, stop);
            var spend = await CostAsync(database, chain, stop);
            Console.WriteLine(
                $"Cost so far: {spend} for {spend.Calls:N0} model calls and {spend.Tokens:N0} tokens, at illustrative prices."
            );
            if (monitor is null)
            {
                var cancelled = await CancelAsync(host, budget, stop);
                Console.WriteLine(
                    "A person would now raise the budget or cancel the loop; try it with --monitor. The sample has cancelled it."
                );
                Console.WriteLine(
                    "summary "
                        + JsonSerializer.Serialize(
                            new
                            {
                                calls = spend.Calls,
                                usd = spend.Usd,
                                cancelled,
                            }
                        )
                );
                return;
            }

            Console.WriteLine($"Raise the budget or cancel the loop in the monitor's inbox: {monitor}  Ctrl+C ends the program.");
        }
    }

    /// <summary>Prints the chain's new alerts until one says that a budget holds it. Returns the id of that budget.</summary>
    private static async Task<string> PrintUntilHeldAsync(
        IUnitOfWorkFactory database,
        Guid chain,
        HashSet<string> printed,
        CancellationToken stop
    )
    {
        while (true)
        {
            var alerts = await QueryAsync(
                database,
                $"SELECT id, kind, message, budget_id FROM {database.Dialect.Table("coord_v1_spend_alerts")} WHERE run_id = @chain ORDER BY raised_at",
                chain,
                row => (Id: row.GetString(0), Kind: row.GetString(1), Message: row.GetString(2), Budget: row.GetValue(3) as string),
                stop
            );
            foreach (var alert in alerts.Where(one => printed.Add(one.Id)))
            {
                Console.WriteLine($"Alert ({alert.Kind}): {alert.Message}");
                if (alert is { Kind: "budget-held", Budget: { } budget })
                {
                    return budget;
                }
            }

            await Task.Delay(Pause, stop);
        }
    }

    /// <summary>The cost of the first run with all runs that it has caused.</summary>
    private static async Task<Spend> CostAsync(IUnitOfWorkFactory database, Guid chain, CancellationToken stop) =>
        await QueryAsync(
            database,
            $"""
            SELECT cost_micro_usd, tokens, calls, unknown_calls, estimated_calls
            FROM {database.Dialect.Table("coord_v1_run_costs")} WHERE run_id = @chain AND scope = 'chain'
            """,
            chain,
            row => new Spend(row.GetInt64(0), row.GetInt64(1), row.GetInt64(2), row.GetInt64(3), row.GetInt64(4)),
            stop
        )
            is [var spend]
            ? spend
            : Spend.None;

    /// <summary>Cancels the runs that the budget holds, and returns their number.</summary>
    private static async Task<int> CancelAsync(IHost host, string budget, CancellationToken stop)
    {
        var runs = host.Services.GetRequiredService<RunClient>();
        var held = await host.Services.GetRequiredService<BudgetClient>().HeldRunsAsync(budget, stop);
        foreach (var run in held)
        {
            await runs.CancelAsync(run, "shift-lead (demo)", "The agents are going in circles.", cancellationToken: stop);
            await runs.WaitAsync(run, TimeSpan.FromMinutes(2), stop);
        }

        return held.Count;
    }

    private static Task<IReadOnlyList<T>> QueryAsync<T>(
        IUnitOfWorkFactory database,
        string sql,
        Guid chain,
        Func<DbDataReader, T> read,
        CancellationToken stop
    ) => database.QueryAsync(new Statement(sql, ("chain", chain, ColumnKind.Uuid)), read, stop);
}
