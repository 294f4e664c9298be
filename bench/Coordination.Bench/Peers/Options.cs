namespace Coordination.Bench.Peers;

/// <summary>What is measured.</summary>
internal enum Subject
{
    Peers,
    Memory,
    Teams,
    Waiting,
    Models,
    FirstPart,
}

/// <summary>The benchmark's arguments.</summary>
internal sealed record Options(Subject Subject, int Rounds, TimeSpan Window, int[] InFlight, string[] Names, int Stored, TimeSpan Duration)
{
    public const string Usage = """
        usage: bench/run.sh peers [--rounds N] [--seconds N] [--in-flight a,b] [--contenders a,b] [--stored N]
               bench/run.sh first-part
               bench/run.sh memory [--minutes N]
               bench/run.sh models [--in-flight a,b]
               bench/run.sh teams|waiting [--rounds N] [--seconds N]

          --rounds N      each measures every case once (default 3; 5 for teams and waiting)
          --seconds N     how long a case is measured in a round (default 3; 8 for teams and waiting)
          --in-flight     callers at the same time (default 1,64; 200,2000 for models)
          --contenders    of api-typescript, api-python, coordination-apart, coordination-apart-default, coordination-apart-effects,
                          coordination-apart-pipeline, coordination, coordination-effect, coordination-model,
                          restate-calls, restate-inside, dbos (default: all)
          --stored N      measures coordination-stored, too: with N finished runs in its database
          --minutes N     how long memory keeps 1,000 runs in flight (default 10)

        peers and first-part need micromamba, which installs Node.js and Python, and waiting needs PgBouncer.
        Servers are started for the run and removed after it.
        """;

    /// <exception cref="FormatException">An argument is wrong; the message names it.</exception>
    public static Options Read(Subject subject, string[] args)
    {
        var (rounds, seconds) = subject == Subject.Peers ? (3, 3) : (5, 8);
        var (stored, minutes) = (0, 10);
        int[] levels = subject == Subject.Models ? [200, SlowModels.InFlight] : [1, 64];
        var names = Contender.All.Where(one => !one.HasStored).Select(one => one.Name).ToArray();
        for (var i = 0; i < args.Length; i += 2)
        {
            var value = i + 1 < args.Length ? args[i + 1] : "";
            var isGood = (subject, args[i]) switch
            {
                (Subject.Memory, "--minutes") => int.TryParse(value, out minutes) && minutes > 0,
                (Subject.Peers or Subject.Teams or Subject.Waiting, "--rounds") => int.TryParse(value, out rounds) && rounds > 0,
                (Subject.Peers or Subject.Teams or Subject.Waiting, "--seconds") => int.TryParse(value, out seconds) && seconds > 0,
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
