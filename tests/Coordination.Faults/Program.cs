using System.Globalization;
using Coordination.Faults;
using Coordination.Faults.Backends;
using Coordination.Faults.Ballots;
using Coordination.Faults.Budgets;
using Coordination.Faults.Day;
using Coordination.Faults.Locks;
using Coordination.Faults.Matrix;
using Coordination.Faults.Trees;
using Coordination.Faults.Versions;

const string Usage = """
    The fault suite by hand:
      Coordination.Faults [--short | --long] [--seed N] [--slice K|K-L] [--messages N] [--faults N] [--nodes 1|3]
                          [--actions kill,pause10s,cut_db,cut_broker]
    The crash matrix of effects (WAL-13): processes killed at C1 to C10, every class of effect, a sink that counts:
      Coordination.Faults --matrix [--short | --full] [--seed N] [--kills N] [--point C7[,C8]] [--bug NAME]
        --short   two kills at each point, a minute and a half
        --full    100 kills at each point, under an hour
        --point   only these; Z is a worker frozen for longer than its lease
        --bug     the product makes a mistake on purpose, and the run, at the points where it shows, must be red: ack-before-commit,
                  outcome-before-call, no-fence, key-with-attempt
    Ballots whose hosts are killed (VOTE-15), with voters and people outside that know how each must end:
      Coordination.Faults --ballots [--short | --full] [--seed N] [--kills N] [--point C3[,D2]] [--bug ack-before-commit]
        --short   one kill at each point, a minute
        --full    1,000 kills, spread evenly, under half an hour
        --kills   so many in all
    A common day (BKP-01): workers away, too few, frozen, of two versions, cancels, empty queues, a restored database:
      Coordination.Faults --day [--short | --full] [--seed N]
        --short   two minutes
        --full    half an hour
    Steps that call runs and wait for people, killed at every point of their way (BKP-05):
      Coordination.Faults --trees [--short | --full] [--seed N]
        --short   one kill at each point, half a minute
        --full    fifteen at each, some minutes
    All work stopped under load, with a worker that is cut off and one that is frozen (BKP-06):
      Coordination.Faults --stops [--short | --full] [--seed N]
        --short   one stop, half a minute
        --full    ten stops, some minutes
    Spenders under shared budgets, killed after the charge, the intent and the call (BKP-03):
      Coordination.Faults --budgets [--short | --full] [--seed N] [--not-strict]
        --short       12 spenders, 120 calls, one kill at each point
        --full        100 spenders, 5,000 calls, six kills at each point, some minutes
        --not-strict  a control: the plan's budget underestimates its calls, and the suite must fail
    Three workers on an undeclared model endpoint with a hidden concurrency limit (UPS-12):
      Coordination.Faults --quota [--short | --full] [--release VERSION]
        --short    48 steps of 4 calls, a limit of 10
        --full     512 steps of 8 calls, a limit of 20, two minutes
        --release  the workers of that release, such as 0.2.0; it only reports their figures, after six minutes at most
    Three workers on declared backends: a kill after a fallback's answer, a Retry-After, an outage with restarts (UPS-05 to 09):
      Coordination.Faults --outage [--short | --full]
        --short    a pause of 5 s, an outage of 10 s, one restart
        --full     a pause of 10 s, an outage of 45 s, two restarts, under three minutes
    Runs that compete for locks on two hosts and two workers, which are killed and frozen (LCK-01, LCK-02):
      Coordination.Faults --locks [--short | --full] [--seed N] [--unlocked]
        --short     a frozen worker, a killed worker, and a host killed at L1
        --full      these faults and more, for three minutes
        --unlocked  a control: the plans name no locks, and the suite must fail
    The matrix or the ballots with an earlier version of the product, which today's replaces in the middle:
        --earlier PROGRAM   Coordination.Faults.Node as that version builds it
    Every process has the newest defaults, except in a fleet that is upgraded. The matrix can have others:
        --defaults RELEASE  such as 0.5
    Exit code: 0 no violation, 1 violations or a run that proves nothing, 2 unknown argument.
    """;

if (args.Contains("--help"))
{
    Console.WriteLine(Usage);
    return 0;
}

if (args is ["--day", .. var rest])
{
    var day = rest.Contains("--full") ? DaySettings.Full : DaySettings.Short;
    if (Array.IndexOf(rest, "--seed") is >= 0 and var at)
        day = day with { Seed = Number(rest[at + 1]) };
    var found = await new DaySuite(day, Tell).RunAsync(CancellationToken.None);
    Console.WriteLine(found.Summary());
    return found.Violations.Count == 0 && !found.IsVoid ? 0 : 1;
}

if (args is ["--budgets", .. var options])
{
    var settings = (options.Contains("--full") ? BudgetSettings.Full : BudgetSettings.Short) with
    {
        IsStrict = !options.Contains("--not-strict"),
    };
    if (Array.IndexOf(options, "--seed") is >= 0 and var at)
        settings = settings with { Seed = Number(options[at + 1]) };
    var found = await new BudgetSuite(settings, Tell).RunAsync(CancellationToken.None);
    Console.WriteLine(found.Summary());
    return found.Violations.Count == 0 ? 0 : 1;
}

if (args is ["--locks", .. var choices])
{
    var settings = (choices.Contains("--full") ? LockSettings.Full : LockSettings.Short) with
    {
        HasLocks = !choices.Contains("--unlocked"),
    };
    if (Array.IndexOf(choices, "--seed") is >= 0 and var at)
        settings = settings with { Seed = Number(choices[at + 1]) };
    var found = await new LockSuite(settings, Tell).RunAsync(CancellationToken.None);
    Console.WriteLine(found.Summary());
    return found.Violations.Count == 0 ? 0 : 1;
}

if (args is ["--quota" or "--outage", .. var form])
{
    var release = args[0] == "--quota" && form is [.., "--release", var version] && Releases.Commits.ContainsKey(version) ? version : null;
    if (form[..^(release is null ? 0 : 2)] is not ([] or ["--short" or "--full"]))
    {
        Console.Error.WriteLine($"Unknown arguments {string.Join(' ', form)}.\n{Usage}");
        return 2;
    }

    var isFull = form.Contains("--full");
    var found =
        args[0] == "--quota"
            ? await new QuotaSuite((isFull ? QuotaSettings.Full : QuotaSettings.Short) with { Release = release }, Tell).RunAsync(
                CancellationToken.None
            )
            : await new OutageSuite(isFull ? OutageSettings.Full : OutageSettings.Short, Tell).RunAsync(CancellationToken.None);
    Console.WriteLine(found.Summary());
    return found.Violations.Count == 0 ? 0 : 1;
}

if (args is ["--trees" or "--stops", .. var more])
{
    var settings = (args[0], more.Contains("--full")) switch
    {
        ("--trees", false) => TreeSettings.Short,
        ("--trees", true) => TreeSettings.Full,
        (_, false) => TreeSettings.ShortStop,
        (_, true) => TreeSettings.FullStop,
    };
    if (Array.IndexOf(more, "--seed") is >= 0 and var at)
        settings = settings with { Seed = Number(more[at + 1]) };
    var found =
        args[0] == "--trees"
            ? await new TreeSuite(settings, Tell).RunAsync(CancellationToken.None)
            : await new StopSuite(settings, Tell).RunAsync(CancellationToken.None);
    Console.WriteLine(found.Summary());
    return found.Violations.Count == 0 ? 0 : 1;
}

var matrix = args.Contains("--matrix");
var ballots = args.Contains("--ballots");
var (seed, from, to) = (1, 1, 8);
var full = false;
var changes = new List<Func<SuiteSettings, SuiteSettings>>();
var matrixChanges = new List<Func<MatrixSettings, MatrixSettings>>();
var ballotChanges = new List<Func<BallotSettings, BallotSettings>>();
for (var i = 0; i < args.Length; i++)
{
    switch (args[i])
    {
        case "--short":
        case "--matrix":
        case "--ballots":
            break;
        case "--long" when !matrix && !ballots:
        case "--full" when matrix || ballots:
            full = true;
            break;
        case "--seed":
            seed = Number(args[++i]);
            break;
        case "--kills" when matrix || ballots:
            var kills = Number(args[++i]);
            ballotChanges.Add(settings => settings with { Kills = kills });
            matrixChanges.Add(settings => settings with { Kills = kills });
            break;
        case "--point" when matrix || ballots:
            var points = args[++i].Split(',', StringSplitOptions.RemoveEmptyEntries);
            ballotChanges.Add(settings => settings with { Points = points });
            matrixChanges.Add(settings => settings with { Points = points });
            break;
        case "--bug" when matrix || ballots:
            var bug = args[++i];
            ballotChanges.Insert(0, _ => BallotSettings.Finding(bug));
            matrixChanges.Insert(
                0,
                settings => MatrixSettings.Finding(bug) with { Kills = Math.Max(settings.Kills, MatrixSettings.Finding(bug).Kills) }
            );
            break;
        case "--earlier" when matrix || ballots:
            var earlier = Path.GetFullPath(args[++i]);
            ballotChanges.Add(settings => settings with { Earlier = earlier });
            matrixChanges.Add(settings => settings with { Earlier = earlier });
            break;
        case "--defaults" when matrix:
            var defaults = args[++i];
            matrixChanges.Add(settings => settings with { Defaults = defaults });
            break;
        case "--slice" when !matrix && !ballots:
            var slices = args[++i].Split('-');
            (from, to) = (Number(slices[0]), Number(slices[^1]));
            break;
        case "--messages" when !matrix && !ballots:
            var messages = Number(args[++i]);
            changes.Add(settings => settings with { Messages = messages });
            break;
        case "--faults" when !matrix && !ballots:
            var faults = Number(args[++i]);
            changes.Add(settings => settings with { RandomFaults = faults });
            break;
        case "--nodes" when !matrix && !ballots:
            var nodes = Number(args[++i]);
            changes.Add(settings => settings with { BrokerNodes = nodes });
            break;
        case "--actions" when !matrix && !ballots:
            var actions = args[++i].Split(',', StringSplitOptions.RemoveEmptyEntries);
            changes.Add(settings => settings with { TargetedActions = actions });
            break;
        default:
            Console.Error.WriteLine($"Unknown argument {args[i]}.\n{Usage}");
            return 2;
    }
}

if (matrix)
{
    var chosen = matrixChanges.Aggregate(full ? MatrixSettings.Full : MatrixSettings.Short, (current, change) => change(current));
    var found = await new MatrixSuite(chosen with { Seed = seed }, Tell).RunAsync(CancellationToken.None);
    Console.WriteLine(found.Summary());
    return found.Violations.Count + found.Void.Count == 0 ? 0 : 1;
}

if (ballots)
{
    var chosen = ballotChanges.Aggregate(full ? BallotSettings.Full : BallotSettings.Short, (current, change) => change(current));
    var found = await new BallotSuite(chosen with { Seed = seed }, Tell).RunAsync(CancellationToken.None);
    Console.WriteLine(found.Summary());
    return found.Violations.Count + found.Void.Count == 0 ? 0 : 1;
}

var failed = 0;
foreach (
    var settings in full
        ? Enumerable.Range(from, to - from + 1).Select(slice => SuiteSettings.Long(seed, slice))
        : [SuiteSettings.Short with { Seed = seed }]
)
{
    var chosen = changes.Aggregate(settings, (current, change) => change(current));
    var report = await new Suite(chosen, Tell).RunAsync(CancellationToken.None);
    if (report.Violations.Count + report.Void.Count > 0)
    {
        failed++;
        Console.WriteLine(report.Summary());
    }
}

return failed == 0 ? 0 : 1;

static void Tell(string line) => Console.WriteLine($"{TimeProvider.System.GetLocalNow():HH:mm:ss} {line}");

static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
