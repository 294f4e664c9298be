using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Text;
using Coordination.Client;
using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>The test host on a SQLite file that survives its restarts.</summary>
internal sealed class EmbeddedInstallation : Installation
{
    private static readonly TestHostOptions Options = new() { ReplayEveryStep = false, Timeout = TimeSpan.FromSeconds(30) };
    private static readonly Lazy<Task<byte[]>> Template = new(CreateTemplateAsync);

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-laws-");
    private readonly TimeSpan keepConversations;
    private readonly TestDatabase database;
    private CoordinationTestHost host = null!;

    private EmbeddedInstallation(TimeSpan keepConversations) =>
        (this.keepConversations, database) = (keepConversations, new TestDatabase(PathOf("live.db")));

    public override RunClient Runs => host.Runs;

    public override IServiceProvider Operator => host.Services;

    /// <summary>A little more than the default of <c>LookAfter</c>.</summary>
    public override TimeSpan RepairTime => TimeSpan.FromMinutes(5);

    public static async Task<Installation> StartAsync(History history)
    {
        var installation = new EmbeddedInstallation(history.KeepConversations)
        {
            KeepsAnswers = history.KeepsAnswers,
            Defaults = history.Defaults,
        };
        await File.WriteAllBytesAsync(installation.database.File, await Template.Value, Token);
        await installation.StartAsync();
        return installation;
    }

    public override Task SettleAsync(Func<Task<bool>> isSettled, CancellationToken token) => host.AdvanceAsync(TimeSpan.Zero, token);

    public override async Task PassAsync(TimeSpan time)
    {
        // The first sweep repairs what is lost, and the second applies retention.
        var first = time < RepairTime ? time : RepairTime;
        foreach (var part in new[] { first, time - first }.Where(part => part > TimeSpan.Zero))
        {
            await host.AdvanceAsync(part, Token);
            await host.SweepAsync(Token);
        }
    }

    /// <summary>Skips time in the middle of the product's work.</summary>
    public void Skip(TimeSpan time) => database.Clock.SkipTo(Now + time);

    public override Task RefreshLimitsAsync() => host.AdvanceAsync(AdmissionGate.Fresh, Token);

    public override async Task<DbConnection> ConnectAsync()
    {
        var connection = await OpenAsync(database.File);
        database.Clock.AddTo(connection);
        return connection;
    }

    /// <summary>The cancellations of an interrupting message are lost with it.</summary>
    public override async Task LoseSubmissionAsync(Func<RunClient, Task> call)
    {
        await using var client = OpenClient(grace: TimeSpan.FromHours(1));
        await call(client.GetRequiredService<RunClient>());
        await ExecuteAsync("DELETE FROM outbox WHERE message_type LIKE 'run.submit.%' OR message_type LIKE 'run.cancel.%'");
    }

    /// <summary>A copy of the file has what a killed process leaves: all that it has committed, and nothing of its shutdown.</summary>
    public override async Task CrashAsync()
    {
        Outside.CutOff();
        await using (var live = await OpenAsync(database.File))
        await using (var copy = await OpenAsync(PathOf("crash.db")))
            live.BackupDatabase(copy);
        await ReplaceAsync(PathOf("crash.db"));
        Outside.Reset();
        await StartAsync();
    }

    public override Task BackUpAsync()
    {
        File.Delete(PathOf("backup.db"));
        return ExecuteAsync($"VACUUM INTO '{PathOf("backup.db")}'");
    }

    public override async Task RestoreAsync(Func<IServiceProvider, Task> beforeStart)
    {
        await ReplaceAsync(PathOf("backup.db"));
        await using (var client = OpenClient(grace: TimeSpan.Zero))
            await beforeStart(client);
        await StartAsync();

        // The host's own first pass runs in the background.
        await host.SweepAsync(Token);
    }

    public override async Task<IReadOnlyList<string>> FindAsync(IReadOnlyList<string> markers)
    {
        using var bytes = new MemoryStream();
        foreach (var path in folder.GetFiles("live.db*").Where(file => file.Extension != ".db-shm"))
        {
            await using var file = path.Open(FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            await file.CopyToAsync(bytes, Token);
        }

        return [.. markers.Where(marker => bytes.GetBuffer().AsSpan().IndexOf(Encoding.UTF8.GetBytes(marker)) >= 0)];
    }

    public override async ValueTask DisposeAsync()
    {
        await StopAsync();
        // The poll of a chat's abandoned stream may open the database once more.
        await Eventually.Until(TryDelete, TimeSpan.FromSeconds(30), "the deletion of the database", Token);

        bool TryDelete()
        {
            try
            {
                folder.Delete(recursive: true);
                return true;
            }
            catch (IOException)
            {
                return false;
            }
        }
    }

    /// <summary>For its memory statistics, SQLite takes one lock of the process in every allocation. Parallel hosts lose a sixth of their time to it.</summary>
    [ModuleInitializer]
    internal static void TurnOffMemoryStatistics()
    {
        const int MemoryStatus = 9;
        SQLitePCL.Batteries_V2.Init();
        _ = SQLitePCL.raw.sqlite3_config(MemoryStatus, 0);
    }

    private static async Task<byte[]> CreateTemplateAsync()
    {
        await using var first = new EmbeddedInstallation(KeepEnded);
        await first.StartAsync();
        await first.BackUpAsync();
        return await File.ReadAllBytesAsync(first.PathOf("backup.db"), Token);
    }

    private static async Task<SqliteConnection> OpenAsync(string file)
    {
        var connection = new SqliteConnection($"Data Source={file};Pooling=False");
        await connection.OpenAsync(Token);
        return connection;
    }

    private string PathOf(string name) => Path.Combine(folder.FullName, name);

    private async Task StartAsync()
    {
        host = await CoordinationTestHost.StartOnAsync(
            database,
            coordination =>
            {
                coordination.AddRuns(options => SetRetention(options, keepConversations));
                coordination.AddConsensus(PayoutAgents.AddPolicy);
                Agents.AddTo(coordination.Services, this);
                PayoutAgents.AddTo(coordination.Services, this);
                SagaAgents.AddTo(coordination.Services, this);
                JobAgents.AddTo(coordination.Services, this);
                Archive.AddTo(coordination.Services, this);
                Spender.AddTo(coordination.Services, Model);
                AddOperator(coordination.Services);
            },
            Options with
            {
                Defaults = Defaults,
            },
            Token
        );
        Api = new(() => HttpApi.StartAsync(host.Services));
    }

    private async Task StopAsync()
    {
        if (Api is { IsValueCreated: true })
            await (await Api.Value).DisposeAsync();
        Api = null;
        await host.DisposeAsync();
    }

    private async Task ReplaceAsync(string copy)
    {
        await StopAsync();
        Array.ForEach(folder.GetFiles("live.db*"), file => file.Delete());
        File.Copy(copy, database.File);
    }

    /// <summary>Opens the file without an engine, as the command line does. A host takes its messages after the grace period.</summary>
    private ServiceProvider OpenClient(TimeSpan grace)
    {
        var services = new ServiceCollection().AddLogging().AddSingleton<TimeProvider>(database.Clock);
        services.AddSqliteStore(store =>
        {
            database.Configure(store);
            store.Grace = grace;
        });
        var sender = new Sender
        {
            Type = "operator",
            Instance = "test",
            Build = "1",
        };
        AddOperator(services.AddSingleton(new EnvelopeFactory(sender, database.Clock)));
        return services.BuildServiceProvider();
    }

    private async Task ExecuteAsync(string sql)
    {
        await using var connection = await OpenAsync(database.File);
        await using var command = connection.CreateCommand();
        command.CommandText = $"PRAGMA synchronous = OFF; {sql}";
        await command.ExecuteNonQueryAsync(Token);
    }
}
