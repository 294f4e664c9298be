using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>A client that submits while nothing else runs: its message stays in the outbox.</summary>
internal static class OfflineClient
{
    public static async Task PostAsync(StoredWork work, string name, Action<IServiceCollection> store)
    {
        await using var provider = Open(store);
        work.Runs[name] = await provider
            .GetRequiredService<RunClient>()
            .SubmitAsync(Seeds.PlanOf(new Refund(name, "keyed", "")), new SubmitOptions { Requester = "office" });
    }

    /// <summary>Resumes two schedules, whose next occurrence no host of the release handles.</summary>
    public static async Task ResumeSchedulesAsync(Action<IServiceCollection> store)
    {
        await using var provider = Open(store);
        await provider.GetRequiredService<ScheduleClient>().ResumeAsync("running");
        await provider.GetRequiredService<ScheduleClient>().ResumeAsync("overdue");
    }

    private static ServiceProvider Open(Action<IServiceCollection> store)
    {
        var services = new ServiceCollection();
        services.AddLogging();
        store(services);
        services.AddSingleton(
            new Sender
            {
                Type = "office",
                Instance = "office-1",
                Build = "1",
            }
        );
        services.AddSingleton<EnvelopeFactory>().AddRunClient();
        return services.BuildServiceProvider();
    }
}
