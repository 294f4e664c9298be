using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Sagas.Runs;
using Coordination.Workers;
using Research;

var builder = WebApplication.CreateBuilder(args);
var settings = builder.Configuration;
builder.WebHost.UseUrls(settings["urls"] ?? "http://localhost:5080");
builder.Logging.SetMinimumLevel(LogLevel.Warning).AddFilter("Microsoft.Hosting", LogLevel.Information);

string[] reviewers = ["facts", "clarity", "balance"];
builder.Services.AddCoordination(c =>
{
    var stored = settings["broker"] is { } broker
        ? c.UseRabbitMq(broker).UsePostgres(settings["database"]!)
        : c.UseInMemory().UseSqlite("research.db");
    stored
        .AddRuns(runs => runs.Loops = LoopPolicy.Hold)
        .AddConsensus(consensus =>
        {
            foreach (var name in reviewers)
            {
                consensus.Voters.Add(new VoterProfile { Name = name, Family = "model" });
            }

            consensus.Policies.Add(new BallotPolicy { Name = "review", Voters = [.. reviewers] });
        });
});
builder.Services.AddRunClient();

if (settings.GetValue("agents", true))
{
    builder.Services.ConfigureWorkers(settings.GetSection("workers").Bind).AddModels(settings);
    builder.Services.AddAgent<Lead>("lead", agent => agent.StrictReplay = true);
    builder.Services.AddAgent<Researcher>("researcher", agent => agent.StrictReplay = true);
    builder.Services.AddAgent<Publisher>("publisher", agent => agent.StrictReplay = true);
    foreach (var name in reviewers)
    {
        builder.Services.AddVoter<Reviewer>(name);
    }
}

var app = builder.Build();
await app.Services.GetRequiredService<SchemaMigrator>().MigrateAsync();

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
    (Note topic) => runs.SubmitAsync(Plan.Named("research").Budget(usd: 2, whenUsedUp: BudgetMode.Fail).Step("lead", "lead", topic))
);
app.MapPost("/runs/{run}/answers", (Guid run, Answer answer) => runs.AnswerAsync(run, answer.StepId, answer.QuestionId, answer.Yes, "web"));
app.MapPost("/runs/{run}/corrections", (Guid run, Note correction) => runs.SendAsync(run, "correction", correction));

await app.RunAsync();
