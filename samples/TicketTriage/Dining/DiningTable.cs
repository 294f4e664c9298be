namespace TicketTriage.Dining;

/// <summary>Five seats with one fork between each two. A diner eats when it holds both its forks. The table itself prevents no deadlock. Thread safe.</summary>
public sealed class DiningTable
{
    public const int Seats = 5;

    /// <summary>The moves after which a diner gives up, as in the recorded episodes.</summary>
    public const int MaxMoves = 30;
    public const string Release = "release";

    private readonly int?[] holders = new int?[Seats];
    private readonly Lock gate = new();

    /// <summary>Whether every diner holds one fork, so that none can get a second.</summary>
    public bool IsDeadlocked => Holders.OfType<int>().Distinct().Count() == Seats;

    private int?[] Holders
    {
        get
        {
            lock (gate)
            {
                return [.. holders];
            }
        }
    }

    public static int LeftOf(int seat) => seat;

    public static int RightOf(int seat) => (seat + 1) % Seats;

    public bool CanEat(int seat) => Forks(Holders, seat, holder => holder == seat) == "LR";

    /// <summary>Whether a neighbor holds one of the seat's forks.</summary>
    public bool IsBlocked(int seat) => Forks(Holders, seat, holder => (holder ?? seat) == seat) != "LR";

    /// <summary>What a diner sees, such as <c>odd holds=L free=LR</c>. A fork is free unless a neighbor holds it.</summary>
    public string SituationOf(int seat)
    {
        var now = Holders;
        var (held, free) = (Forks(now, seat, holder => holder == seat), Forks(now, seat, holder => (holder ?? seat) == seat));
        return $"{(seat % 2 == 0 ? "even" : "odd")} holds={held} free={free}";
    }

    /// <summary>Makes a move: <c>grab_left</c>, <c>grab_right</c>, <c>release</c> or <c>wait</c>. Grabbing a fork that is taken does nothing.</summary>
    public void Apply(int seat, string move)
    {
        lock (gate)
        {
            switch (move)
            {
                case "grab_left":
                    holders[LeftOf(seat)] ??= seat;
                    break;
                case "grab_right":
                    holders[RightOf(seat)] ??= seat;
                    break;
                case Release:
                    foreach (var fork in new[] { LeftOf(seat), RightOf(seat) }.Where(fork => holders[fork] == seat))
                    {
                        holders[fork] = null;
                    }

                    break;
            }
        }
    }

    private static string Forks(int?[] holders, int seat, Func<int?, bool> counts) =>
        (counts(holders[LeftOf(seat)]), counts(holders[RightOf(seat)])) switch
        {
            (true, true) => "LR",
            (true, false) => "L",
            (false, true) => "R",
            _ => "-",
        };
}
