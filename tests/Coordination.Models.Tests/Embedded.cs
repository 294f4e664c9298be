using System.Collections.Concurrent;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Models.Tests;

public sealed record Job(string Name);

public sealed record Done(string Text);

/// <summary>A host and a worker in one process on a SQLite file or on servers. Its agent type "agent" runs the code that a test registers under the job's name.</summary>
internal sealed class Embedded : IAsyncDisposable
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-models-");
    private readonly ConcurrentDictionary<string, Func<AgentContext, Task<string>>> jobs = new();
    private Action<IServiceCollection>? more;
    private Action<AgentOptions>? options;
    private Action<CoordinationBuilder>? servers;
    private string defaults = TestDefaults.Newest;
    private IHost host = null!;

    public RunClient Runs => host.Services.GetRequiredService<RunClient>();

    public StopClient Stops => host.Services.GetRequiredService<StopClient>();

    public IUnitOfWorkFactory Units => Get<IUnitOfWorkFactory>();

    public T Get<T>()
        where T : notnull => host.Services.GetRequiredService<T>();

    public static async Task<Embedded> StartAsync(
        Action<IServiceCollection>? more = null,
        Action<AgentOptions>? agent = null,
        Action<CoordinationBuilder>? servers = null,
        string defaults = TestDefaults.Newest
    )
    {
        var embedded = new Embedded
        {
            more = more,
            options = agent,
            servers = servers,
            defaults = defaults,
        };
        await embedded.OpenAsync();
        return embedded;
    }

    /// <summary>An orderly shutdown, as on SIGTERM, and a new process on the same file.</summary>
    public async Task RestartAsync()
    {
        await CloseAsync();
        await OpenAsync();
    }

    public Job Define(Func<AgentContext, Task<string>> code)
    {
        var job = new Job($"{Guid.NewGuid():N}");
        jobs[job.Name] = code;
        return job;
    }

    public static Contracts.V1.RunPlan PlanOf(Job job) => Plan.Named("test").Step("step", "agent", job).Build();

    public Task<Guid> SubmitAsync(Func<AgentContext, Task<string>> code) => Runs.SubmitAsync(PlanOf(Define(code)));

    public Task<RunInfo> EndAsync(Guid run) => Runs.WaitAsync(run, MaxWait);

    /// <summary>The output of a run that must complete without a further question.</summary>
    public async Task<string> OutputAsync(Guid run)
    {
        (await NextQuestionAsync(run))?.Question.ShouldBeNull();
        var end = await EndAsync(run);
        end.Status.ShouldBe("completed", $"{end.Reason}: {end.Detail}");
        return end.Outputs["step"].GetProperty("text").GetString()!;
    }

    public async Task<OpenQuestion> QuestionAsync(Guid run) =>
        await NextQuestionAsync(run) ?? throw new InvalidOperationException($"The run ended without a question: {await EndAsync(run)}");

    /// <summary>Answers the next question, and returns it once the run has taken the answer.</summary>
    public async Task<OpenQuestion> AnswerAsync(Guid run, object answer)
    {
        var question = await QuestionAsync(run);
        await Runs.AnswerAsync(run, question.StepId, question.QuestionId, answer, "ada");
        await Eventually.Until(async () => !(await Runs.GetQuestionsAsync(run)).Contains(question), MaxWait, "the run to take the answer");
        return question;
    }

    /// <summary>Waits until the step has released its slot for this reason.</summary>
    public Task SuspendedAsync(Guid run, string note) => NoteAsync(run, "note", note);

    /// <summary>Waits until a column of one of the run's steps contains a text.</summary>
    public Task NoteAsync(Guid run, string column, string part) =>
        Eventually.Until(
            async () =>
                (await TextsAsync($"SELECT {column} FROM {Units.Dialect.Table("coord_v1_steps")} WHERE run_id = @run", run)).Any(text =>
                    text.Contains(part)
                ),
            MaxWait,
            $"a step's {column} to say '{part}'"
        );

    /// <summary>One column of the run's journal, without nulls.</summary>
    public Task<IReadOnlyList<string>> JournalAsync(Guid run, string column) =>
        TextsAsync(
            $"SELECT {column} FROM {Units.Dialect.Table("coord_v1_journal")} WHERE run_id = @run AND {column} IS NOT NULL ORDER BY seq",
            run
        );

    public async ValueTask DisposeAsync()
    {
        await CloseAsync();
        folder.Delete(recursive: true);
    }

    private async Task<OpenQuestion?> NextQuestionAsync(Guid run)
    {
        IReadOnlyList<OpenQuestion> open = [];
        await Eventually.Until(
            async () => (open = await Runs.GetQuestionsAsync(run)).Count > 0 || await Runs.GetAsync(run) is { IsTerminal: true },
            MaxWait,
            "a question or the run's end"
        );
        return open.Count > 0 ? open[0] : null;
    }

    private Task<IReadOnlyList<string>> TextsAsync(string query, Guid run) =>
        Units.QueryAsync(new Statement(query, ("run", run, ColumnKind.Uuid)), row => $"{row.GetValue(0)}", CancellationToken.None);

    private async Task OpenAsync()
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Logging.ClearProviders();
        servers ??= c => c.UseInMemory().UseSqlite(Path.Combine(folder.FullName, "test.db"));
        builder.Services.AddCoordinationDefaults(defaults).AddCoordination(c => servers(c.AddRuns()));
        builder.Services.AddSingleton(jobs).AddAgent<JobAgent>("agent", options);
        builder.Services.ConfigureWorkers(workers =>
        {
            workers.PollInterval = TimeSpan.FromMilliseconds(50);
            workers.ShutdownGrace = TimeSpan.Zero;
            workers.OutageAllowance = TimeSpan.Zero;
        });
        more?.Invoke(builder.Services);
        host = builder.Build();
        await host.Services.MigrateFromTemplateAsync();
        await host.StartAsync();
    }

    private async Task CloseAsync()
    {
        await host.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
    }

    private sealed class JobAgent(ConcurrentDictionary<string, Func<AgentContext, Task<string>>> jobs) : IAgent<Job, Done>
    {
        public async Task<Done> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken) =>
            new(await jobs[input.Name](context));
    }
}
