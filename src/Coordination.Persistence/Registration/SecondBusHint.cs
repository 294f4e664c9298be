using System.Reflection;
using System.Runtime.ExceptionServices;
using MassTransit;

namespace Coordination.Persistence;

/// <summary>
/// Adds our remedy to MassTransit's error about a second <c>AddMassTransit</c>. MassTransit throws it from the application's own call, where no code of ours runs,
/// so only a first-chance handler can reach it.
/// </summary>
internal static class SecondBusHint
{
    private const string Hint = " If AddCoordination added the first bus, call Isolate() on its builder, or call AddMassTransit before it.";

    private static readonly FieldInfo? Message = typeof(Exception).GetField("_message", BindingFlags.Instance | BindingFlags.NonPublic);
    private static int isInstalled;

    public static void Install()
    {
        if (Interlocked.Exchange(ref isInstalled, 1) == 0)
        {
            AppDomain.CurrentDomain.FirstChanceException += Append;
        }
    }

    private static void Append(object? sender, FirstChanceExceptionEventArgs thrown)
    {
        if (
            thrown.Exception is ConfigurationException { Message: var text } error
            && text.StartsWith("AddMassTransit() was already called", StringComparison.Ordinal)
            && !text.EndsWith(Hint, StringComparison.Ordinal)
        )
        {
            Message?.SetValue(error, text + Hint);
        }
    }
}
