using System.CommandLine;
using Coordination.Host.CommandLine;

namespace Coordination.Host.Serving;

internal static class Refusals
{
    /// <summary>Makes a command report what the library refuses with the matching exit code.</summary>
    public static Command Attach(Command command, Terminal terminal, Func<Invocation, CancellationToken, Task> body) =>
        AttachWithExitCode(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await body(invocation, cancellationToken);
                return ExitCode.Ok;
            }
        );

    /// <inheritdoc cref="Attach"/>
    public static Command AttachWithExitCode(Command command, Terminal terminal, Func<Invocation, CancellationToken, Task<int>> body)
    {
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                try
                {
                    return await body(invocation, cancellationToken);
                }
                catch (Monitor.Refusal refusal)
                {
                    var code =
                        refusal.Status == System.Net.HttpStatusCode.NotFound ? ExitCode.NotFound
                        : refusal.Problems is null ? ExitCode.Failed
                        : ExitCode.Usage;
                    throw new CommandFailure(code, refusal.Detail ?? $"{refusal.Title}.", inner: refusal);
                }
            }
        );
        return command;
    }
}
