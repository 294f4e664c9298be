using System.Text.Json;
using Coordination.AgentFramework;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Durable;

internal sealed record EndedRun(
    Guid RunId,
    string Status,
    string? Detail,
    IReadOnlyDictionary<string, JsonElement> Outputs,
    IReadOnlyList<string> Marks
);

/// <summary>Talks to durable agents on a host that suspends each step at every call.</summary>
internal static class DurableChat
{
    public static Task<Embedded> StartAsync(Action<IServiceCollection> add, string defaults = TestDefaults.Newest) =>
        Embedded.StartAsync(services => add(services.ConfigureWorkers(workers => workers.SuspendsAtEveryCall = true)), defaults: defaults);

    /// <summary>Sends a message, answers the questions of its turn, and returns the ended run.</summary>
    public static async Task<EndedRun> SendAsync(
        this Embedded host,
        string prompt,
        Func<OpenQuestion, object>? person = null,
        string agent = "desk"
    ) =>
        await host.ServeAsync(
            await host.Runs.Conversation(DurableAgent.Contract(agent), "ada").SendAsync(new(prompt), $"{Guid.NewGuid()}"),
            person
        );

    /// <summary>The same for a single run.</summary>
    public static async Task<EndedRun> RunAsync(this Embedded host, string prompt, Func<OpenQuestion, object>? person = null) =>
        await host.ServeAsync(await host.Runs.SubmitAsync(DurableAgent.Contract("desk"), new DurableAgentInput(prompt)), person);

    /// <summary>The answer of a run that must have completed without a mark.</summary>
    public static async Task<string> TextAsync(this Task<EndedRun> ending)
    {
        var run = await ending;
        run.Status.ShouldBe("completed", run.Detail);
        run.Marks.ShouldBeEmpty();
        return run.Outputs.Single().Value.GetProperty("text").GetString()!;
    }

    private static async Task<EndedRun> ServeAsync(this Embedded host, Guid run, Func<OpenQuestion, object>? person)
    {
        HashSet<string> answered = [];
        while (true)
        {
            OpenQuestion? open = null;
            await Eventually.Until(
                async () =>
                    (open = (await host.Runs.GetQuestionsAsync(run)).FirstOrDefault(question => answered.Add(question.QuestionId)))
                        is not null
                    || await host.Runs.GetAsync(run) is { IsTerminal: true },
                Embedded.MaxWait,
                "a question or the run's end"
            );
            if (open is null)
            {
                var (end, tools) = (await host.EndAsync(run), await host.JournalAsync(run, "tool"));
                return new(
                    run,
                    end.Status,
                    end.Detail,
                    end.Outputs,
                    [.. tools.Where(tool => tool is JournalKind.WarningTool or JournalKind.DivergenceTool)]
                );
            }

            open.QuestionId.ShouldMatch("^(approval|request):", open.Question);
            await host.Runs.AnswerAsync(run, open.StepId, open.QuestionId, person?.Invoke(open) ?? true, "ada");
        }
    }
}
