using System.Data.Common;
using Coordination.Operations;
using Coordination.Sagas.Runs;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Laws;

/// <summary>The product with its database, and what can happen to them. It serves one history at a time.</summary>
internal abstract class Installation : IAsyncDisposable
{
    /// <summary>The period in which a repeated request must be the same request.</summary>
    public static readonly TimeSpan KeepEnded = TimeSpan.FromDays(30);

    public Outside Outside { get; set; } = new();

    public Ledger Ledger { get; set; } = new();
    public Suppliers Suppliers { get; set; } = new();
    public Till Till { get; } = new();
    public Archive Archive { get; } = new();
    public MeteredModel Model { get; } = new();
    public Build Build { get; set; } = new();

    /// <inheritdoc cref="History.KeepsAnswers"/>
    public Channel KeepsAnswers { get; protected init; } = Channel.Hosted;

    /// <inheritdoc cref="History.Defaults"/>
    public string Defaults { get; protected init; } = TestDefaults.Newest;

    /// <summary>The application's client.</summary>
    public abstract RunClient Runs { get; }

    /// <summary>The services of the running host, which has an operator's rights.</summary>
    public abstract IServiceProvider Operator { get; }

    public DateTimeOffset Now => Operator.GetRequiredService<TimeProvider>().GetUtcNow();

    /// <summary>How long a turn whose submission was lost may wait although the installation has settled.</summary>
    public abstract TimeSpan RepairTime { get; }

    /// <summary>The HTTP API of the running host; null if the installation has none.</summary>
    public Lazy<Task<HttpApi>>? Api { get; protected set; }

    protected static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Waits until the product has nothing to do. Where that cannot be seen, it waits for the condition, and gives up silently.</summary>
    public abstract Task SettleAsync(Func<Task<bool>> isSettled, CancellationToken token);

    /// <summary>Skips time, if it can.</summary>
    public abstract Task PassAsync(TimeSpan time);

    /// <summary>Waits until clients and hosts have read the admission limits again.</summary>
    public abstract Task RefreshLimitsAsync();

    /// <summary>Opens the application's own connection to the database.</summary>
    public abstract Task<DbConnection> ConnectAsync();

    /// <summary>Makes a call whose submission is committed and never reaches a host.</summary>
    public abstract Task LoseSubmissionAsync(Func<RunClient, Task> call);

    /// <summary>Ends the agents' process in the middle of its work, and starts it again.</summary>
    public abstract Task CrashAsync();

    public abstract Task BackUpAsync();

    /// <summary>Stops all processes, replaces the database with the last backup, lets the operator work on it, and starts them again.</summary>
    public abstract Task RestoreAsync(Func<IServiceProvider, Task> beforeStart);

    /// <summary>Returns those of the markers that the database contains.</summary>
    public abstract Task<IReadOnlyList<string>> FindAsync(IReadOnlyList<string> markers);

    public abstract ValueTask DisposeAsync();

    protected static void AddOperator(IServiceCollection services) =>
        services.AddErasureClient().AddSingleton<Reads>().AddSingleton<RestoredRuns>().AddSingleton<RestoreService>();

    protected static void SetRetention(RunsOptions options, TimeSpan keepConversations) =>
        (options.KeepEnded, options.KeepConversations) = (KeepEnded, keepConversations);
}
