using System.Collections.Concurrent;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Reviews;

/// <summary>A user's program, written against what release 0.2.0 added. It returns its results as lines of text.</summary>
public static class ReviewProgram
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    public static async Task<IReadOnlyList<string>> RunAsync(string folder)
    {
        using var host = Build(folder);
        await host.Services.GetRequiredService<SchemaMigrator>().MigrateAsync();
        await host.StartAsync();
        var runs = host.Services.GetRequiredService<RunClient>();
        string[] results =
        [
            await TestAsync(),
            await ReviewAsync(runs),
            await StopAsync(runs, host.Services.GetRequiredService<StopClient>()),
            await CompensateAsync(runs),
            $"acts: {string.Join(' ', host.Services.GetRequiredService<Forge>().Acts.Order(StringComparer.Ordinal))}",
            $"client: {Client()}",
        ];
        await host.StopAsync();
        return results;
    }

    private static IHost Build(string folder)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<Forge>();
        builder.Services.AddCoordination(c => c.UseInMemory().UseSqlite(Path.Combine(folder, "reviews.db")).AddRuns());
        builder
            .Services.AddAgent<Reviewer>(
                "reviewer",
                agent =>
                {
                    (agent.Owner, agent.Contact, agent.Purpose) = ("platform", "#platform", "Reviews changes.");
                    agent.Calls = new CallLimits { Depth = 4, Runs = 60 };
                    agent.WaitInPlace = TimeSpan.FromMilliseconds(50);
                    agent.KeepPrompts = true;
                }
            )
            .AddAgent<Reader>("reader")
            .AddAgent<Merger>("merger", agent => agent.Tools["merge"] = EffectClass.Keyed)
            .ConfigureWorkers(workers => workers.OutageAllowance = TimeSpan.FromMinutes(5));
        return builder.Build();
    }

    /// <summary>Child runs, one of which fails, then a question to a person.</summary>
    private static async Task<string> ReviewAsync(RunClient runs)
    {
        var plan = Plan.Named("review").Calls(depth: 2, runs: 10).Step("review", "reviewer", new Change(["a.cs", "b.bin"]));
        var id = await runs.SubmitAsync(plan, new SubmitOptions { Detached = true });
        using var deadline = new CancellationTokenSource(Patience);
        IReadOnlyList<OpenQuestion> questions;
        while ((questions = await runs.GetQuestionsAsync(id, deadline.Token)).Count == 0)
            await Task.Delay(20, deadline.Token);
        await runs.AnswerAsync(questions[0].RunId, questions[0].StepId, questions[0].QuestionId, true, "ada");
        var run = await runs.WaitAsync(id, Patience);
        return $"review: {questions[0].Question} {run.Outputs["review"].GetProperty("text")}";
    }

    private static async Task<string> StopAsync(RunClient runs, StopClient stops)
    {
        var (stop, calls) = await stops.StopAsync(StopTarget.Tool("merge"), by: "ada", note: "frozen", length: TimeSpan.FromHours(1));
        var id = await runs.SubmitAsync(Plan.Named("merge").Step("merge", "merger", new Note("main")));
        var listed = (await stops.ListAsync()).Single();
        var resumed = await stops.ResumeAsync(stop.Id, by: "bob");
        var run = await runs.WaitAsync(id, Patience);
        return $"stop: {listed.Note} by {listed.SetBy}, {calls.Count} calls under way, resumed {resumed}, {run.Status}";
    }

    private static async Task<string> CompensateAsync(RunClient runs)
    {
        var plan = Plan.Named("release")
            .Step("merge", "merger", new Note("release"))
            .UndoneBy("merger", timeout: TimeSpan.FromMinutes(1))
            .Step("read", "reader", new Note("c.bin"), after: ["merge"]);
        var run = await runs.WaitAsync(await runs.SubmitAsync(plan), Patience);
        return $"compensation: {run.Status}, compensated {string.Join(' ', run.Compensated)}, {run.NotCompensated.Count} left";
    }

    private static async Task<string> TestAsync()
    {
        var context = new TestAgentContext { MayCall = 2 };
        context.Runs["a.cs"] = TestAgentContext.Completed("read", new Note("fine"));
        context.Stops.Add(StopTarget.Owner("billing"));
        try
        {
            await new Reviewer().ExecuteAsync(new Change(["a.cs"]), context, CancellationToken.None);
            return "test: no question";
        }
        catch (InputRequiredException)
        {
            return $"test: called {string.Join(' ', context.Called.Keys)}, {context.Held.Count} held";
        }
    }

    /// <summary>Registers a client without connecting.</summary>
    private static bool Client() =>
        new ServiceCollection()
            .AddCoordinationClient(
                PostgresAddress.ToConnectionString("postgres://app@localhost/reviews"),
                store => store.PasswordFile = "secret"
            )
            .Any(service => service.ServiceType == typeof(RunClient));
}

public sealed record Change(IReadOnlyList<string> Files);

public sealed record Note(string Text);

/// <summary>The system outside: lists what was done to it.</summary>
public sealed class Forge
{
    public ConcurrentBag<string> Acts { get; } = [];

    public Task<Note> ActAsync(string act, Note note)
    {
        Acts.Add($"{act}:{note.Text}");
        return Task.FromResult(note);
    }
}

/// <summary>Calls a child run for each file and saves its progress.</summary>
public sealed class Reviewer : IAgent<Change, Note>
{
    public async Task<Note> ExecuteAsync(Change change, AgentContext context, CancellationToken cancellationToken)
    {
        var verdicts = new List<string>();
        foreach (var file in change.Files)
        {
            try
            {
                var child = await context.CallAsync(
                    file,
                    Plan.Named("read").Step("read", "reader", new Note(file)).Build(),
                    cancellationToken
                );
                verdicts.Add(child.Outputs["read"].GetProperty("text").GetString()!);
            }
            catch (RunFailure failure)
            {
                verdicts.Add($"{failure.Call} {failure.Run.Status}");
            }
        }
        await context.KeepAsync("files", verdicts.Count);
        var approved = context.Ask<bool>("approve", "Approve?");
        return new Note($"{approved}, {context.Kept("files", 0)} files: {string.Join(", ", verdicts)}");
    }
}

public sealed class Reader(Forge forge) : IAgent<Note, Note>
{
    private static readonly EffectTool Fetch = new("fetch", EffectClass.Pure);

    public async Task<Note> ExecuteAsync(Note file, AgentContext context, CancellationToken cancellationToken) =>
        file.Text.EndsWith(".bin", StringComparison.Ordinal)
            ? throw new PermanentFailure("The file is not text.")
            : await context.Read(Fetch, file, _ => forge.ActAsync("fetch", file));
}

public sealed class Merger(Forge forge) : ICompensatingAgent<Note, Note>
{
    private static readonly EffectTool Merge = new("merge", EffectClass.Keyed)
    {
        KeyGoodFor = TimeSpan.FromDays(7),
        KeyHeader = "X-Request-Id",
    };

    public Task<Note> ExecuteAsync(Note branch, AgentContext context, CancellationToken cancellationToken) =>
        context.Effect(Merge, branch, (_, _) => forge.ActAsync("merge", branch));

    public Task CompensateAsync(Note branch, Note merged, AgentContext context, CancellationToken cancellationToken) =>
        context.Effect("revert", EffectClass.Keyed, merged, (_, _) => forge.ActAsync("revert", merged));
}
