using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Faults.Node.Locks;

/// <summary>
/// Increments counters at the target by a read and a later write, which loses updates without a lock. It ignores cancellation, as a frozen process must. This file
/// also compiles against the releases that have no locks.
/// </summary>
internal sealed partial class Teller(NodeSettings settings) : IAgent<Deposit, Deposit>
{
    public const string AgentType = "teller";

    private static readonly TimeSpan BetweenReadAndWrite = TimeSpan.FromMilliseconds(40);
    private static NpgsqlDataSource? target;

    public static void Add(IServiceCollection services) => services.AddAgent<Teller>(AgentType);

    public async Task<Deposit> ExecuteAsync(Deposit input, AgentContext context, CancellationToken cancellationToken)
    {
        var execution = Guid.NewGuid();
        long? token = null;
        UseLocks(input, context, ref token);
        foreach (var name in input.Names)
        {
            var value = await AccessAsync(name, null);
            do
            {
                await Task.Delay(BetweenReadAndWrite, CancellationToken.None);
            } while (input.IsGated && await CallAsync("SELECT count(*) FROM faults.open_gate WHERE run_id = $1", context.RunId) == 0);

            await AccessAsync(name, value + 1);
        }

        return input;

        async Task<long> AccessAsync(string name, long? value) =>
            await CallAsync(
                "SELECT faults.access($1, $2, $3, $4, $5, $6, $7)",
                name,
                token,
                value,
                context.RunId,
                context.StepId,
                execution,
                settings.Name
            ) ?? throw new InvalidOperationException($"The target has refused token {token} for {name}.");
    }

    static partial void UseLocks(Deposit input, AgentContext context, ref long? token);

    private async Task<long?> CallAsync(string sql, params object?[] values)
    {
        await using var command = LazyInitializer
            .EnsureInitialized(ref target, () => NpgsqlDataSource.Create(settings.Ledger))
            .CreateCommand(sql);
        foreach (var value in values)
        {
            command.Parameters.Add(new NpgsqlParameter { Value = value ?? DBNull.Value });
        }

        return await command.ExecuteScalarAsync() as long?;
    }
}

/// <summary>The input of a step.</summary>
/// <param name="Names">The target's counters to increment.</param>
/// <param name="HasRecords">The step also increments the shared records of these names.</param>
/// <param name="IsGated">The step writes only after the suite has opened its run's gate.</param>
internal sealed record Deposit(string[] Names, bool HasRecords = false, bool IsGated = false);
