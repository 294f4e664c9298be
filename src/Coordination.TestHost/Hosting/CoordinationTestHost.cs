using System.Diagnostics;
using System.Text.Json;
using Coordination.Persistence;
using Microsoft.Extensions.Hosting;

namespace Coordination.TestHost;

/// <summary>
/// The real engine in the test's process, with its own temporary database and its own clock. Time passes as usual, and skips on request while the engine is
/// idle. The application's injected <see cref="TimeProvider"/> shows the same time.
/// </summary>
public sealed partial class CoordinationTestHost : IAsyncDisposable
{
    private readonly IHost host;

    /// <summary>Null if the database belongs to the caller.</summary>
    private readonly DirectoryInfo? folder;
    private readonly TestHostOptions options;

    /// <summary>Lets one call at a time move the clock.</summary>
    private readonly SemaphoreSlim turn = new(1, 1);
    private bool hasFailed;
    private bool isDisposed;

    private CoordinationTestHost(IHost host, DirectoryInfo? folder, TestHostOptions options) =>
        (this.host, this.folder, this.options) = (host, folder, options);

    /// <summary>The container with the application's services and the clients, such as <see cref="ScheduleClient"/>.</summary>
    public IServiceProvider Services => host.Services;

    /// <summary>Submits, reads and controls runs. Its own waits skip no time.</summary>
    public RunClient Runs => Services.GetRequiredService<RunClient>();

    private SkippingClock Clock => Services.GetRequiredService<SkippingClock>();

    private IdleEngine Engine => Services.GetRequiredService<IdleEngine>();

    private AgentErrors Errors => Services.GetRequiredService<AgentErrors>();

    private IUnitOfWorkFactory Units => Services.GetRequiredService<IUnitOfWorkFactory>();

    /// <summary>Starts a host, and returns when its agents are registered.</summary>
    /// <param name="configure">Adds agents and fakes to <c>Services</c>, and may call <c>AddConsensus</c> and <c>AddRuns</c>. It chooses no store or transport.</param>
    /// <param name="options">The host's settings.</param>
    /// <param name="cancellationToken">Stops the start.</param>
    public static async Task<CoordinationTestHost> StartAsync(
        Action<CoordinationBuilder> configure,
        TestHostOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        await CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(configure);
        options ??= new TestHostOptions();
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.Timeout, TimeSpan.Zero, nameof(options));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.Timeout, TimeSpan.FromDays(1), nameof(options));
        var created = Directory.CreateTempSubdirectory("coordination-test-host-");
        var database = new TestDatabase(Path.Combine(created.FullName, "coordination.db"));
        return await StartAsync(configure, options, database, created, cancellationToken);
    }

    /// <summary>Starts a host on a database that outlives it, for a test of restarts and restores.</summary>
    internal static Task<CoordinationTestHost> StartOnAsync(
        TestDatabase database,
        Action<CoordinationBuilder> configure,
        TestHostOptions options,
        CancellationToken cancellationToken
    ) => StartAsync(configure, options, database, created: null, cancellationToken);

    private static async Task<CoordinationTestHost> StartAsync(
        Action<CoordinationBuilder> configure,
        TestHostOptions options,
        TestDatabase database,
        DirectoryInfo? created,
        CancellationToken cancellationToken
    )
    {
        CoordinationTestHost? test = null;
        try
        {
            var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(settings: null);
            TestHostServices.AddTo(builder.Services, database, configure, options);
            test = new CoordinationTestHost(builder.Build(), created, options);
            await test.host.StartAsync(cancellationToken);

            // The announcer's own first pass may not have begun yet.
            if (test.Services.GetService<Announcer>() is { } announcer)
            {
                await announcer.AnnounceAsync(mandatory: true, cancellationToken);
            }

            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(TimeSpan.FromMinutes(Math.Max(1, options.Timeout.TotalMinutes)));
            await test.Engine.WaitAsync(limit.Token);
            return test;
        }
        catch
        {
            if (test is null)
            {
                created?.Delete(recursive: true);
            }
            else
            {
                test.hasFailed = true;
                await test.DisposeAsync();
            }

            throw;
        }
    }

    /// <summary>Returns the events of this type that the accepted results of all steps have carried so far, in their order.</summary>
    public IReadOnlyList<T> Emitted<T>()
        where T : class => Services.GetRequiredService<EmittedEvents>().Of<T>();

    /// <summary>Stops the engine, replays the steps that were not replayed yet, and deletes the database.</summary>
    public async ValueTask DisposeAsync()
    {
        await CallerContext.Leave();
        if (Interlocked.Exchange(ref isDisposed, true))
        {
            return;
        }

        try
        {
            await host.StopAsync(CancellationToken.None);
            if (!hasFailed)
            {
                await ReplayAsync(CancellationToken.None);
            }
        }
        finally
        {
            await ((IAsyncDisposable)host).DisposeAsync();
            turn.Dispose();
            DeleteFolder();
        }
    }

    /// <summary>Disposes the host without the last replays.</summary>
    internal ValueTask AbandonAsync()
    {
        hasFailed = true;
        return DisposeAsync();
    }

    /// <summary>Returns the events of a type that is known only by its name, <c>Namespace:Type</c>.</summary>
    internal IReadOnlyList<JsonElement> Emitted(string typeName) => Services.GetRequiredService<EmittedEvents>().Of(typeName);

    /// <summary>Describes the last exception of each step in a run's tree.</summary>
    internal async Task<IEnumerable<string>> ErrorsOfAsync(RunInfo run, CancellationToken cancellationToken) =>
        Errors.Of(await TreeAsync(run, cancellationToken).ConfigureAwait(false));

    private void DeleteFolder()
    {
        try
        {
            folder?.Delete(recursive: true);
        }
        catch (IOException)
        {
            // On Windows, an abandoned agent or a virus scanner may still have the file open.
        }
    }

    private Task ReplayAsync(CancellationToken cancellationToken) =>
        Services.GetService<StepReplays>()?.CheckAsync(cancellationToken) ?? Task.CompletedTask;

    /// <summary>Waits until the engine is idle, and its steps are replayed.</summary>
    private async Task<IdleState> SettleAsync(CancellationToken cancellationToken)
    {
        await Engine.WaitAsync(cancellationToken);
        await ReplayAsync(cancellationToken);

        // A short wait may have ended during the replays.
        return await Engine.WaitAsync(cancellationToken);
    }

    /// <summary>Runs one call of the test within the time limit.</summary>
    private async Task<T> CallAsync<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        await CallerContext.Leave();
        ObjectDisposedException.ThrowIf(isDisposed, this);
        await turn.WaitAsync(cancellationToken);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Debugger.IsAttached ? Timeout.InfiniteTimeSpan : options.Timeout);
        try
        {
            return await call(limit.Token);
        }
        catch (OperationCanceledException timeout) when (limit.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            hasFailed = true;
            var waits = await WaitingStep.ReadAsync(Units, cancellationToken);
            throw new TimeoutException(
                Report(
                    $"The engine is still working after {options.Timeout} of real time (TestHostOptions.Timeout)."
                        + (
                            options.SuspendAtEveryCall
                                ? " With a suspension at every call, the time grows with the square of a step's calls."
                                : ""
                        ),
                    Engine.Busy.Select(work => $"Busy: {work}").Concat(waits.Select(step => $"{step}"))
                ),
                timeout
            );
        }
        catch
        {
            hasFailed = true;
            throw;
        }
        finally
        {
            turn.Release();
        }
    }

    private static string Report(string headline, IEnumerable<string> lines) => string.Join("\n  ", lines.Take(20).Prepend(headline));
}
