using Coordination.Host.CommandLine;
using Coordination.Host.Settings;

namespace Coordination.Host.Startup;

/// <summary>Waits for the servers a command needs.</summary>
internal static class Servers
{
    public static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(10);

    /// <summary>For commands a person waits for: ten seconds unless <c>--connect-timeout</c> says otherwise.</summary>
    public static Task DatabaseAsync(Invocation invocation, HostSettings settings, CancellationToken cancellationToken) =>
        DatabaseAsync(invocation, settings, CommandTimeout, invocation.Output.Note, cancellationToken);

    public static Task DatabaseAsync(
        Invocation invocation,
        HostSettings settings,
        TimeSpan? maxWait,
        Action<string> say,
        CancellationToken cancellationToken
    ) =>
        new ServerWait(invocation.MaxWait(maxWait), TimeProvider.System, say).UntilAnswersAsync(
            DatabaseProbe.Server(settings),
            token => DatabaseProbe.CheckAsync(settings, token),
            cancellationToken
        );
}
