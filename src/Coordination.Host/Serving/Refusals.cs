using System.CommandLine;
using Coordination.Host.CommandLine;

namespace Coordination.Host.Serving;

internal static class Refusals
{
    /// <summary>Makes a command report what the library refuses with the matching exit code.</summary>
    public static Command Attach(Command command, Terminal terminal, Func<Invocation, CancellationToken, Task> body)
    {
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                try
                {
                    await body(invocation, cancellationToken);
                    return ExitCode.Ok;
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
