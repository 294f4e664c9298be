using System.Collections.Concurrent;
using Coordination.Workers;

namespace Coordination.Models.Tests.Replay;

/// <summary>What lies outside a step and survives its executions. It has random latencies, and never returns a value twice.</summary>
internal sealed class World
{
    private readonly ConcurrentDictionary<string, (string Act, string Result)> acts = new();
    private readonly ConcurrentDictionary<string, bool> refused = new();
    private int values;

    public int Seed { get; init; }

    /// <summary>Stores each change before it takes effect, so that another process can <see cref="Restore"/> it.</summary>
    public Action<string[]>? Log { get; init; }
    public IEnumerable<string> Acts => acts.Values.Select(one => one.Act);
    public ConcurrentDictionary<string, string> Seen { get; } = new();
    public ConcurrentQueue<string> ModelAnswers { get; } = new();

    /// <summary>The keys under which the payments have been made.</summary>
    public ConcurrentDictionary<string, bool> Paid { get; } = new();

    /// <summary>The tools whose calls a person has been asked about, and whether the person has answered.</summary>
    public ConcurrentDictionary<string, bool> Approvals { get; } = new();

    /// <summary>The tools whose functions have begun.</summary>
    public ConcurrentDictionary<string, bool> Called { get; } = new();

    /// <summary>The child runs by name, with their results once they have ended.</summary>
    public ConcurrentDictionary<string, RunInfo?> Children { get; } = new();

    public int Next() => Interlocked.Increment(ref values);

    public async Task<string> FreshAsync()
    {
        await Task.Delay(Random.Shared.Next(6));
        return NewValue();
    }

    public string Answer(string text)
    {
        ModelAnswers.Enqueue(text);
        return text;
    }

    /// <summary>Acts once for each key.</summary>
    public string Act(string key, string act)
    {
        lock (acts)
        {
            if (!acts.ContainsKey(key))
                Change("act", key, act, NewValue());
            return acts[key].Result;
        }
    }

    public async Task<string> ActAsync(string key, string act)
    {
        await FreshAsync();
        return Act(key, act);
    }

    public bool HasActed(string act) => Acts.Contains(act);

    public bool Refuses(string key)
    {
        if (refused.ContainsKey(key))
            return false;
        Change("refused", key);
        return true;
    }

    /// <summary>Logs a result, unless its execution is only unwinding.</summary>
    public string Saw(AgentContext context, string path, string result)
    {
        if (!context.Suspension.IsRaised && !context.Session.Scheduler!.Settings.Stop.IsCancellationRequested)
            Change("saw", path, result);
        return result;
    }

    public void Restore(string[] change)
    {
        if (change is ["act", var key, var act, var receipt])
            acts[key] = (act, receipt);
        else if (change is ["saw", var path, var result])
            Seen[path] = result;
        else
            refused[change[1]] = true;
    }

    private void Change(params string[] change)
    {
        Log?.Invoke(change);
        Restore(change);
    }

    private string NewValue() => Log is null ? $"v{Next()}" : $"v{Environment.ProcessId}.{Next()}";
}
