using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.EndToEnd.Tests.Bodies;

/// <summary>Inputs, outputs and a conversation of megabytes: the agents know nothing of how they travel.</summary>
[Trait("tier", "ci")]
[Trait("tier", "wide")]
public sealed class Work_that_no_message_can_carry : IAsyncDisposable
{
    private const int Most = 8 * 1024 * 1024;
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(60);

    // Eight bytes each, up to a little less than what is allowed.
    private static readonly string Book = string.Concat(Enumerable.Range(0, Most / 8 - 20).Select(word => $"{word:D7} "));
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("bodies-");

    public sealed record Paper(string Text);

    public sealed record Draft(string Text, int Remarks);

    public sealed record Reading(Draft Draft, int Remarks);

    private sealed class Writer(Critic critic) : IAgent<Paper, Draft>
    {
        public async Task<Draft> ExecuteAsync(Paper paper, AgentContext context, CancellationToken cancellationToken)
        {
            var said = await context.Ask(critic, [new ChatMessage(ChatRole.User, paper.Text)]);
            return context.Attempt == 1
                ? throw new TransientFailure("The next attempt finds the conversation.")
                : new Draft(paper.Text, said.Text.Length);
        }
    }

    private sealed class Reader : IAgent<Reading, Draft>
    {
        public Task<Draft> ExecuteAsync(Reading reading, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(reading.Draft with { Remarks = reading.Remarks });
    }

    /// <summary>A model that answers with three megabytes.</summary>
    private sealed class Critic : IChatClient
    {
        private int asked;

        public int Asked => asked;

        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            Interlocked.Increment(ref asked);
            return Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, messages.Single().Text[..3_000_000])));
        }

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }

    [Fact, Trait("req", "BKP-13")]
    public Task Is_done_in_one_process_with_a_file() =>
        WorksAsync(builder => builder.UseInMemory().UseSqlite(Path.Combine(folder.FullName, "test.db")));

    [Fact, Trait("req", "BKP-13"), Trait("needs", "servers")]
    public async Task Is_done_on_servers()
    {
        var ct = TestContext.Current.CancellationToken;
        var broker = await (await TestServers.Rabbit(ct)).NewVirtualHostAsync(ct);
        var database = await (await TestServers.Postgres(ct)).NewInstallationAsync(ct);
        await WorksAsync(builder => builder.UseRabbitMq(broker.ToString()).UsePostgres(database));
    }

    private static async Task WorksAsync(Action<CoordinationBuilder> choose)
    {
        var ct = TestContext.Current.CancellationToken;
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddCoordination(backbone =>
        {
            choose(backbone);
            backbone.AddRuns();
        });
        builder.Services.AddSingleton<Critic>();
        builder.Services.AddAgent<Writer>("writer");
        builder.Services.AddAgent<Reader>("reader");
        using var host = builder.Build();
        await host.Services.GetRequiredService<SchemaMigrator>().MigrateAsync(cancellationToken: ct);
        await host.StartAsync(ct);
        var runs = host.Services.GetRequiredService<RunClient>();
        RunPlan plan = Plan.Named("book")
            .Step("write", "writer", new Paper(Book), retry: new RetryPolicy { MaxAttempts = 2, BaseDelayMs = 0 })
            .Step(
                "read",
                "reader",
                inputFrom: new Dictionary<string, string>(StringComparer.Ordinal) { ["draft"] = "write", ["remarks"] = "write#/remarks" }
            );

        var runId = await runs.SubmitAsync(plan, cancellationToken: ct);
        var end = await runs.WaitAsync(runId, Soon, ct);

        end.Status.ShouldBe("completed", end.Detail);
        var output = end.Outputs["read"];
        (output.GetProperty("text").GetString() == Book, output.GetProperty("remarks").GetInt32()).ShouldBe((true, 3_000_000));
        host.Services.GetRequiredService<Critic>().Asked.ShouldBe(1);
        // The same text was given and passed on by everybody, and is there once; the model's answer is the journal's.
        (await StoredAsync(host, runId, ct)).ShouldBe([(3, false), (8, true)]);

        // Submitted again it is the same plan; with a word more it is too large, and nothing is stored.
        await runs.SubmitAsync(plan, new SubmitOptions { RunId = runId }, ct);
        var other = Guid.CreateVersion7();
        var refused = await Should.ThrowAsync<ArgumentException>(
            runs.SubmitAsync(
                Plan.Named("book").Step("write", "writer", new Paper(Book + new string('x', 200))),
                new SubmitOptions { RunId = other },
                ct
            )
        );
        refused.Message.ShouldContain("step 'write' has 8388659 of them");
        (await StoredAsync(host, other, ct)).ShouldBeEmpty();
        await host.StopAsync(ct);
    }

    /// <summary>The stored values of a run: megabytes, and whether steps were given them.</summary>
    private static async Task<IReadOnlyList<(int Megabytes, bool IsPayload)>> StoredAsync(IHost host, Guid runId, CancellationToken ct)
    {
        var units = host.Services.GetRequiredService<IUnitOfWorkFactory>();
        return await units.QueryAsync(
            new Statement(
                $"SELECT sum(length(bytes)), max(CASE WHEN is_payload THEN 1 ELSE 0 END) FROM {units.Dialect.Table("stored_body")} WHERE run_id = @run GROUP BY hash ORDER BY 1",
                ("run", runId, ColumnKind.Uuid)
            ),
            row => ((int)Math.Round(row.GetInt64(0) / (1024.0 * 1024)), row.GetInt32(1) == 1),
            ct
        );
    }

    public ValueTask DisposeAsync()
    {
        Microsoft.Data.Sqlite.SqliteConnection.ClearAllPools();
        folder.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }
}
