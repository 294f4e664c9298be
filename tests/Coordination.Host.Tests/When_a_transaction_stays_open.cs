using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text.RegularExpressions;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Testing.LargeTables;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Coordination.Host.Tests;

/// <summary>A report has held its snapshot while the outbox delivered 20,000 rows, half of them cancelled timers.</summary>
[Trait("needs", "servers"), Trait("depends", "server-version")]
public sealed partial class When_a_transaction_stays_open : IAsyncLifetime
{
    private const string Insert =
        "INSERT INTO coordination.outbox (message_id, due_at, created_at, ordered, message_type, destination, endpoint, content_type, body, mandatory, attempts) "
        + "SELECT gen_random_uuid(), due_at, now(), FALSE, 'test', 'exchange:test', 'test', 'text/plain', repeat('x', 500)::bytea, FALSE, 0 FROM ";

    private static readonly TimeSpan Lease = TimeSpan.FromMinutes(5);

    private readonly PlanLog plans = new();
    private NpgsqlDataSource source = null!;
    private NpgsqlConnection report = null!;
    private ServiceProvider services = null!;
    private ILoggerFactory loggers = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;
    private IOutboxStore Outbox => services.GetRequiredService<IOutboxStore>();

    public async ValueTask InitializeAsync()
    {
        var database = await (await TestServers.Postgres(Token)).NewInstallationAsync(Token);
        (await Typed.RunAsync("migrate", "--database", database)).ExitCode.ShouldBe(0);
        source = NpgsqlDataSource.Create(database);
        report = await source.OpenConnectionAsync(Token);
        await ExecuteAsync(
            report,
            "SET application_name = 'report'; BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM coordination.outbox"
        );
        await using var writer = await source.OpenConnectionAsync(Token);
        await ExecuteAsync(
            writer,
            $"{Insert} (SELECT now() + (n % 2 * 2 - 1) * interval '1 hour' AS due_at FROM generate_series(1, 20000) n) AS rows"
        );
        await ExecuteAsync(writer, "DELETE FROM coordination.outbox");
        await ExecuteAsync(writer, "DO $$ BEGIN FOR n IN 1..1000 LOOP PERFORM pg_current_xact_id(); COMMIT; END LOOP; END $$");
        await ExecuteAsync(writer, "SELECT pg_stat_force_next_flush()");
        loggers = LoggerFactory.Create(logging => logging.SetMinimumLevel(LogLevel.Debug).AddProvider(plans));
        services = new ServiceCollection()
            .AddCoordinationClient(
                PlanLog.Explaining(database),
                store => store.ConfigureDataSource = data => data.UseLoggerFactory(loggers)
            )
            .BuildServiceProvider();
        await Eventually.Until(
            async () => (await Outbox.FiguresAsync(Token)).Blocker is { SlowsOutbox: true },
            Lease,
            "the dead rows",
            Token
        );
        for (var i = 0; i < 3; i++)
            await Outbox.NextDueAsync(Token);
    }

    public async ValueTask DisposeAsync()
    {
        await services.DisposeAsync();
        await report.DisposeAsync();
        await source.DisposeAsync();
        loggers.Dispose();
        plans.Dispose();
    }

    [Fact]
    public async Task Polls_read_no_dead_rows_and_miss_no_live_one()
    {
        var withoutPosition = await BuffersOfPollsAsync(new OutboxStore(services.GetRequiredService<IUnitOfWorkFactory>()));
        (await BuffersOfPollsAsync(Outbox)).ShouldBeInRange(1, withoutPosition / 10);

        // A caller's transaction commits long after its row was due.
        await using var caller = await source.OpenConnectionAsync(Token);
        await ExecuteAsync(caller, $"BEGIN; {Insert} clock_timestamp() AS due_at");
        for (var i = 0; i < 5; i++)
            (await Outbox.NextDueAsync(Token))!.Value.ShouldBeGreaterThan(TimeSpan.Zero);
        await ExecuteAsync(caller, "COMMIT");
        (await Outbox.NextDueAsync(Token))!.Value.ShouldBeLessThan(TimeSpan.Zero);
        (await Outbox.ClaimDueAsync(100, Lease, Token)).ShouldHaveSingleItem();

        // An operator's statement makes a row due in the past.
        await ExecuteAsync(caller, "UPDATE coordination.outbox SET due_at = now() - interval '1 day'");
        await Outbox.FiguresAsync(Token);
        (await Outbox.ClaimDueAsync(100, Lease, Token)).ShouldHaveSingleItem();
    }

    [Fact]
    public async Task The_overview_and_the_gauge_name_it_until_it_ends()
    {
        var figures = await Outbox.FiguresAsync(Token);
        var blocker = figures.Blocker! with { Now = figures.Blocker.Now.AddMinutes(1) };
        List<object?> names = [];
        using var metrics = new PersistenceMetrics();
        metrics.Observe(figures with { Blocker = blocker });
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "coordination.vacuum.blocked")
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, _, tags, _) => names.AddRange(tags.ToArray().Select(tag => tag.Value)));
        listener.Start();
        listener.RecordObservableInstruments();

        // An older transaction of another database on the server blocks vacuum too.
        blocker.Age.ShouldBeGreaterThanOrEqualTo(1_000);
        names.ShouldContain(blocker.Name);
        VacuumAttention.Of(blocker).ShouldHaveSingleItem().Detail!.ShouldContain(blocker.Name);
        await Eventually.Until(
            async () =>
                (await Outbox.FiguresAsync(Token)).Blocker!.Name.StartsWith($"process {report.ProcessID} ", StringComparison.Ordinal),
            Lease,
            "the report to be the oldest transaction",
            Token
        );

        await ExecuteAsync(report, "COMMIT");
        ((await Outbox.FiguresAsync(Token)).Blocker?.Name ?? "").ShouldNotContain("(report)");
    }

    private async Task<int> BuffersOfPollsAsync(IOutboxStore outbox)
    {
        plans.Take();
        await outbox.NextDueAsync(Token);
        await outbox.ClaimDueAsync(100, Lease, Token);
        await outbox.ClaimDueForAsync(["test"], 100, Lease, Token);
        var counts = plans.Take().Select(statement => Buffers().Match(statement.Plan)).Where(match => match.Success);
        return counts.Sum(match => int.Parse(match.Groups["hit"].Value, CultureInfo.InvariantCulture));
    }

    private static async Task ExecuteAsync(NpgsqlConnection connection, string text)
    {
        await using var command = new NpgsqlCommand(text, connection);
        await command.ExecuteNonQueryAsync(Token);
    }

    [GeneratedRegex(@"Buffers: shared hit=(?<hit>\d+)", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Buffers();
}
