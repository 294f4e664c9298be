using System.Collections.Concurrent;
using Coordination.Workers;

namespace Coordination.Models.Tests.Replay;

/// <summary>What lies outside a step and survives its executions. It has random latencies, and never returns a value twice.</summary>
internal sealed class World
{
    private readonly ConcurrentDictionary<string, (string Act, string Result)> acts = new();
    private readonly ConcurrentDictionary<string, bool> refused = new();
    private int values;

    public IEnumerable<string> Acts => acts.Values.Select(one => one.Act);
    public ConcurrentDictionary<string, string> Seen { get; } = new();
    public ConcurrentQueue<string> ModelAnswers { get; } = new();

    /// <summary>The child runs by name, with their results once they have ended.</summary>
    public ConcurrentDictionary<string, RunInfo?> Children { get; } = new();

    public int Next() => Interlocked.Increment(ref values);

    public async Task<string> FreshAsync()
    {
        await Task.Delay(Random.Shared.Next(6));
        return $"v{Next()}";
    }

    public string Answer(string text)
    {
        ModelAnswers.Enqueue(text);
        return text;
    }

    /// <summary>Acts once for each key.</summary>
    public string Act(string key, string act) => acts.GetOrAdd(key, (act, $"v{Next()}")).Result;

    public async Task<string> ActAsync(string key, string act)
    {
        await FreshAsync();
        return Act(key, act);
    }

    public bool HasActed(string act) => Acts.Contains(act);

    public bool Refuses(string key) => refused.TryAdd(key, true);

    /// <summary>Logs a result, unless its execution is only unwinding.</summary>
    public string Saw(AgentContext context, string path, string result) => ((Execution)context).IsOver ? result : Seen[path] = result;
}
