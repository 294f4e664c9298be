using System.Globalization;
using Coordination.Faults.Node.Outside;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Faults.Node.Backends;

/// <summary>The backends and plans of the quota and outage suites. Timeouts and retries are the product's defaults, and no backend has a configured limit.</summary>
internal static class BackendWork
{
    private const string Fallback = "gpt-4.1-mini";

    private static readonly string[] Declared = ["primary", "secondary", "paused", "failing"];

    public static void AddAgent(IServiceCollection services, Uri provider, int slots)
    {
        foreach (var backend in Declared)
        {
            services.AddBackend(backend);
        }

        Asker.Add(services, provider, slots, ModelFor);
    }

    /// <summary>Submits runs of one step each. Returns false if the line is another suite's command.</summary>
    public static async Task<bool> TrySubmitAsync(string line, RunClient runs)
    {
        if (line.Split(' ') is not ["askers", var name, var count, var calls, .. var backends])
        {
            return false;
        }

        var questions = new Questions(int.Parse(calls, CultureInfo.InvariantCulture), backends);
        await Parallel.ForAsync(
            0,
            int.Parse(count, CultureInfo.InvariantCulture),
            new ParallelOptions { MaxDegreeOfParallelism = 16 },
            async (_, ct) => await runs.SubmitAsync(Plan.Named(name).Step("ask", Asker.AgentType, questions), null, ct)
        );
        return true;
    }

    private static IChatClient ModelFor(Models models, Questions questions) =>
        questions.Backends switch
        {
            [var only] => models.Named(Asker.Model).AtBackend(only),
            [var first, var second] => models.Named(Asker.Model).AtBackend(first).Or(models.Named(Fallback).AtBackend(second)),
            _ => models.Named(Asker.Model),
        };
}
