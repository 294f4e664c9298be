using Coordination.Mcp;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;

namespace Newsroom;

/// <summary>A user's program, written against what release 0.3 added. It returns its results as lines of text.</summary>
public static class NewsroomProgram
{
    private const string McpLock = """
        {
          "version": 1,
          "servers": {
            "archive": {
              "owner": "library",
              "command": ["archive-server"],
              "tools": {
                "search": {
                  "class": "irreversible",
                  "hash": "sha256:132043b5a4032ea9c3c367b0a7efcdc00ef0a939d80e94c5539b07629028ec9d",
                  "definition": { "name": "search", "description": "Searches the archive.", "inputSchema": { "type": "object" } }
                }
              }
            }
          }
        }
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public static async Task<IReadOnlyList<string>> RunAsync(string folder)
    {
        var database = Path.Combine(folder, "newsroom.db");
        await using var app = Build(database);
        await app.Services.GetRequiredService<SchemaMigrator>().MigrateAsync();
        await app.StartAsync();
        var runs = app.Services.GetRequiredService<RunClient>();
        string[] results =
        [
            await TestAsync(),
            await CallMcpAsync(Path.Combine(folder, "mcp.lock.json")),
            await RaiseBudgetAsync(runs, app.Services.GetRequiredService<BudgetClient>()),
            await EditAsync(runs, new Uri(app.Urls.First())),
            await CountAsync(runs, app.Services.GetRequiredService<RecordClient>(), database),
            await ScheduleAsync(runs, app.Services.GetRequiredService<ScheduleClient>()),
        ];
        await app.StopAsync();
        return results;
    }

    private static WebApplication Build(string database)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRoutingCore();
        builder.Services.AddCoordination(c =>
            c.UseInMemory().UseSqlite(database).AddRuns(runs => (runs.Loops, runs.KeepFeed) = (LoopPolicy.Hold, TimeSpan.FromHours(1)))
        );
        builder
            .Services.AddAgent<Reporter>("reporter")
            .AddAgent<Editor>("editor", agent => agent.ValidateNestedInput = true)
            .AddAgent<Counter>("counter")
            .AddModelPrice(ScriptedModel.Name, ModelPrice.FromUsd(input: 2m, output: 10m))
            .AddBackend("primary", backend => (backend.MaxConcurrency, backend.TokensPerMinute) = (2, 800_000))
            .AddBackend("spare");
        var app = builder.Build();
        app.MapRunFeed("/runs/{runId}/events", (_, _) => Task.FromResult(true));
        return app;
    }

    private static async Task<string> TestAsync()
    {
        var context = new TestAgentContext();
        context.Send("correction", "Shorter");
        try
        {
            await new Editor().ExecuteAsync(new Story("Flood"), context, CancellationToken.None);
            return "test: no question";
        }
        catch (InputRequiredException)
        {
            var next = await context.NextAttemptAsync("print", true);
            var story = await new Editor().ExecuteAsync(new Story("Flood"), next, CancellationToken.None);
            return $"test: published {context.Published["text"]}, {story.Text}";
        }
    }

    private static async Task<string> CallMcpAsync(string lockFile)
    {
        await File.WriteAllTextAsync(lockFile, McpLock);
        await using var archive = PinnedServer.Fake(
            lockFile,
            "archive",
            (tool, arguments) => McpResult.FromText($"{tool} {arguments.GetProperty("topic")}")
        );
        var result = await new TestAgentContext().CallMcpAsync(archive, "search", new { topic = "floods" });
        return $"mcp: {result.Text}";
    }

    /// <summary>A budget holds a tool loop until it is raised.</summary>
    private static async Task<string> RaiseBudgetAsync(RunClient runs, BudgetClient budgets)
    {
        var id = await runs.SubmitAsync(Plan.Named("report").Budget(tokens: 1).Step("write", "reporter", new Story("Flood")));
        using var deadline = new CancellationTokenSource(Timeout);
        while (await budgets.FindAsync($"run:{id}", deadline.Token) is not { HeldSteps: > 0 })
            await Task.Delay(20, deadline.Token);
        await budgets.RaiseAsync($"run:{id}", by: "ada", tokens: 1_000_000);
        var run = await runs.WaitAsync(id, Timeout);
        var cost = run.Cost.Total;
        return $"budget: {run.Outputs["write"].GetProperty("text")}, {cost.Calls} calls, {cost.Tokens} tokens, {cost.MicroUsd} microdollars";
    }

    /// <summary>Sends a message, answers the question that the feed shows, then reads the feed as server-sent events.</summary>
    private static async Task<string> EditAsync(RunClient runs, Uri server)
    {
        var id = await runs.SubmitAsync(Plan.Named("edit").Step("edit", "editor", new Story("Flood")));
        await runs.SendAsync(id, "correction", "Longer", id: "first");
        var second = await runs.SendAsync(id, "correction", "Longer", id: "first");
        using var deadline = new CancellationTokenSource(Timeout);
        var question = await runs.WatchAsync(id, cancellationToken: deadline.Token).FirstAsync(item => item.Kind == FeedEventKind.Question);
        await runs.AnswerAsync(id, question.StepId!, question.QuestionId!, true, "ada");
        var run = await runs.WaitAsync(id, Timeout);
        using var http = new HttpClient();
        var events = await http.GetStringAsync(new Uri(server, $"/runs/{id}/events"), deadline.Token);
        return $"feed: {run.Outputs["edit"].GetProperty("text")}, repeat {second.IsRepeat}, served {events.Contains("Print?", StringComparison.Ordinal)}";
    }

    /// <summary>Two runs change one record. The second is submitted in the application's transaction.</summary>
    private static async Task<string> CountAsync(RunClient runs, RecordClient records, string database)
    {
        await records.PutAsync("count/sport", 10, ifVersion: 0);
        var first = await runs.SubmitAsync(Counting("sport"), new SubmitOptions { Priority = RunPriority.High, FairnessKey = "desk" });
        await using var connection = new SqliteConnection($"Data Source={database};Pooling=False");
        await connection.OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        var second = await runs.SubmitInTransactionAsync(transaction, Counting("sport").Build());
        await transaction.CommitAsync();
        await Task.WhenAll(runs.WaitAsync(first, Timeout), runs.WaitAsync(second, Timeout));
        var record = (await records.GetAsync("count/sport"))!;
        return $"record: {record.As<int>()} at version {record.Version}";
    }

    private static async Task<string> ScheduleAsync(RunClient runs, ScheduleClient schedules)
    {
        await schedules.PutAsync(
            "leap-day",
            Counting("calendar").Build(),
            new ScheduleOptions { Cron = "30 2 29 2 *", Overlap = ScheduleOverlap.Allow }
        );
        await schedules.PauseAsync("leap-day");
        var run = await runs.WaitAsync(await schedules.RunNowAsync("leap-day"), Timeout);
        var schedule = (await schedules.ListAsync()).Single();
        return $"schedule: paused {schedule.IsPaused}, {run.Status}, deleted {await schedules.DeleteAsync(schedule.Name)}";
    }

    private static PlanBuilder Counting(string section) =>
        Plan.Named("count").Step("count", "counter", new Story(section)).Locks("press").Records("count/{/text}").HoldLimit(Timeout);
}
