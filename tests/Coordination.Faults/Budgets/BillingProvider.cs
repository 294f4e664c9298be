using System.Collections.Concurrent;
using Coordination.Testing.Providers;

namespace Coordination.Faults.Budgets;

/// <summary>A provider that bills each request on arrival, whether or not its caller survives. It answers a few with an error, which costs nothing.</summary>
internal sealed class BillingProvider : IAsyncDisposable
{
    private const int FailsEvery = 97;

    private readonly ConcurrentDictionary<string, long> bills = new(StringComparer.Ordinal);
    private readonly ScriptedProvider provider;
    private readonly TimeSpan latency;
    private int requests;

    public BillingProvider(TimeSpan latency)
    {
        this.latency = latency;
        provider = ScriptedProvider.Start(AnswerAsync);
    }

    public Uri Endpoint => provider.Endpoint;

    public int Requests => Volatile.Read(ref requests);

    /// <summary>What the calls of these agent types have cost so far.</summary>
    public long BillOf(IEnumerable<string> agentTypes) => agentTypes.Sum(type => bills.GetValueOrDefault(type));

    /// <summary>What the calls of these runs have cost so far.</summary>
    public long BillOf(IEnumerable<Guid> runs) => runs.Sum(run => bills.GetValueOrDefault($"{run}"));

    public ValueTask DisposeAsync() => provider.DisposeAsync();

    private async Task<Reply> AnswerAsync(ModelRequest request, CancellationToken ct)
    {
        var number = Interlocked.Increment(ref requests);
        if (number % FailsEvery == 0)
        {
            return Reply.Error(ProviderError.ServerError);
        }

        // The prompts under the plan's budget have nearly a token for each byte, which only a strict estimate covers.
        var words = request.UserTexts[0].Split(' ');
        var (agentType, run) = (words[0], words[1]);
        var usage = new Usage((Agents.OfPlan.Contains(agentType) ? 1_180 : 380) + (number % 20), Tariff.MaxOutput - (number % 6));
        var cost = Tariff.Of(request.Model, usage.Input, usage.Output);
        bills.AddOrUpdate(agentType, cost, (_, sum) => sum + cost);
        bills.AddOrUpdate(run, cost, (_, sum) => sum + cost);
        await Task.Delay(latency, ct);
        return Reply.Text("Done.") with { Usage = usage };
    }
}
