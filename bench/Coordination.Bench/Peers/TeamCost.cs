using System.Globalization;
using Coordination.Testing;

namespace Coordination.Bench.Peers;

/// <summary>
/// The same host and agent, a process each: once with the logins that all share, once with the agent's under a team. All stay up and take turns, so that nothing but the logins
/// differs between two windows.
/// </summary>
internal static class TeamCost
{
    private const int InFlight = 64;

    /// <summary>False where rows were lost or doubled: then there are no figures.</summary>
    public static async Task<bool> MeasureAsync(
        RabbitServer rabbit,
        PostgresServer postgres,
        int rounds,
        TimeSpan window,
        TextWriter output,
        CancellationToken ct
    )
    {
        await using var shared = await Running.StartAsync(await Installation.SharedAsync(rabbit, postgres, ct), postgres, ct);
        await using var team = await Running.StartAsync(await Installation.WithTeamAsync(rabbit, postgres, ct), postgres, ct);
        var database = await postgres.ProcessIdAsync(ct);
        using var sharedLoad = new Load(shared, database);
        using var teamLoad = new Load(team, database);
        await sharedLoad.WarmUpAsync(ct);
        await teamLoad.WarmUpAsync(ct);
        var measured = new List<Round>();
        for (var round = 1; round <= rounds; round++)
        {
            // Always in this order: before its window each has waited for as long as the other.
            var one = new Round(await MeasureAsync(sharedLoad), await MeasureAsync(teamLoad));
            measured.Add(one);
            Console.Error.WriteLine(
                $"round {round}: {one.Shared.PerSecond:0} a second with shared logins, {one.Team.PerSecond:0} with a team's: {one.Ratio:0.00} times as many"
            );
        }
        if (!await sharedLoad.IsWholeAsync("shared", ct) || !await teamLoad.IsWholeAsync("team", ct))
            return false;
        await output.WriteLineAsync($"\n{InFlight} in flight:\n\n{Table(measured)}", CancellationToken.None);
        return true;

        Task<Window> MeasureAsync(Load load) => load.MeasureAsync(InFlight, TimeSpan.FromSeconds(2), window, ct);
    }

    private static MarkdownTable Table(List<Round> rounds)
    {
        var table = new MarkdownTable([
            "round",
            "shared, runs a second>",
            "p50 ms>",
            "CPU ms>",
            "team, runs a second>",
            "p50 ms>",
            "CPU ms>",
            "times as many>",
        ]);
        for (var round = 1; round <= rounds.Count; round++)
            Add($"{round}", rounds[round - 1]);
        Add("median", [.. rounds]);
        return table;

        void Add(string name, params Round[] those)
        {
            string Median(Func<Round, double> value, string format) =>
                Percentile.Median(those.Select(value)).ToString(format, CultureInfo.InvariantCulture);
            table.Add(
                name,
                Median(round => round.Shared.PerSecond, "0"),
                Median(round => round.Shared.P50, "0"),
                Median(round => round.Shared.CpuMs, "0.0"),
                Median(round => round.Team.PerSecond, "0"),
                Median(round => round.Team.P50, "0"),
                Median(round => round.Team.CpuMs, "0.0"),
                Median(round => round.Ratio, "0.00")
            );
        }
    }

    private sealed record Round(Window Shared, Window Team)
    {
        public double Ratio => Team.PerSecond / Shared.PerSecond;
    }
}
