using System.Runtime.CompilerServices;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.EndToEnd.Tests;

/// <summary>The code of docs/operating/one-process.md, compiled and run; the page shows what stands here.</summary>
public sealed class The_page_about_one_process : IAsyncDisposable
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(60);
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("one-process-");

    public sealed record Letter(string To);

    public sealed record Posted(bool IsPosted);

    private sealed class Writer : IAgent<Letter, Posted>
    {
        public async Task<Posted> ExecuteAsync(Letter letter, AgentContext context, CancellationToken cancellationToken)
        {
            var post = context.AskPerson<bool>("post", $"Post it: to '{letter.To}'?");
            return await context.Effect("post", EffectClass.Idempotent, letter, (_, _) => Task.FromResult(new Posted(post)));
        }
    }

    [Fact]
    [Trait("req", "BKP-06")]
    public async Task People_answer_and_let_go_on_what_they_had_stopped()
    {
        var ct = TestContext.Current.CancellationToken;
        using var host = await StartAsync(ct);
        var (runs, stops) = (host.Services.GetRequiredService<RunClient>(), host.Services.GetRequiredService<StopClient>());
        var heard = new List<string>();
        bool ask(string question)
        {
            heard.Add(question);
            return true;
        }
        await stops.StopAsync(StopTarget.Tool("post"), "bob", cancellationToken: ct);
        var run = await runs.SubmitAsync(Plan.Named("letter").Step("write", "writer", new Letter("Ada")), cancellationToken: ct);
        await Eventually.Until(async () => (await runs.GetQuestionsAsync(run, ct)).Count == 1, Soon, "the question", ct);
        (await runs.GetQuestionsAsync(Guid.NewGuid(), ct)).ShouldBeEmpty();

        // This process has no monitor, and none of its views.
        await Should.ThrowAsync<ArgumentException>(runs.AnswerAsync(run, "write", "post", "yes", "ana", ct));

        foreach (var asked in await runs.GetQuestionsAsync())
        {
            var answer = ask(asked.Question);
            await runs.AnswerAsync(asked.RunId, asked.StepId, asked.QuestionId, answer, answeredBy: "ana");
        }

        heard.ShouldBe(["Post it: to 'Ada'?"]);
        await Eventually.Until(async () => (await runs.GetQuestionsAsync(cancellationToken: ct)).Count == 0, Soon, "no question", ct);
        await Should.ThrowAsync<TimeoutException>(runs.WaitAsync(run, TimeSpan.FromSeconds(2), ct));

        foreach (var stop in await stops.ListAsync())
            await stops.ResumeAsync(stop.Id, by: "ana");

        var end = await runs.WaitAsync(run, Soon, ct);
        (end.Status, end.Outputs["write"].GetProperty("isPosted").GetBoolean()).ShouldBe(("completed", true));
        await host.StopAsync(ct);
    }

    [Fact]
    public void Shows_the_code_of_this_class()
    {
        var code = Bare(File.ReadAllText(Here()));
        var page = File.ReadAllText(Path.GetFullPath("../../../docs/operating/one-process.md", Here()));
        var blocks = page.Split("```csharp\n")[1..].Select(rest => rest.Split("```")[0]).ToList();

        blocks.Count.ShouldBe(1);
        foreach (var block in blocks)
            code.ShouldContain(Bare(block), Case.Sensitive);
    }

    private async Task<IHost> StartAsync(CancellationToken ct)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddCoordination(c => c.UseInMemory().UseSqlite(Path.Combine(folder.FullName, "letters.db")).AddRuns());
        builder.Services.AddAgent<Writer>("writer");
        var host = builder.Build();
        await host.Services.GetRequiredService<SchemaMigrator>().MigrateAsync(cancellationToken: ct);
        await host.StartAsync(ct);
        return host;
    }

    private static string Here([CallerFilePath] string here = "") => here;

    private static string Bare(string code) => string.Concat(code.Where(letter => !char.IsWhiteSpace(letter)));

    public ValueTask DisposeAsync()
    {
        Microsoft.Data.Sqlite.SqliteConnection.ClearAllPools();
        folder.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }
}
