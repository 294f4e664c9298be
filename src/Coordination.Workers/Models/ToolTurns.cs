using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// What has happened to the tool calls of an attempt's conversations, turn by turn. Function invocation passes the same list of messages through all turns
/// of one request, which tells parallel conversations apart.
/// </summary>
internal sealed class ToolTurns
{
    private readonly Lock gate = new();
    private readonly List<(string Key, FunctionInvocationContext Call)> reads = [];
    private readonly List<(EffectFailure Backoff, FunctionInvocationContext Call)> backoffs = [];

    /// <summary>
    /// In how many earlier turns of its conversation the model has had this read. It asks again because it expects news, for example the balance after a
    /// refund. Equal calls within one turn are one read.
    /// </summary>
    public int Repetitions(string key, FunctionInvocationContext now)
    {
        lock (gate)
        {
            return reads
                .Where(read => read.Key == key && IsEarlierTurn(read.Call, now))
                .DistinctBy(read => (read.Call.Messages, read.Call.Iteration))
                .Count();
        }
    }

    public void Read(string key, FunctionInvocationContext call)
    {
        lock (gate)
        {
            reads.Add((key, call));
        }
    }

    /// <summary>The backoff of another call in this turn. Function invocation goes on to the next call, which may depend on that one.</summary>
    public EffectFailure? BackoffIn(FunctionInvocationContext now)
    {
        lock (gate)
        {
            return backoffs.Find(one => ReferenceEquals(one.Call.Messages, now.Messages) && one.Call.Iteration == now.Iteration).Backoff;
        }
    }

    public void BackedOff(EffectFailure backoff, FunctionInvocationContext call)
    {
        lock (gate)
        {
            backoffs.Add((backoff, call));
        }
    }

    private static bool IsEarlierTurn(FunctionInvocationContext then, FunctionInvocationContext now) =>
        ReferenceEquals(then.Messages, now.Messages)
            ? then.Iteration < now.Iteration
            : now.Messages.Any(message => message.Contents.Contains(then.CallContent));
}
