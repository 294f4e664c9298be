namespace Coordination.Workers;

/// <summary>Keeps the check of a model's answer from calling the context. A replay skips the check, and would give its results to other calls.</summary>
internal static class RunningCheck
{
    /// <summary>Set while the current thread executes a check.</summary>
    [ThreadStatic]
    private static Suspension? ofStep;

    public static PermanentFailure Refusal() =>
        new(
            "The check of a model's answer must not call the context, because a replay skips it. Make that call before or after the model's."
        );

    public static T Run<T>(Suspension suspension, Func<T> check)
    {
        var outer = ofStep;
        ofStep = suspension;
        try
        {
            return check();
        }
        finally
        {
            ofStep = outer;
        }
    }

    /// <summary>Ends the step if the caller is a check, even if that catches the exception.</summary>
    public static void ThrowIfInside()
    {
        if (ofStep is { } suspension)
        {
            throw suspension.Raise(Refusal());
        }
    }
}
