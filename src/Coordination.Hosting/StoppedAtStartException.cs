namespace Coordination.Hosting;

/// <summary>
/// Ends the start of an application that was asked to stop. A hosted service can keep the others from starting only by throwing, but a requested stop is no
/// failure, so it gets neither a stack trace nor the exit code of a crash.
/// </summary>
internal sealed class StoppedAtStartException(string message, CancellationToken token) : OperationCanceledException(message, token)
{
    public StoppedAtStartException ExitingIfUnhandled()
    {
        AppDomain.CurrentDomain.UnhandledException += (_, unhandled) =>
        {
            if (ReferenceEquals(unhandled.ExceptionObject, this))
            {
                Environment.Exit(0);
            }
        };
        return this;
    }

    public override string ToString() => Message;
}
