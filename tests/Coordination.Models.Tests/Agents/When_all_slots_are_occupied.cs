using System.Collections.Concurrent;
using Coordination.Testing;
using Coordination.Workers.Tests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.Models.Tests.Agents;

public sealed class When_all_slots_are_occupied
{
    [Fact]
    public async Task The_worker_logs_once_that_steps_are_queued_and_names_the_setting()
    {
        var (logs, answered) = (new ConcurrentQueue<string>(), new TaskCompletionSource<string>());
        await using var worker = await Embedded.StartAsync(
            services => services.AddSingleton<ILoggerProvider>(new LogCollector(logs)),
            agent => agent.Concurrency = 1
        );
        await worker.OutputAsync(await worker.SubmitAsync(_ => Task.FromResult("alone")));
        Hints().ShouldBeEmpty();

        var runs = await Task.WhenAll(
            Enumerable
                .Range(0, 5)
                .Select(_ =>
                    worker.SubmitAsync(async _ =>
                    {
                        await Task.Delay(100, TestContext.Current.CancellationToken);
                        return await answered.Task;
                    })
                )
        );
        await Eventually.Until(() => Hints().Any(), Embedded.MaxWait, "the hint", TestContext.Current.CancellationToken);
        answered.SetResult("done");
        await Task.WhenAll(runs.Select(worker.OutputAsync));

        Hints().ShouldHaveSingleItem().ShouldContain("agent agent are queued because all its 1 slots");

        IEnumerable<string> Hints() => logs.Where(line => line.Contains("AgentOptions.Concurrency"));
    }
}
