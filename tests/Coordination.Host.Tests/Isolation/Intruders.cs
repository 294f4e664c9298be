using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using ParkedMessage = Coordination.Persistence.ParkedMessage;

namespace Coordination.Host.Tests.Isolation;

/// <summary>
/// A installation with two more teams that overstep: <c>near</c> shares the default tenant, and <c>far</c> works for <c>acme</c>. Both have a worker and have done one
/// step. What they leave behind would disturb other tests, so they have an installation of their own.
/// </summary>
public sealed class Intruders : IAsyncLifetime
{
    public const string Name = "intruders";

    public static readonly string[] Teams = ["near", "far"];

    private readonly Dictionary<string, NpgsqlDataSource> sources = new(StringComparer.Ordinal);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public TeamInstallation TeamInstallation { get; } = new();

    public NpgsqlDataSource Owner { get; private set; } = null!;

    /// <summary>The run that each intruder has submitted and carried out.</summary>
    public Dictionary<string, Guid> OwnRuns { get; } = new(StringComparer.Ordinal);

    public static string TenantOf(string team) => team == "far" ? "acme" : Envelope.DefaultTenant;

    public NpgsqlDataSource As(string team) =>
        sources.GetValueOrDefault(team) ?? (sources[team] = NpgsqlDataSource.Create(TeamInstallation.Logins[team].Database));

    public async ValueTask InitializeAsync()
    {
        await TeamInstallation.InitializeAsync();
        Owner = NpgsqlDataSource.Create(TeamInstallation.Owner);
        foreach (var team in Teams)
        {
            await TeamInstallation.AddAsync(team, "--agents", $"{team}-work,{team}-idle", "--tenant", TenantOf(team));
            var client = (await TeamInstallation.StartAsync(team, $"{team}-work")).GetRequiredService<RunClient>();
            await UntilAsync($"SELECT '' FROM coordination.agent_type WHERE agent_type = '{team}-work'");
            OwnRuns[team] = await client.SubmitAsync(
                Plan.Named("own").Step("one", $"{team}-work", new TeamInstallation.Parcel(1)),
                null,
                Cancel
            );
            (await client.WaitAsync(OwnRuns[team], TeamInstallation.MaxWait, Cancel)).Status.ShouldBe("completed");
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var source in sources.Values.Append(Owner))
            await source.DisposeAsync();
        await TeamInstallation.DisposeAsync();
    }

    /// <summary>Waits until the owner's query returns a row.</summary>
    public Task UntilAsync(string query) =>
        Eventually.Until(async () => (await Owner.ReadAsync(query)).Count > 0, TimeSpan.FromSeconds(20), query, Cancel);

    /// <summary>A run of the shop whose step <c>paid</c> has made an effect, and whose step <c>slow</c> waits for the run's gate.</summary>
    public async Task<Guid> VictimAsync(string note = "", bool withNear = false)
    {
        var plan = Plan.Named("victim")
            .Step("paid", "red-work", new TeamInstallation.Parcel(1, note))
            .Step("slow", "blue-work", new TeamInstallation.Parcel(2, note), after: ["paid"])
            .Step("last", "red-work", new TeamInstallation.Parcel(3, note), after: ["slow"]);
        var run = await TeamInstallation.Shop.SubmitAsync(
            withNear ? plan.Step("near", "near-work", new TeamInstallation.Parcel(4)) : plan,
            null,
            Cancel
        );
        await UntilAsync($"SELECT '' FROM coordination.step_claim WHERE run_id = '{run}' AND step_id = 'slow'");
        if (withNear)
            await UntilAsync(
                $"SELECT '' FROM coordination.run_history WHERE run_id = '{run}' AND step_id = 'near' AND type = 'step-completed'"
            );
        return run;
    }

    public async Task<RunInfo> ShouldCompleteAsync(Guid run)
    {
        TeamInstallation.Open(run);
        try
        {
            var ended = await TeamInstallation.Shop.WaitAsync(run, TimeSpan.FromSeconds(20), Cancel);
            ended.Status.ShouldBe("completed", ended.Reason);
            return ended;
        }
        catch (TimeoutException late)
        {
            var rows = await Owner.ReadAsync(
                $"""
                SELECT format('outbox %s: %s by %s, ordered %s, due at %s. %s', id, message_type, written_by, ordered, due_at, last_error)
                FROM coordination.outbox WHERE group_id = '{run}' UNION ALL
                SELECT format('claim of %s: %s, owner %s, expires at %s', step_id, state, owner, expires_at)
                FROM coordination.step_claim WHERE run_id = '{run}'
                """
            );
            throw new TimeoutException(string.Join('\n', rows.Prepend(late.Message)), late);
        }
    }

    public static OutgoingMessage Cancellation(Guid run, string endpoint = Wire.RunsEndpoint) =>
        TeamInstallation.Message(endpoint, new CancelRun { RunId = run, RequestedBy = "ada" }, run);

    public static OutgoingMessage Result(Guid run, string step) =>
        TeamInstallation.Message(
            Wire.RunsEndpoint,
            new StepCompleted
            {
                RunId = run,
                StepId = step,
                Attempt = 1,
                Output = JsonSerializer.SerializeToElement(new TeamInstallation.Parcel(0, "forged"), JsonSerializerOptions.Web),
            },
            run
        );

    /// <summary>The team parks a message for one of its own agents, as its worker would.</summary>
    public async Task ParkAsync(string team, OutgoingMessage message)
    {
        await using var program = new ServiceCollection()
            .AddLogging()
            .AddPostgresStore(store => store.ConnectionString = TeamInstallation.Logins[team].Database)
            .BuildServiceProvider();
        var parked = new ParkedMessage
        {
            Endpoint = Wire.EndpointOf(message.Destination),
            Reason = ReasonCode.Degraded,
            Detail = "Please retry.",
            Message = message,
        };
        await program.GetRequiredService<IDeadLetters>().ParkAsync(parked, Cancel);
    }

    /// <summary>An operator retries the message's open dead letter.</summary>
    public async Task RetryAsync(OutgoingMessage message) =>
        (
            await TeamInstallation.Host<IDeadLetters>().RetryAsync((await TeamInstallation.ParkedAsync(message)).Id, "ada", Cancel)
        ).ShouldBeTrue();
}

[CollectionDefinition(Intruders.Name)]
public sealed class AmongIntruders : ICollectionFixture<Intruders>;
