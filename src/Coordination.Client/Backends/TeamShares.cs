namespace Coordination.Client;

/// <summary>Divides an operator's limits between teams by weight, and lends what a team does not use. A limit in a team's code holds for that team alone. Pure.</summary>
internal static class TeamShares
{
    /// <summary>A team waits this long for lent permits to return. Then it takes its share, so that a false report cannot starve it. It earns that timeout back at a tenth of the speed.</summary>
    private static readonly TimeSpan Recall = TimeSpan.FromSeconds(10);

    /// <summary>Returns the part of the limits that the team wants: all of them while calls wait, and otherwise a quarter more than it uses.</summary>
    public static int Wanted(BackendSettings? set, BackendState state, DateTimeOffset now)
    {
        var (load, recent) = (BackendRules.Total(state.Members.Values), state.Recent.Current);
        var minutes = Math.Max((now - state.Recent.Start).TotalMinutes, 0.05);
        double?[] parts =
        [
            load.Waiting > 0 ? 1 : 0,
            (double)load.InFlight / set?.Concurrency,
            (recent.Good + recent.Errors + recent.Refused) / minutes / set?.CallsPerMinute,
            recent.Tokens / minutes / set?.TokensPerMinute,
        ];
        return (int)Math.Ceiling(Math.Min(1, 1.25 * parts.Max()!.Value) * TeamDemand.All);
    }

    /// <summary>Returns the limits for the team's processes together.</summary>
    public static (BackendSettings Limits, BackendState State) Of(BackendRow row, BackendState state, int wanted)
    {
        var set = row.Set ?? new BackendSettings();
        var part = Share(TeamDemand.All);
        int? share = set.Concurrency is { } total ? Share(total) : null;
        var free = set.Concurrency - row.Others.Sum(other => other.Held);
        var elapsed = TimeSpan.FromSeconds(Math.Clamp((row.Now - state.RefilledAt)?.TotalSeconds ?? 0, 0, Recall.TotalSeconds));
        var shortFor = TimeSpan.FromTicks(Math.Clamp((state.ShortFor + (free < share ? elapsed : -elapsed / 10)).Ticks, 0, Recall.Ticks));
        // A team keeps the part of its share that it holds already, whatever the others claim to hold.
        var held = state.Members.Values.Sum(member => member.Held);
        var limits = new BackendSettings
        {
            Concurrency = free < share && shortFor < Recall ? Math.Clamp(Math.Max(free!.Value, held), 0, share!.Value) : share,
            CallsPerMinute = (int?)Part(set.CallsPerMinute),
            TokensPerMinute = Part(set.TokensPerMinute),
        };
        return (limits.Over(state.InCode), state with { ShortFor = shortFor });

        long? Part(long? limit) => limit is { } whole ? Math.Max(1, whole * part / TeamDemand.All) : null;

        int Share(int total) =>
            Shares.Of(
                row.Team,
                total,
                row.Others.Append(new TeamDemand(row.Team, wanted, 0))
                    .Select(team => new Claimant(
                        team.Team,
                        set.Weights.GetValueOrDefault(team.Team, 1),
                        (int)Math.Ceiling((double)total * team.Wanted / TeamDemand.All)
                    )),
                row.Now
            );
    }
}
