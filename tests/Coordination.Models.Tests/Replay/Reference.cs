using static Coordination.Models.Tests.Replay.Node;

namespace Coordination.Models.Tests.Replay;

/// <summary>
/// Executes a program once, on one thread and without the product, given the result and the winner that the agent saw last at each place. The outside world must have
/// seen exactly what this one uninterrupted execution does.
/// </summary>
internal sealed class Reference(IReadOnlyDictionary<string, string> seen)
{
    private int calls;

    /// <summary>The text that is published outside calls, which a turn adds to its conversation.</summary>
    public List<string> Messages { get; } = [];
    public List<string> Acts { get; } = [];
    public List<string> Text { get; } = [];

    /// <summary>The ids, messages, answers and record values, of which no two places may get the same.</summary>
    public List<string> Unique { get; } = [];
    public int Increments { get; private set; }

    public string Run(Node program) => Act("end", Eval(program, "p", ""));

    private string Eval(Node node, string path, string value) =>
        node.Op switch
        {
            Op.Ask when node.N == 1 && seen[path + "?"] == bool.TrueString => RemindAndAsk(path, value),
            Op.Act or Op.Backoff or Op.Child or Op.Submit or Op.Ask or Op.AskBlocking => Act(path, value),
            Op.Fallback or Op.Refusal => Act(path + "f", value),
            Op.NewId or Op.Random or Op.Budget or Op.Receive or Op.Check or Op.Model or Op.Stream or Op.Delay => Act(
                path + "a",
                Mix(value, Own(path))
            ),
            Op.Read or Op.Now or Op.Timeout => Mix(value, seen[path]),
            Op.Record => Increment(path, value),
            Op.Publish => Publish(path, value),
            Op.Sleep or Op.Yield or Op.Pause => value,
            Op.Seq => Sequence(node, path, value),
            Op.Inside => InCall(() => Sequence(node, path, value)),
            Op.Tools or Op.ParallelTools => InCall(() => Mix(Each(node, path, value))),
            Op.Loop or Op.KeptLoop => Enumerable.Range(0, 3).Aggregate(value, (before, turn) => Sequence(node, $"{path}t{turn}", before)),
            Op.If => Eval(node.Parts[Mix(value)[0] % 2], path + "i", value),
            Op.Any => Act(path + "a", Mix(seen[path], Each(node, path, value)[seen[path][0] - '0'])),
            _ => Mix(Each(node, path, value)),
        };

    private string InCall(Func<string> body)
    {
        calls++;
        var value = body();
        calls--;
        return value;
    }

    private string[] Each(Node node, string path, string value) => [.. node.Parts.Select((part, i) => Eval(part, path + i, value))];

    private string Sequence(Node node, string path, string value) =>
        node.Parts.Index().Aggregate(value, (before, part) => Eval(part.Item, path + part.Index, before));

    private string Act(string path, string value)
    {
        Acts.Add($"{path} {value}");
        return Mix(value, Own(path));
    }

    private string RemindAndAsk(string path, string value)
    {
        Act(path + "r", value);
        return Act(path, value);
    }

    private string Own(string path)
    {
        Unique.AddRange(seen[path] == "" ? [] : [seen[path]]);
        return seen[path];
    }

    private string Increment(string path, string value)
    {
        Increments++;
        return Mix(value, Own(path));
    }

    private string Publish(string path, string value)
    {
        Text.Add(path + value);
        Messages.AddRange(calls == 0 ? [path + value] : []);
        return value;
    }
}
