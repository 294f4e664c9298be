using Coordination.Client;
using Coordination.Persistence;
using Coordination.TestHost.Tests.Hosting;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Differential;

/// <summary>An ended run of one script, with the warnings that have marked it.</summary>
internal sealed record ScriptedRun(RunInfo Run, IReadOnlyList<string> Warnings)
{
    public string Status => Run.Status;

    public string? Result =>
        Run.Outputs.Values.SingleOrDefault() is { ValueKind: System.Text.Json.JsonValueKind.Object } note
            ? note.GetProperty("text").GetString()
            : Run.Detail;

    /// <summary>Answers the question <c>approve</c> with true. The host makes no replays of its own, so the test sees only those of production.</summary>
    public static async Task<ScriptedRun> OfAsync(
        Script script,
        string defaults = TestDefaults.Newest,
        Action<CoordinationBuilder>? configure = null,
        TimeSpan firstWait = default
    )
    {
        var token = TestContext.Current.CancellationToken;
        await using var host = await Scripted.StartAsync(script, new() { Defaults = defaults, ReplayEveryStep = false }, configure);
        var id = (await host.SubmitAsync("job", plan => plan.Within(TimeSpan.FromDays(2)))).RunId;
        await host.AdvanceAsync(firstWait, token);
        if (await host.Runs.GetQuestionsAsync(id, token) is [{ QuestionId: "approve" }])
            await host.AnswerAsync(id, "approve", true, token);
        var run = await host.RunToEndAsync(id, token);
        var journal = await host.Services.GetRequiredService<JournalReader>().OfRunAsync(id, -1, 1_000, token);
        return new(run, [.. journal.Where(record => record.Tool == JournalKind.WarningTool).Select(record => record.Detail!)]);
    }
}
