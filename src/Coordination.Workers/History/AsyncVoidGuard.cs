using System.Diagnostics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;

namespace Coordination.Workers;

/// <summary>
/// An exception that leaves an <c>async void</c> method is thrown again on the thread pool, which kills the process. This class handles those that the
/// context has thrown, and fails a step whose work such a method has lost.
/// </summary>
internal sealed class AsyncVoidGuard(Suspension suspension)
{
    private const int MaxErrors = 1_000;

    /// <summary>A process can have one such handler. Ours is set at the first error, long after an application has set its own.</summary>
    private static readonly Lazy<bool> Handler = new(() =>
    {
        try
        {
            ExceptionHandling.SetUnhandledExceptionHandler(error => Flow.Current?.Scope.Step.AsyncVoid.HasCaused(error) is true);
            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    });

    private readonly List<Exception> thrown = [];

    /// <summary>Notes an error that the context is about to throw at the agent's code.</summary>
    public void Throwing(Exception error)
    {
        _ = Handler.Value;
        lock (thrown)
        {
            if (thrown.Count < MaxErrors && !suspension.IsRaised)
            {
                thrown.Add(error);
            }
        }
    }

    /// <summary>Fails the step if an error has ended an <c>async void</c> method. Call it when the agent's calls have ended.</summary>
    public void Check()
    {
        lock (thrown)
        {
            if (thrown.Select(MethodEndedBy).FirstOrDefault(method => method is not null) is { } method)
            {
                suspension.Raise(
                    new PermanentFailure(
                        $"An async void method or lambda in {method.DeclaringType!.DeclaringType?.Name} calls the context, so the step can neither wait for it nor see "
                            + "its failure. Return a Task and await it. For a list, use foreach or Task.WhenAll instead of ForEach."
                    )
                );
            }
        }
    }

    /// <summary>
    /// A stack trace ends in the method that has caught the exception, until the thread pool throws it again. The compiler adds one handler to each async method.
    /// </summary>
    private static MethodBase? MethodEndedBy(Exception error)
    {
        var methods = Array.ConvertAll(new StackTrace(error).GetFrames(), frame => frame.GetMethod());
        var method = Array.FindLast(
            methods,
            one => one?.DeclaringType?.GetFields().Any(field => field.FieldType == typeof(AsyncVoidMethodBuilder)) is true
        );
        var handlers = method
            ?.GetMethodBody()
            ?.ExceptionHandlingClauses.Count(clause => clause.Flags != ExceptionHandlingClauseOptions.Finally);
        return handlers > 1 && method == methods[^1] ? null : method;
    }

    private bool HasCaused(Exception error)
    {
        lock (thrown)
        {
            return suspension.IsRaised
                || thrown.Exists(own =>
                    SdkErrors.Wraps(error, own) || (error, own) is (OperationCanceledException, OperationCanceledException)
                );
        }
    }
}
