namespace TicketTriage.Dining;

/// <summary>A seat at the table of one model, and the numbers of its forks.</summary>
public sealed record Seat(string Model, int Number, int Left, int Right);

/// <param name="Blocked">Whether the diner ever found one of its forks in a neighbor's hand.</param>
public sealed record Meal(bool Ate, bool Deadlocked, bool Blocked);

/// <summary>Picks up forks one at a time as its recorded model did, until it has eaten. It knows nothing of locks: only its plan names them.</summary>
public sealed class DinerAgent(IReadOnlyDictionary<string, DiningTable> tables, TimeProvider time) : IAgent<Seat, Meal>
{
    public static AgentContract<Seat, Meal> Contract { get; } = new("diner");

    /// <summary>The time between seeing the table and moving, in which a neighbor without a lock would interfere.</summary>
    private static readonly TimeSpan Thinking = TimeSpan.FromMilliseconds(10);

    public Task<Meal> ExecuteAsync(Seat input, AgentContext context, CancellationToken cancellationToken) =>
        context.Effect("eat", EffectClass.Idempotent, input, (_, token) => EatAsync(input.Model, input.Number, token));

    private async Task<Meal> EatAsync(string name, int seat, CancellationToken cancellationToken)
    {
        var (table, model) = (tables[name], RecordedModel.All.Single(one => one.Name == name));
        var meal = new Meal(Ate: false, Deadlocked: false, Blocked: false);
        try
        {
            for (var step = 0; step < DiningTable.MaxMoves && meal is { Ate: false, Deadlocked: false }; step++)
            {
                var move = model.Choose(table.SituationOf(seat), Random.Shared);
                await Task.Delay(Thinking, time, cancellationToken);
                table.Apply(seat, move);
                meal = new Meal(table.CanEat(seat), table.IsDeadlocked, meal.Blocked || table.IsBlocked(seat));
            }

            return meal;
        }
        finally
        {
            table.Apply(seat, DiningTable.Release);
        }
    }
}
