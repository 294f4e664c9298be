namespace Coordination.Client;

/// <summary>A problem that a correct program can also cause, so that only strict checks refuse it.</summary>
/// <param name="Text">The cause and the remedy. It reaches the log, so it names members and tools, and has no values.</param>
/// <param name="Loss">Set if the problem is a <see cref="ValueLoss"/>.</param>
internal readonly record struct CheckProblem(string Text, LossKind? Loss = null)
{
    public static implicit operator CheckProblem(string text) => new(text);

    public bool IsRefused(bool hasStrictChecks, ReleaseDefaults defaults) =>
        hasStrictChecks && (Loss != LossKind.Hidden || defaults.RefusesHiddenState);
}
