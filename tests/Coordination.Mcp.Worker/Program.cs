using System.ClientModel;
using Coordination.Mcp.Worker;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using OpenAI;

// A program as users write it, in the folder of its lock file. It prints the question or the result of one run. The tests kill it and start it again.
var (provider, run) = (new Uri(args[0]), Guid.Parse(args[1]));
var builder = Host.CreateEmptyApplicationBuilder(null);
builder.Services.AddCoordination(backbone => backbone.AddRuns().UseInMemory().UseSqlite("worker.db"));
builder.Services.AddSingleton(
    new OpenAIClient(new ApiKeyCredential("key"), new OpenAIClientOptions { Endpoint = provider }).GetChatClient("gpt-4.1").AsIChatClient()
);
builder.Services.AddMcpServers("mcp.lock.json");
builder.Services.AddAgent<Assistant>("assistant");
builder.Services.ConfigureWorkers(workers =>
    (workers.LeaseTtl, workers.PollInterval) = (TimeSpan.FromSeconds(3), TimeSpan.FromMilliseconds(100))
);
using var host = builder.Build();
await host.Services.GetRequiredService<SchemaMigrator>().MigrateAsync();
await host.StartAsync();
var runs = host.Services.GetRequiredService<RunClient>();
if (await runs.GetAsync(run) is null)
{
    await runs.SubmitAsync(Plan.Named("test").Step("step", "assistant", new Note("Go on.")).Build(), new SubmitOptions { RunId = run });
}

string? said = null;
while (said is null)
{
    await Task.Delay(50);
    said =
        await runs.GetQuestionsAsync(run) is [var question, ..] ? question.Question
        : await runs.GetAsync(run) is { IsTerminal: true } end ? $"{end.Status} {end.Detail}{string.Concat(end.Outputs.Values)}"
        : null;
}

Console.WriteLine(said);
await host.StopAsync();
