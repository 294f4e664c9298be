using Coordination.Client;
using Coordination.TestHost.Tests.Hosting;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Checks;

/// <summary>A run whose step waits at the question <c>approve</c> under one script, and then goes on under another.</summary>
/// <param name="Result">Its output; null if it has not completed.</param>
/// <param name="Question">The question that is open instead.</param>
/// <param name="Marks">Its warnings.</param>
internal sealed record Redeployed(string? Result, OpenQuestion? Question, IReadOnlyList<string> Marks)
{
    /// <summary>The text of its hold; null if it is not held.</summary>
    public string? Hold =>
        Question?.QuestionId.StartsWith(Nondeterminism.QuestionPrefix, StringComparison.Ordinal) is true ? Question.Question : null;

    public static async Task<Redeployed> OfAsync(
        Script before,
        Script after,
        string job = "job",
        Action<AgentOptions>? configure = null,
        string defaults = TestDefaults.Newest,
        string? answerToHold = null
    ) => (await OfAsync([(job, before, after)], configure, defaults, answerToHold))[0];

    /// <summary>Runs several jobs side by side on a host that replays as production does.</summary>
    public static async Task<Redeployed[]> OfAsync(
        (string Job, Script Before, Script After)[] jobs,
        Action<AgentOptions>? configure = null,
        string defaults = TestDefaults.Newest,
        string? answerToHold = null
    )
    {
        var (token, isDeployed, scripts) = (TestContext.Current.CancellationToken, false, jobs.ToDictionary(one => one.Job));
        Script current = (job, context, stop) =>
        {
            // A child run has the script of the only job.
            var (_, before, after) = scripts.GetValueOrDefault(job, jobs[0]);
            return (isDeployed ? after : before)(job, context, stop);
        };
        await using var host = await CoordinationTestHost.StartAsync(
            coordination =>
                coordination
                    .Services.AddSingleton(current)
                    .AddAgent<Scripted>(
                        Scripted.Contract,
                        agent =>
                        {
                            agent.Concurrency = jobs.Length;
                            configure?.Invoke(agent);
                        }
                    ),
            new()
            {
                Defaults = defaults,
                ReplayEveryStep = false,
                Timeout = TimeSpan.FromMinutes(3),
            },
            token
        );
        List<Guid> runs = [];
        foreach (var job in jobs)
            runs.Add((await host.SubmitAsync(job.Job)).RunId);
        await host.AdvanceAsync(TimeSpan.Zero, token);
        isDeployed = true;
        await AnswerAllAsync(true);
        if (answerToHold is not null)
            await AnswerAllAsync(answerToHold);
        return await Task.WhenAll(runs.Select(OutcomeAsync));

        async Task AnswerAllAsync(object answer)
        {
            var questions = await host.Runs.GetQuestionsAsync(cancellationToken: token);
            questions.Count.ShouldBe(jobs.Length);
            foreach (var question in questions)
                await host.Runs.AnswerAsync(question.RunId, question.StepId, question.QuestionId, answer, "test", token);
            await host.AdvanceAsync(TimeSpan.Zero, token);
        }

        async Task<Redeployed> OutcomeAsync(Guid id)
        {
            var run = (await host.Runs.GetAsync(id, token))!;
            run.Status.ShouldBeOneOf([RunInfo.Completed, RunInfo.Running], run.Detail);
            var journal = await host.Services.GetRequiredService<JournalReader>().OfRunAsync(id, -1, 1_000, token);
            return new(
                run.IsTerminal ? run.OnlyOutput<Note>().Text : null,
                (await host.Runs.GetQuestionsAsync(id, token)).SingleOrDefault(),
                [.. journal.Where(record => record.Tool == JournalKind.WarningTool).Select(record => record.Detail!)]
            );
        }
    }
}
