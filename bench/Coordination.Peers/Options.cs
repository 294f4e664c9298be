namespace Coordination.Peers;

/// <summary>What is measured.</summary>
internal enum Subject
{
    Peers,
    Memory,
    Teams,
    Waiting,
    Models,
}

/// <summary>The benchmark's arguments.</summary>
internal sealed record Options(Subject Subject, int Rounds, TimeSpan Window, int[] InFlight, string[] Names, int Stored, TimeSpan Duration)
{
    public const string Usage = """
        usage: bench/peers.sh [--rounds N] [--seconds N] [--in-flight a,b] [--contenders a,b] [--stored N]
               bench/peers.sh --minutes N
               bench/peers.sh models [--in-flight a,b]
               bench/peers.sh teams|waiting [--rounds N] [--seconds N]

          --rounds N      each measures every case once (default 3; 5 for teams and waiting)
          --seconds N     how long a case is measured in a round (default 3; 8 for teams and waiting)
          --in-flight     callers at the same time (default 1,64; 200,2000 for models)
          --contenders    of coordination-apart, coordination-apart-default, coordination, coordination-effect, coordination-model,
                          restate-calls, restate-inside, dbos (default: all)
          --stored N      measures coordination-stored, too: with N finished runs in its database
          --minutes N     instead of all that: 1,000 runs of ours at the same time for so long, and the memory of host and agent
          models          instead: the time that is added to steps that wait 2 s for a model, with a budget and a declared backend
          teams           instead: runs of ours whose agent has a team's own logins, beside those that all agents share
          waiting         instead: how late a client without a broker hears that its run is over, in eight cases; needs pgbouncer

        The comparison with others needs Node.js 20.19 or later, and npm. Servers are started for the run and removed after it.
        """;

    /// <exception cref="FormatException">An argument is wrong; the message names it.</exception>
    public static Options Read(string[] args)
    {
        var (subject, first) = args switch
        {
            ["teams", ..] => (Subject.Teams, 1),
            ["waiting", ..] => (Subject.Waiting, 1),
            ["models", ..] => (Subject.Models, 1),
            ["--minutes", ..] => (Subject.Memory, 0),
            _ => (Subject.Peers, 0),
        };
        var (rounds, seconds) = subject == Subject.Peers ? (3, 3) : (5, 8);
        var (stored, minutes) = (0, 0);
        int[] levels = subject == Subject.Models ? [200, SlowModels.InFlight] : [1, 64];
        var names = Contender.All.Where(one => !one.HasStored).Select(one => one.Name).ToArray();
        for (var i = first; i < args.Length; i += 2)
        {
            var value = i + 1 < args.Length ? args[i + 1] : "";
            var isGood = (subject, args[i]) switch
            {
                (Subject.Memory, "--minutes") => int.TryParse(value, out minutes) && minutes > 0,
                (not (Subject.Memory or Subject.Models), "--rounds") => int.TryParse(value, out rounds) && rounds > 0,
                (not (Subject.Memory or Subject.Models), "--seconds") => int.TryParse(value, out seconds) && seconds > 0,
                (Subject.Peers, "--stored") => int.TryParse(value, out stored) && stored > 0,
                (Subject.Peers or Subject.Models, "--in-flight") => Numbers(value, out levels),
                (Subject.Peers, "--contenders") => (names = value.Split(',')).All(name => Contender.All.Any(one => one.Name == name)),
                _ => throw new FormatException($"{args[i]} does not belong here."),
            };
            if (!isGood)
                throw new FormatException($"{args[i]} cannot be \"{value}\".");
        }
        if (stored > 0)
            names = [.. names, Contender.Stored.Name];
        return new Options(subject, rounds, TimeSpan.FromSeconds(seconds), levels, names, stored, TimeSpan.FromMinutes(minutes));
    }

    private static bool Numbers(string text, out int[] numbers)
    {
        numbers = [.. text.Split(',').Select(part => int.TryParse(part, out var number) ? number : 0)];
        return numbers.All(number => number is > 0 and <= SlowModels.InFlight);
    }
}
