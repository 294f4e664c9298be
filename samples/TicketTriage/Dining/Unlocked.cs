namespace TicketTriage.Dining;

/// <summary>Simulates, in memory, five diners of one model without locks. As in the recorded episodes, all five choose each move at the same time.</summary>
public static class Unlocked
{
    public const int Episodes = 1_000;
    private const int Seed = 1;

    /// <summary>Returns how many of the episodes end in a deadlock. The result is the same on every start.</summary>
    public static int Deadlocks(RecordedModel model)
    {
        var random = new Random(Seed);
        return Enumerable.Range(0, Episodes).Count(_ => EndsInDeadlock(model, random));
    }

    private static bool EndsInDeadlock(RecordedModel model, Random random)
    {
        var table = new DiningTable();
        for (var step = 0; step < DiningTable.MaxMoves && !table.IsDeadlocked; step++)
        {
            var moves = Enumerable.Range(0, DiningTable.Seats).Select(seat => model.Choose(table.SituationOf(seat), random)).ToList();
            // Forks are put down first. Of two diners who reach for one fork, the lower seat gets it.
            foreach (var (seat, move) in moves.Index().OrderBy(one => one.Item != DiningTable.Release))
            {
                table.Apply(seat, move);
            }
        }

        return table.IsDeadlocked;
    }
}
