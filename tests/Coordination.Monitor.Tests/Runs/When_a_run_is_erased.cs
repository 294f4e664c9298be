using System.Data.Common;
using Coordination.Persistence;
using Coordination.Sagas.Erasure;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Monitor.Tests.Runs;

/// <summary>The tests drive the projector, the usage feed and the notifier themselves, to place an erasure between a read and a write.</summary>
public abstract class When_a_run_is_erased(bool postgres)
{
    private const string Name = "zelda";
    private const string Roles = "viewer,operator,payload-reader";
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Its_routes_say_so_and_show_what_was_done_without_the_content()
    {
        await using var provider = ScriptedProvider.Start(SupportAgent.Script);
        await using var host = await StartAsync(all => SupportAgent.AddTo(all, provider.Client(WireFormat.OpenAIChat)));
        var run = await host.RunAsync(
            Plan.Named("ticket")
                .Step("first", "support", new Ticket(Name, Levels: 1))
                .Step("again", "discreet", inputFrom: new Dictionary<string, string> { ["text"] = "first#/text" })
                .Step("last", "coder", new Job { Do = "fail", Says = Name }, after: ["again"]),
            new SubmitOptions { Requester = Name, BusinessScope = Name }
        );
        var arrows = (await host.GetAsync($"runs/{run}/messages")).GetProperty("arrows").GetArrayLength();

        await new Eraser(host.Units).EraseAsync(run, Stop);

        var routes =
            "/events /timeline /messages /graph /state /journal /waits /effects /locks /payloads /transcript /descendants /export /audit";
        foreach (var route in routes.Split(' ').Concat(["", "/steps/first/calls", "/steps/first/contents"]))
        {
            (await host.GetAsync($"runs/{run}{route}", Roles)).GetRawText().ShouldNotContain(Name, customMessage: route);
            (await host.GetAsync($"runs/{run}{route}?at=3", Roles)).GetRawText().ShouldNotContain(Name, customMessage: route);
        }
        (await host.GetAsync($"runs/{run}?at=1")).GetProperty("erasedAt").GetString().ShouldNotBeNull();
        (await host.GetAsync($"runs/{run}", Roles)).GetProperty("actions").GetRawText().ShouldNotContain("run.again");
        (await host.GetAsync($"runs/{run}/messages")).GetProperty("arrows").GetArrayLength().ShouldBe(arrows);
        var transcript = (await host.GetAsync($"runs/{run}/transcript", Roles)).GetRawText();
        transcript.ShouldContain("were erased on");
        transcript.ShouldContain("log@1");
        transcript.ShouldNotContain("cannot be read");
        foreach (var path in new[] { $"runs/{run}/recording", $"runs/compare?a={run}&b={run}" })
        {
            var (status, text) = await host.TextAsync(path, Roles);
            status.ShouldBe(409, text);
            text.ShouldContain("was erased on");
        }
        (await host.GetAsync($"runs?q={Name}")).GetProperty("rows").GetArrayLength().ShouldBe(0);
        await host.UntilAsync("runs?q=name:ticket requester:erased", page => page.GetProperty("rows").GetArrayLength() == 1);
    }

    [Fact]
    public async Task The_monitor_s_copies_go_and_a_writer_that_read_earlier_does_not_restore_them()
    {
        await using var host = await StartAsync(all => all.AddSingleton<NotificationSender>());
        foreach (var writer in host.Get<IEnumerable<IHostedService>>().Where(service => service is Projector or UsageCounter))
            await writer.StopAsync(Stop);
        var (units, now, operation) = (host.Units, TimeProvider.System.GetUtcNow(), Guid.NewGuid());
        var (run, other) = (await FailAsync(host, Name), await FailAsync(host, "ganon"));
        await using var link = new InterruptedLink(units);
        var (list, feed) = (new RunList(link), new UsageFeed(units));
        await list.OpenAsync(Stop);
        await list.MarkAsync(new Dictionary<Guid, string?> { [run] = null, [other] = null }, Stop);
        await Eventually.Until(async () => !await feed.FollowAsync(Stop) && await UsesAsync() == 2, MaxWait, "both uses", Stop);
        var (staleFeed, _) = await FeedState.ReadAsync(link, Stop);
        using var watch = ActivatorUtilities.CreateInstance<AlertWatch>(host.Get<IServiceProvider>());
        await NotifyAsync(run, Name);
        // An earlier release's alert.
        var legacy = Guid.NewGuid();
        await units.ExecuteAsync(NotificationStore.Begin(legacy, "old", "lock", Name, $"/locks/{Name}", isAttributed: false), Stop);
        await units.ExecuteAsync(NotificationStore.Write(legacy, legacy, "chat", 0, Name, isAttributed: false), Stop);
        await units.ExecuteAsync($"UPDATE coordination.monitor_notice SET status = 'delivered'", Stop);
        await NotifyAsync(other, "ganon");
        var cancel = new OperationRequest
        {
            Kind = AuditKind.RunCancel,
            Select = new() { Query = $"scope:{Name}" },
        };
        await host.Get<OperationService>().BeginAsync(operation, cancel, [new() { Run = run }], Viewer.AtCommandLine("ada"), "test", Stop);
        (await TablesWithAsync(units, Name)).ShouldBe(["run", "usage", "matter", "notice", "operation"]);

        link.BeforeWrite = async () =>
        {
            await new Eraser(host.Units).EraseAsync(run, Stop);
            (await TablesWithAsync(units, Name)).ShouldBeEmpty();
        };
        await list.MarkAsync(new Dictionary<Guid, string?> { [run] = null }, Stop);
        await NotifyAsync(run, $"{Name} again");
        var key = new UsageKey("agent", "coder", "coder", "", new UsageSubject("default", "claim", Name, ""));
        var sums = new Dictionary<(DateTimeOffset, UsageKey), UsageSum> { [(UsageDays.Of(now), key)] = new(1, now) };
        await new UsageStore(units).TryCommitAsync(staleFeed!, sums, new Dictionary<Guid, SourceCursor>(), now, Stop);

        (await TablesWithAsync(units, Name)).ShouldBeEmpty();
        (await TablesWithAsync(units, "ganon")).ShouldBe(["run", "usage", "matter", "notice"]);
        (await UsesAsync()).ShouldBe(2);
        (await host.GetAsync($"operations/{operation}")).GetProperty("select").GetProperty("query").GetString().ShouldBe("erased");

        async Task<long> UsesAsync() =>
            (
                await units.QueryAsync($"SELECT uses FROM coordination.monitor_usage WHERE kind = 'agent'", row => row.Long("uses"), Stop)
            ).Sum();

        async Task NotifyAsync(Guid holder, string text)
        {
            LockRequest request = new(holder, null, false, null, LockRequest.Held, false, now, null, null);
            var item = LockAttention.Of(new LockView("default", text, [request], 1, now));
            await watch.StoreAsync(new AlertPlan([item], [], [], []), now, Stop);
            var matter = (await host.Get<NotificationStore>().OpenAsync(Stop)).Alerts.Single(one => one.Topic == AlertRules.TopicOf(item));
            await watch.StoreAsync(new AlertPlan([], [], [], [new PlannedNotification(matter, item, "chat", 0)]), now, Stop);
        }
    }

    private Task<MonitorHost> StartAsync(Action<IServiceCollection> services) =>
        postgres
            ? MonitorHost.OnServersAsync(Stop, set => set.Services = services)
            : MonitorHost.EmbeddedAsync(set => set.Services = services);

    private static async Task<Guid> FailAsync(MonitorHost host, string person)
    {
        var plan = Plans.One("claim", new Job { Do = "fail", Says = person });
        var run = await host.Runs.SubmitAsync(plan, new SubmitOptions { Requester = person, BusinessScope = person }, Stop);
        await host.Runs.WaitAsync(run, MaxWait, Stop);
        return run;
    }

    private static async Task<List<string>> TablesWithAsync(IUnitOfWorkFactory units, string text)
    {
        var found = new List<string>();
        foreach (var table in new[] { "run", "usage", "matter", "notice", "operation" })
        {
            var rows = await units.QueryAsync(
                new Statement($"SELECT {(units.Dialect.IsSqlite ? "*" : "t::text")} FROM {units.Dialect.Table($"monitor_{table}")} t"),
                row => string.Join(' ', Enumerable.Range(0, row.FieldCount).Select(row.GetValue)),
                Stop
            );
            if (rows.Any(row => row.Contains(text, StringComparison.Ordinal)))
                found.Add(table);
        }
        return found;
    }

    private sealed class InterruptedLink(IUnitOfWorkFactory units) : IProjectionLink
    {
        private readonly EmbeddedLink inner = new(units);

        public Func<Task> BeforeWrite { get; set; } = () => Task.CompletedTask;

        public SqlDialect Dialect => inner.Dialect;

        public Task<IReadOnlyList<T>> QueryAsync<T>(
            Statement statement,
            Func<DbDataReader, T> read,
            CancellationToken cancellationToken = default
        ) => inner.QueryAsync(statement, read, cancellationToken);

        public async Task WriteAsync(IReadOnlyList<Statement> statements, CancellationToken cancellationToken)
        {
            await BeforeWrite();
            await inner.WriteAsync(statements, cancellationToken);
        }

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}

public sealed class When_a_run_is_erased_in_a_file() : When_a_run_is_erased(postgres: false);

[Trait("needs", "servers")]
public sealed class When_a_run_is_erased_on_servers() : When_a_run_is_erased(postgres: true);
