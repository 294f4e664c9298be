using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Models.Tests.Frameworks;

/// <summary>Runs an agent's code in a test context, approves each question, and replays the code after it.</summary>
internal sealed record Replayed(string Output, int Questions, IReadOnlyList<string> Warnings)
{
    public static async Task<Replayed> RunAsync(
        Func<AgentContext, Task<string>> code,
        string defaults = TestDefaults.Newest,
        IServiceProvider? services = null
    )
    {
        var context = new TestAgentContext { Defaults = defaults, Services = services };
        for (var questions = 0; ; questions++)
        {
            string? output = null;
            try
            {
                output = await code(context);
            }
            catch (Exception) when (context.Question is not null) { }

            if (context.Question is null)
            {
                var records = (await context.NextAttemptAsync()).Session.Resumed;
                return new(output!, questions, [.. records.Where(one => one.Tool == JournalKind.WarningTool).Select(one => one.Detail!)]);
            }

            questions.ShouldBeLessThan(10);
            context = await context.NextAttemptAsync(context.Question.QuestionId, true);
        }
    }

    /// <summary>Returns the message with which the step has stopped.</summary>
    public static async Task<string> FailureAsync(Func<AgentContext, Task<string>> code) =>
        (await Should.ThrowAsync<PermanentFailure>(RunAsync(code))).Message;

    /// <summary>Suspends the step after the code, so that the result is that of a replay.</summary>
    public static Func<AgentContext, Task<string>> ThenAsk(Func<AgentContext, Task<string>> code) =>
        async context =>
        {
            var output = await code(context);
            await context.AskPersonAsync<bool>("done", new("Done?"));
            return output;
        };
}
