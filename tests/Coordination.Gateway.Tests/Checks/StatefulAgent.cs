using System.Collections.Concurrent;
using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Gateway.Tests.Checks;

internal sealed record Amount(int Value);

/// <summary>Executes a <see cref="StatefulProgram"/>. <c>stateful.py</c> and <c>stateful.ts</c> are the same program.</summary>
internal sealed class StatefulAgent(ConcurrentQueue<string> calls) : IAgent<StatefulProgram, int[]>
{
    public static readonly AgentContract<StatefulProgram, int[]> Contract = new("stateful");

    /// <summary>Returns the calls of all functions so far.</summary>
    public static readonly AgentContract<Amount, string[]> Calls = new("calls");

    private static readonly AgentContract<Amount, int> Child = new("successor");

    public static void AddTo(IServiceCollection services, ConcurrentQueue<string> calls) =>
        services.AddSingleton(calls).AddAgent<StatefulAgent>(Contract).AddAgent<Successor>(Child).AddAgent<CallList>(Calls);

    public async Task<int[]> ExecuteAsync(StatefulProgram input, AgentContext context, CancellationToken cancellationToken)
    {
        var state = new State();
        return [await RunAsync(input.Body, state, sum: 0, round: ""), input.ReturnsState ? state.Total : 0];

        async Task<int> RunAsync(Instruction[] body, State own, int sum, string round)
        {
            foreach (var one in body)
                sum += await ExecuteAsync(one, own, sum, round);
            return sum;
        }

        async Task<int> ExecuteAsync(Instruction one, State own, int sum, string round)
        {
            var (name, amount) = (one.Name + round, new Amount(one.Op.StartsWith("use", StringComparison.Ordinal) ? own.Total : sum));
            switch (one.Op)
            {
                case "effect" or "change-effect" or "use-effect" or "backoff":
                    return await context.Effect(name, EffectClass.Keyed, amount, (_, _) => CallAsync());
                case "read" or "change-read" or "use-read":
                    return await context.Read(name, amount, _ => CallAsync());
                case "declined":
                    try
                    {
                        return await context.Effect(name, EffectClass.Keyed, amount, (_, _) => CallAsync());
                    }
                    catch (EffectFailure)
                    {
                        return 2;
                    }
                case "ask" or "use-ask":
                    return await context.AskPersonAsync<int>(name, new($"Go on with {amount.Value}?"), cancellationToken);
                case "child" or "use-child":
                    return await context.CallAsync(name, Child, amount, cancellationToken);
                case "sleep":
                    await context.SleepAsync(TimeSpan.FromMinutes(5), cancellationToken);
                    return 0;
                case "receive":
                    return (await context.ReceiveAsync<int>("note", TimeSpan.FromMinutes(5), cancellationToken))?.Payload ?? 3;
                case "limit":
                    return await context.WithTimeoutAsync(
                        name,
                        TimeSpan.FromDays(5),
                        _ => RunAsync(one.Body, own, sum, round),
                        cancellationToken
                    );
                case "parallel":
                    return (await Task.WhenAll(one.Body.Select(branch => RunAsync(branch.Body, new State(), sum, round)))).Sum();
                default:
                    var saved = context.Kept<int[]>(name, [0, sum]);
                    while (saved[0] < 2)
                    {
                        saved = [saved[0] + 1, await RunAsync(one.Body, own, saved[1], $"-{saved[0]}")];
                        await context.KeepAsync(name, saved);
                    }

                    return saved[1];
            }

            Task<int> CallAsync()
            {
                var call = $"{input.Ledger} {one.Op} {name} {amount.Value}";
                var isFirst = one.Op == "backoff" && !calls.Contains(call);
                calls.Enqueue(call);
                own.Total += one.Op.StartsWith("change", StringComparison.Ordinal) ? 1 : 0;
                return isFirst ? throw new TransientFailure("Busy.") { RetryAfter = TimeSpan.FromSeconds(40) }
                    : one.Op == "declined" ? throw new PermanentFailure("Declined.")
                    : Task.FromResult(1);
            }
        }
    }

    private sealed class State
    {
        public int Total { get; set; }
    }

    private sealed class Successor : IAgent<Amount, int>
    {
        public Task<int> ExecuteAsync(Amount input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(input.Value + 1);
    }

    private sealed class CallList(ConcurrentQueue<string> calls) : IAgent<Amount, string[]>
    {
        public Task<string[]> ExecuteAsync(Amount input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(calls.ToArray());
    }
}
