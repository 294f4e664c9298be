using System.Globalization;

namespace Coordination.TestHost;

/// <summary>What a new build would do with the runs of an export.</summary>
public sealed class DeploymentReport
{
    /// <summary>With more different changes than this, the summary only counts them.</summary>
    private const int MaxChanges = 3;

    internal DeploymentReport(IReadOnlyList<CheckedStep> steps, IReadOnlyList<string> warnings) => (Steps, Warnings) = (steps, warnings);

    /// <summary>Every step that has not ended, every possible compensation, and every voter of an open ballot.</summary>
    public IReadOnlyList<CheckedStep> Steps { get; }

    /// <summary>The limits of this check that concern no single step.</summary>
    public IReadOnlyList<string> Warnings { get; }

    /// <summary>One line, for example "212 steps resume unchanged, 9 ask their model again (about $3.10)".</summary>
    public string Summary =>
        Steps.Count == 0
            ? "No step is left to execute"
            : string.Join(
                ", ",
                Steps
                    .GroupBy(step => step.Outcome)
                    .OrderBy(group => group.Key)
                    .SelectMany(Parts)
                    .Select((part, index) => $"{part.Count}{(index > 0 ? "" : part.Count == 1 ? " step" : " steps")} {part.Text}")
            );

    /// <summary>Throws unless every step resumes, can start, or waits for its input.</summary>
    /// <param name="accepted">Further outcomes that count as safe, such as <see cref="StepOutcome.NeedsOldWorker"/> while an old worker keeps running.</param>
    /// <exception cref="InvalidOperationException">A step has another outcome. The message is the whole report.</exception>
    public void ThrowIfUnsafe(params StepOutcome[] accepted)
    {
        if (Unsafe(accepted) is [_, ..])
        {
            throw new InvalidOperationException(ToString());
        }
    }

    /// <summary>Returns the summary, each step's first difference, and the warnings.</summary>
    public override string ToString() =>
        string.Join(
            "\n",
            [
                $"{Summary}.",
                .. Steps
                    .Where(step => step.Detail.Length > 0)
                    .OrderBy(step => step.Outcome == StepOutcome.InputUnknown)
                    .Select(step => $"{step}"),
                .. Warnings.Select(warning => $"Warning: {warning}"),
            ]
        );

    /// <summary>Returns the outcomes for which <see cref="ThrowIfUnsafe"/> throws.</summary>
    internal List<StepOutcome> Unsafe(StepOutcome[] accepted) =>
        [.. Steps.Select(step => step.Outcome).Where(outcome => outcome > StepOutcome.InputUnknown).Except(accepted).Order()];

    private static IEnumerable<(int Count, string Text)> Parts(IGrouping<StepOutcome, CheckedStep> steps)
    {
        var isListed = steps.Select(step => step.Prediction.Change).OfType<string>().Distinct(StringComparer.Ordinal).Count() <= MaxChanges;
        foreach (var alike in steps.GroupBy(step => isListed ? step.Prediction.Change : null))
        {
            var (count, words) = (alike.Count(), WordsFor(steps.Key));
            var text = count == 1 ? words.One : words.Many;
            var cost = alike.Any(step => step.CostUsd is not null)
                ? string.Create(CultureInfo.InvariantCulture, $" (about ${alike.Sum(step => step.CostUsd):0.00})")
                : "";
            yield return (count, alike.Key is null ? text + cost : $"{alike.Key} (and {text})");
        }
    }

    private static (string One, string Many) WordsFor(StepOutcome outcome) =>
        outcome switch
        {
            StepOutcome.Resumes => ("resumes unchanged", "resume unchanged"),
            StepOutcome.CanStart => ("can start", "can start"),
            StepOutcome.InputUnknown => ("has no input to check yet", "have no input to check yet"),
            StepOutcome.AsksModelAgain => ("asks its model again", "ask their model again"),
            StepOutcome.AsksPersonAgain => ("asks a person again", "ask a person again"),
            StepOutcome.Diverges => ("goes on along another course", "go on along another course"),
            StepOutcome.Held => ("is held", "are held"),
            StepOutcome.NeedsOldWorker => ("needs the old worker", "need the old worker"),
            StepOutcome.Fails => ("fails", "fail"),
            StepOutcome.UnknownAgent => ("has no agent in this build", "have no agent in this build"),
            _ => ("was not checked", "were not checked"),
        };
}
