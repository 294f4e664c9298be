using Coordination.Operations;
using Coordination.Persistence;
using Coordination.TestHost;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Helpdesk;

/// <summary>A user's program, written against what release 0.4 added. It returns its results as lines of text.</summary>
public static class HelpdeskProgram
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public static async Task<IReadOnlyList<string>> RunAsync(string folder)
    {
        await using var app = Build(Path.Combine(folder, "helpdesk.db"));
        await app.Services.GetRequiredService<SchemaMigrator>().MigrateAsync();
        await app.StartAsync();
        var runs = app.Services.GetRequiredService<RunClient>();
        string[] results =
        [
            await TestAgentsAsync(),
            await TestWorkflowAsync(Path.Combine(folder, "ledger.db")),
            await WireAsync(runs),
            await ChatAsync(runs, new Uri(app.Urls.First())),
            await HoldAsync(runs, app.Services.GetRequiredService<Tariff>()),
            await EraseAsync(runs, app.Services.GetRequiredService<ErasureClient>()),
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
            c.Isolate()
                .UseInMemory()
                .UseSqlite(database)
                .AddRuns(runs => (runs.KeepContent, runs.KeepConversations) = (TimeSpan.FromDays(7), TimeSpan.FromDays(90)))
        );
        builder.Services.AddHealthChecks().AddCoordinationChecks();
        builder
            .Services.AddSingleton<Tariff>()
            .AddAgent<ChatAgent>(Agents.Chat)
            .AddAgent<Pricer>(Agents.Pricer, agent => agent.Concurrency = 2)
            .AddAgent<Biller>("biller", agent => agent.StrictReplay = true)
            .AddErasureClient();
        var app = builder.Build();
        app.MapConversationFeed("/chat/events", Agents.Chat, _ => Task.FromResult<string?>("ada"));
        return app;
    }

    private static async Task<string> TestAgentsAsync()
    {
        var first = new TestAgentContext { StrictReplay = true }.InConversation([new ChatMessage(ChatRole.User, "a")], state: 1, turn: 2);
        await new ChatAgent().ExecuteAsync(new Line("bb"), first, CancellationToken.None);
        var reply = await new ChatAgent().ExecuteAsync(new Line("ccc"), first.NextTurn(), CancellationToken.None);
        var voted = new TestAgentContext();
        voted.Runs["verdict"] = TestAgentContext.Voted(Verdict.Deny);
        var verdict = await new Judge().ExecuteAsync(new Ticket("T-1"), voted, CancellationToken.None);
        return $"test: {reply.Text}, {verdict.Text}";
    }

    /// <summary>Skips to a question's default answer, after which a child run writes to the application's database and emits an event.</summary>
    private static async Task<string> TestWorkflowAsync(string database)
    {
        await using var test = await CoordinationTestHost.StartAsync(
            coordination =>
                coordination
                    .Services.AddDbContext<Ledger>(options => options.UseSqlite($"Data Source={database};Pooling=False"))
                    .AddAgent<Refunder>(Agents.Refunder)
                    .AddAgent<Pricer>(Agents.Pricer)
                    .AddAgent<Payer>(Agents.Payer),
            new TestHostOptions { Timeout = Timeout }
        );
        await using var scope = test.Services.CreateAsyncScope();
        var ledger = scope.ServiceProvider.GetRequiredService<Ledger>();
        await ledger.Database.EnsureCreatedAsync();
        var run = await test.Runs.SubmitAsync(Agents.Refunder, new Ticket("T-2"), plan: plan => plan.Within(TimeSpan.FromDays(3)));
        await test.AdvanceAsync(TimeSpan.FromMinutes(1));
        var question = (await test.Runs.GetTreeQuestionsAsync(run)).Single();
        var outcome = (await test.RunToEndAsync(run)).Value;
        var payouts = await ledger.Payouts.CountAsync();
        return $"test host: {question.Assignee} asked about {question.Subject?.GetProperty("cents")}, {outcome.Text}, "
            + $"{payouts} payout, event for {test.Emitted<TicketPaid>().Single().TicketId}";
    }

    private static async Task<string> WireAsync(RunClient runs)
    {
        var plan = Plan.Named("quotes");
        var first = plan.AddStep("first", Agents.Pricer, new Ticket("T-3"));
        var second = plan.AddStep("second", Agents.Pricer, () => new Ticket(first.Output.TicketId), new() { Timeout = Timeout });
        var run = await runs.WaitAsync(await runs.SubmitAsync(plan), Timeout);
        return $"plan: {run.Output(second).TicketId}, completed {run.Status == RunInfo.Completed}, degraded {run.IsDegraded}";
    }

    /// <summary>Sends two messages and repeats one, then reads the feed as server-sent events.</summary>
    private static async Task<string> ChatAsync(RunClient runs, Uri server)
    {
        var chat = runs.Conversation(Agents.Chat, "ada");
        await chat.SendAsync(new Line("hi"), "first");
        var reply = (await runs.WaitAsync(await chat.SendAsync(new Line("bye"), "second"), Timeout)).Value;
        var refusal = "none";
        try
        {
            await chat.SendAsync(new Line("hello"), "first");
        }
        catch (ConversationException refused)
        {
            refusal = $"{refused.Cause}";
        }
        var turns = (await chat.GetTurnsAsync()).Select(turn => $"{turn.MessageId} {turn.Status}");

        using var deadline = new CancellationTokenSource(Timeout);
        using var http = new HttpClient();
        using var events = new StreamReader(await http.GetStreamAsync(new Uri(server, "/chat/events"), deadline.Token));
        string? line;
        do
        {
            line = await events.ReadLineAsync(deadline.Token);
        } while (line?.Contains("ada turn 2", StringComparison.Ordinal) is false);
        var deleted = await chat.DeleteAsync();
        return $"chat: {reply.Text}, {refusal}, {string.Join(", ", turns)}, served {line is not null}, deleted {deleted}";
    }

    /// <summary>A read before an effect changes while the step waits, so strict replay holds the step.</summary>
    private static async Task<string> HoldAsync(RunClient runs, Tariff tariff)
    {
        var id = await runs.SubmitAsync(Plan.Named("bill").Step("bill", "biller", new Ticket("T-4")));
        var note = await QuestionAsync("note");
        tariff.Currency = "USD";
        await runs.AnswerAsync(id, "bill", note, "none", "ada");
        await runs.AnswerAsync(id, "bill", await QuestionAsync("nondeterminism:"), "fail", "ada");
        var run = await runs.WaitAsync(id, Timeout);
        return $"hold: {run.Status}, {run.Reason}";

        async Task<string> QuestionAsync(string prefix)
        {
            using var deadline = new CancellationTokenSource(Timeout);
            while (true)
            {
                var questions = await runs.GetQuestionsAsync(id, deadline.Token);
                if (questions is [{ QuestionId: var question }] && question.StartsWith(prefix, StringComparison.Ordinal))
                    return question;
                await Task.Delay(20, deadline.Token);
            }
        }
    }

    private static async Task<string> EraseAsync(RunClient runs, ErasureClient erasure)
    {
        var options = new SubmitOptions { IdempotencyKey = "T-5", Labels = [new("customer", "17")] };
        var run = await runs.SubmitAsync(Agents.Pricer, new Ticket("T-5"), options);
        var quote = (await runs.WaitAsync(run, Timeout)).Value;
        var result = await erasure.EraseLabelAsync("customer", "17", new ErasureOptions { By = "ada", IncludeRecords = true });
        var repeated = await runs.SubmitAsync(Agents.Pricer, new Ticket("T-5"), options);
        var erased = (await runs.GetAsync(repeated))!.ErasedAt is not null;
        return $"erasure: {quote.Cents}, {result.Runs} run, complete {result.IsComplete}, same run {repeated == run}, erased {erased}";
    }
}
