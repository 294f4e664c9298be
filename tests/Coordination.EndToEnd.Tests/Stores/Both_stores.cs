namespace Coordination.EndToEnd.Tests.Stores;

/// <summary>The rules stand in PL/pgSQL for PostgreSQL and in C# for SQLite. Each test gives both the same seeded operations.</summary>
[Trait("needs", "servers")]
public sealed class Both_stores
{
    private const int Seeds = 12;
    private const int Operations = 40;

    [Fact]
    public Task Charge_budgets_alike() => CompareAsync(store => store.BudgetOperationAsync());

    [Fact]
    public Task Store_and_deliver_messages_alike() => CompareAsync(store => store.MessageOperationAsync());

    [Fact]
    public Task Write_records_and_backend_states_alike() => CompareAsync(store => store.VersionedOperationAsync());

    private static async Task CompareAsync(Func<StoreTrial, Task<string>> operate)
    {
        await using var postgres = await Messages.Listeners.CreateAsync(onServers: true, start: false);
        await using var sqlite = await Messages.Listeners.CreateAsync(onServers: false, start: false);
        for (var seed = 1; seed <= Seeds; seed++)
        {
            var envelopes = sqlite.Get<Persistence.EnvelopeFactory>();
            var (specification, copy) = (new StoreTrial(postgres.Units, envelopes, seed), new StoreTrial(sqlite.Units, envelopes, seed));
            List<string> course = [];
            for (var step = 0; step < Operations; step++)
            {
                course.Add(await operate(specification));
                (await operate(copy)).ShouldBe(course[^1], $"seed {seed}:\n{string.Join('\n', course)}");
            }
        }
    }
}
