using Coordination.Testing.Providers;

namespace Coordination.Faults.Backends;

/// <summary>One request as the provider saw it. Times are in seconds since the provider started.</summary>
/// <param name="Process">The id of the calling process.</param>
internal sealed record ProviderCall(string Run, string Model, string Process, double Start)
{
    /// <summary>The error that answers it; null if it is served.</summary>
    public ProviderError? Error { get; init; }

    /// <summary>When it was answered or its caller disconnected; infinite while it is in flight.</summary>
    public double End { get; init; } = double.PositiveInfinity;
}

/// <summary>A reply, and how long the provider takes for it.</summary>
internal sealed record TimedReply(Reply Reply, TimeSpan After)
{
    /// <summary>The provider waits for this first.</summary>
    public Task NotBefore { get; init; } = Task.CompletedTask;

    /// <summary>The answer's text is the name of the model.</summary>
    public static TimedReply Served(ProviderCall call, TimeSpan after) => new(Reply.Text(call.Model), after);
}

/// <summary>A provider that logs every request. The log is the evidence of the quota and outage suites.</summary>
internal sealed class LoggingProvider : IAsyncDisposable
{
    private readonly Lock gate = new();
    private readonly long started = TimeProvider.System.GetTimestamp();
    private readonly ScriptedProvider provider;
    private Func<ProviderCall, TimedReply> script = call => TimedReply.Served(call, TimeSpan.Zero);
    private List<ProviderCall> log = [];

    public LoggingProvider() => provider = ScriptedProvider.Start(AnswerAsync);

    public Uri Endpoint => provider.Endpoint;

    public double Now => TimeProvider.System.GetElapsedTime(started).TotalSeconds;

    /// <summary>The calls in flight that are being served.</summary>
    public int Serving { get; private set; }

    /// <summary>The calls under the current script, in order of arrival.</summary>
    public IReadOnlyList<ProviderCall> Calls
    {
        get
        {
            lock (gate)
            {
                return [.. log];
            }
        }
    }

    /// <summary>Starts a new log. The script decides one call at a time.</summary>
    public void Follow(Func<ProviderCall, TimedReply> next)
    {
        lock (gate)
        {
            (script, log) = (next, []);
        }
    }

    /// <summary>Writes the log as tab-separated values.</summary>
    public Task SaveAsync(string path, CancellationToken ct) =>
        File.WriteAllLinesAsync(
            path,
            Calls.Select(call =>
                FormattableString.Invariant($"{call.Start:0.000}\t{call.End:0.000}\t{call.Process}\t{call.Run}\t{call.Model}\t{call.Error}")
            ),
            ct
        );

    public ValueTask DisposeAsync() => provider.DisposeAsync();

    private async Task<Reply> AnswerAsync(ModelRequest request, CancellationToken ct)
    {
        TimedReply answer;
        List<ProviderCall> own;
        int index;
        lock (gate)
        {
            var call = new ProviderCall(request.UserTexts[0].Split(' ')[1], request.Model, request.Headers["X-Process"], Now);
            (answer, own, index) = (script(call), log, log.Count);
            own.Add(call with { Error = answer.Reply.Failure });
            Serving += answer.Reply.Failure is null ? 1 : 0;
        }

        try
        {
            await answer.NotBefore.WaitAsync(ct);
            await Task.Delay(answer.After, ct);
            return answer.Reply;
        }
        finally
        {
            lock (gate)
            {
                own[index] = own[index] with { End = Now };
                Serving -= answer.Reply.Failure is null ? 1 : 0;
            }
        }
    }
}
