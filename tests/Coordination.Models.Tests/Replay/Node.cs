namespace Coordination.Models.Tests.Replay;

internal enum Op
{
    Read,
    Model,
    Stream,
    Act,
    Backoff,
    Fallback,
    Refusal,
    NewId,
    Now,
    Random,
    Budget,
    Sleep,
    Receive,
    Check,
    Child,
    Submit,
    Ask,
    AskBlocking,
    Record,
    Publish,
    Timeout,
    Delay,
    Yield,
    Pause,
    Seq,
    All,
    Any,
    If,
    Inside,
    Tools,
    Loop,
    KeptLoop,
    Run,
    ForEach,
    ParallelTools,
    Semaphore,
    Throttle,
}

/// <summary>How a program uses awaits that the context does not see.</summary>
public enum Hops
{
    None,

    /// <summary>Outside races, and every branch is named.</summary>
    Named,

    /// <summary>Inside races too.</summary>
    InRaces,

    /// <summary>In unnamed branches.</summary>
    Unnamed,

    /// <summary>In a semaphore or a limited loop that is held across sleeps, and admits other branches in each execution.</summary>
    Throttled,

    /// <summary>As one arm of a race, whose winner therefore changes between executions.</summary>
    DecideRaces,
}

/// <summary>What a deployment changes in a program.</summary>
public enum Change
{
    None,

    /// <summary>The value on which every key depends.</summary>
    Input,

    /// <summary>The arguments of reads.</summary>
    Reads,

    /// <summary>An argument of effects that is not part of their keys.</summary>
    Arguments,

    /// <summary>The instructions of every prompt, before each execution of an agent that keeps its model's answers.</summary>
    Prompts,
}

/// <summary>A random program over the verbs of <see cref="Workers.AgentContext"/>. <c>N</c> chooses names from a small set, so that they collide.</summary>
internal sealed record Node(Op Op, int N, Node[] Parts)
{
    public static Node Draw(Random random, Hops hops, int depth = 3, bool inRace = false)
    {
        if (hops == Hops.Throttled)
        {
            Op[] steps = [Op.Act, Op.Sleep, .. random.GetItems([Op.Act, Op.Sleep, Op.Child, Op.Publish], random.Next(3))];
            var branch = new Node(Op.Seq, 0, [.. steps.Select(step => new Node(step, 0, []))]);
            return new Node(random.Next(2) == 0 ? Op.Semaphore : Op.Throttle, random.Next(2), [.. Enumerable.Repeat(branch, 4)]);
        }

        if (hops == Hops.DecideRaces)
        {
            var rival = new Node(random.GetItems([Op.Sleep, Op.Read, Op.Act], 1)[0], 1, []);
            var race = new Node(Op.Any, 0, [new Node(Op.Pause, 0, []), rival]);
            return new Node(Op.Seq, 0, [race, Draw(random, Hops.None, depth: 1)]);
        }

        var mayHop = hops == Hops.InRaces || (hops != Hops.None && !inRace);
        Op[] ops =
            depth == 0
                ?
                [
                    .. Range(Op.Read, Op.Timeout),
                    Op.Act,
                    Op.NewId,
                    Op.Sleep,
                    Op.Read,
                    .. mayHop ? (Op[])[Op.Delay, Op.Delay, Op.Yield] : [],
                ]
                : [.. Range(Op.Seq, mayHop ? Op.ParallelTools : Op.KeptLoop), Op.Seq, Op.All, Op.Any];
        var op = ops[random.Next(ops.Length)];
        // Twins take ids in an order that changes with every execution.
        if (op is Op.Run or Op.ForEach && random.Next(4) == 0)
            return new Node(op, 0, [.. Enumerable.Repeat(new Node(Op.Delay, 0, []), 5)]);
        var parts =
            depth == 0 ? 0
            : op is Op.Loop or Op.KeptLoop or Op.If or Op.Inside ? 2
            : random.Next(2, 4);
        return new Node(
            op,
            random.Next(2),
            [.. Enumerable.Range(0, parts).Select(_ => Draw(random, hops, random.Next(depth), inRace || op == Op.Any))]
        );
    }

    /// <summary>Whether a checkpoint can take a branch straight to <c>AskPerson</c>, which then blocks the thread that should start the next branch.</summary>
    public bool MayBlockSiblings =>
        Has(fork => fork.Op is Op.All or Op.Any && fork.Has(loop => loop.Op == Op.KeptLoop && loop.Has(leaf => leaf.Op == Op.AskBlocking)));

    public bool Has(Func<Node, bool> condition) => condition(this) || Parts.Any(part => part.Has(condition));

    public override string ToString() => Parts.Length == 0 ? $"{Op}{N}" : $"{Op}({string.Join(' ', Parts.AsEnumerable())})";

    /// <summary>Folds what a flow has seen into one value, on which its next act depends.</summary>
    public static string Mix(params IEnumerable<string> values) =>
        Convert.ToHexString(
            System.Security.Cryptography.SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(string.Join('|', values))),
            0,
            5
        );

    private static IEnumerable<Op> Range(Op first, Op last) => Enum.GetValues<Op>().Where(op => op >= first && op <= last);
}
