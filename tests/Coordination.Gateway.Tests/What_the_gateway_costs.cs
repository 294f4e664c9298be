using System.Diagnostics;
using Coordination.Models.Tests.Replay;
using Coordination.Workers;

namespace Coordination.Gateway.Tests;

/// <summary>The benchmark. The journal is in memory, so that no commit hides the difference to a .NET agent. Each figure is the median of five rounds.</summary>
[Trait("run", "alone"), Trait("long", "sdks")]
[CollectionDefinition(DisableParallelization = true), Collection<What_the_gateway_costs>]
public sealed class What_the_gateway_costs(ITestOutputHelper output)
{
    private const int Calls = 2_000;
    private static readonly EffectTool Count = new("count", EffectClass.Keyed) { Scope = ["total"] };

    public static TheoryData<string> Sdks => Sdk.Names;

    [Theory, MemberData(nameof(Sdks))]
    public async Task It_adds_under_two_milliseconds_to_an_effect(string sdk)
    {
        await using var program = await RemoteProgram.StartAsync(Sdk.Named(sdk).Agents);

        var local = await MedianAsync(() => TimeAsync(NewJournal(), epoch: 1, Calls, step => step.ExecuteAsync(() => CountAsync(step))));
        var remote = await MedianAsync(() =>
            TimeAsync(NewJournal(), epoch: 1, Calls, step => program.ExecuteAsync("counter", Calls, step))
        );

        output.WriteLine($"An effect takes {local / Calls:F3} ms in .NET, and {remote / Calls:F3} ms in {sdk}.");
        ((remote - local) / Calls).ShouldBeLessThan(2);
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task A_resume_with_ten_times_the_calls_costs_at_most_15_times_as_much(string sdk)
    {
        await using var program = await RemoteProgram.StartAsync(Sdk.Named(sdk).Agents);

        var (many, few) = (await ResumeAsync(Calls), await ResumeAsync(Calls / 10));

        output.WriteLine($"A resume in {sdk} takes {few:F0} ms after {Calls / 10} calls, and {many:F0} ms after {Calls}.");
        (many / few).ShouldBeLessThanOrEqualTo(15);

        async Task<double> ResumeAsync(int calls)
        {
            var (journal, epoch) = (NewJournal(), 0);
            await ExecuteAsync();
            return await MedianAsync(ExecuteAsync);

            Task<double> ExecuteAsync() => TimeAsync(journal, ++epoch, calls, step => program.ExecuteAsync("counter", calls, step));
        }
    }

    private static MemoryJournal NewJournal() => new(TimeProvider.System);

    private static async Task<string> CountAsync(AgentContext context)
    {
        var total = 0;
        while (total < Calls)
            total += await context.Effect(Count, new { total }, (_, _) => Task.FromResult(1));
        return $"{total}";
    }

    /// <summary>Returns the milliseconds of one execution.</summary>
    private static async Task<double> TimeAsync(MemoryJournal journal, int epoch, int calls, Func<Execution, Task<string>> execute)
    {
        var clock = Stopwatch.StartNew();
        using var execution = new Execution(RemoteProgram.Settings(epoch), journal, new World(), crashPoint: -1);
        (await Task.Run(() => execute(execution)).WaitAsync(TimeSpan.FromSeconds(30))).ShouldBe($"{calls}");
        return clock.Elapsed.TotalMilliseconds;
    }

    private static async Task<double> MedianAsync(Func<Task<double>> measure)
    {
        double[] rounds = [await measure(), await measure(), await measure(), await measure(), await measure()];
        return rounds.Order().ElementAt(2);
    }
}
