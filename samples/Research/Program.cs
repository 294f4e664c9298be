using Research;

var builder = WebApplication.CreateBuilder(args);
var settings = builder.Configuration;
if (await Models.FindFaultAsync(settings) is { } fault)
{
    await Console.Error.WriteLineAsync(fault);
    return 2;
}

builder.WebHost.UseUrls(settings["urls"] ?? "http://localhost:5080");
builder.Logging.SetMinimumLevel(LogLevel.Warning).AddFilter("Microsoft.Hosting", LogLevel.Information);

string[] reviewers = ["facts", "clarity", "balance"];
builder.AddCoordination(
    defaults: "0.7",
    coordination =>
    {
        coordination.File = "research.db";
        coordination.Broker = settings["broker"] ?? coordination.Broker;
        coordination.Database = settings["database"] ?? coordination.Database;
        coordination.Role = settings.GetValue("agents", true) ? coordination.Role : CoordinationRole.Host;
        coordination.Consensus.Policies.Add(new BallotPolicy { Name = "review", Voters = [.. reviewers] });
        foreach (var name in reviewers)
            coordination.Consensus.Voters.Add(new VoterProfile { Name = name, Family = "model" });
    }
);

builder.Services.ConfigureWorkers(settings.GetSection("workers").Bind).AddModels(settings);
builder.Services.AddAgent<Lead>(Agents.Lead).AddAgent<Researcher>(Agents.Researcher).AddAgent<Publisher>(Agents.Publisher);
foreach (var name in reviewers)
    builder.Services.AddVoter<Reviewer>(name);

var app = builder.Build();

// Shows the reason on the page when a message or an answer is refused.
app.Use(
    async (http, next) =>
    {
        try
        {
            await next(http);
        }
        catch (Exception refusal) when (refusal is RunMessageException or ArgumentException && !http.Response.HasStarted)
        {
            await Results.Text(refusal.Message, statusCode: 400).ExecuteAsync(http);
        }
    }
);

var runs = app.Services.GetRequiredService<RunClient>();
app.MapGet("/", () => Results.Stream(typeof(Lead).Assembly.GetManifestResourceStream("index.html")!, "text/html"));

// This sample has no sign-in. A real application requires one on every route, and checks that the run is the user's.
app.MapRunFeed("/runs/{runId}/events").AllowAnonymous();
app.MapPost(
    "/runs",
    async (Note topic) => (await runs.SubmitAsync(Agents.Lead, topic, plan: plan => plan.Budget(usd: 2, whenUsedUp: BudgetMode.Fail))).RunId
);
app.MapPost("/runs/{run}/answers", (Guid run, Answer answer) => runs.AnswerAsync(run, answer.StepId, answer.QuestionId, answer.Yes, "web"));
app.MapPost("/runs/{run}/corrections", (Guid run, Note correction) => runs.SendAsync(run, "correction", correction));

await app.RunAsync();
return 0;
