namespace Coordination.Workers;

/// <summary>The agent's code has left the course of the exported step. The message names the first difference and shows both values.</summary>
public sealed class ReplayDivergedException : Exception
{
    internal ReplayDivergedException(string stepId, Divergence difference)
        : base(
            $"Step '{stepId}' left its recorded course: {difference.Summary}"
                + $"\n  recorded: {difference.Recorded}\n  today:    {difference.Actual}"
                + (difference.Hint is null ? "" : $"\n{difference.Hint}")
        ) =>
        (Call, Path, Recorded, Actual, Difference) = (difference.Call, difference.Path, difference.Recorded, difference.Actual, difference);

    internal Divergence Difference { get; }

    /// <summary>What differs: a tool such as <c>refund@1</c>, <c>model@1</c> for a model, or the name of a child run or a question.</summary>
    public string Call { get; }

    /// <summary>Where the arguments, prompts or plans first differ, for example <c>messages[1].contents[0].text</c>; null if the calls differ as a whole.</summary>
    public string? Path { get; }

    /// <summary>The recorded value as JSON, shortened around the difference, or a description in parentheses.</summary>
    public string Recorded { get; }

    /// <summary>The value that today's code produced, in the same form.</summary>
    public string Actual { get; }
}
