using Coordination.Host.CommandLine;
using Coordination.Host.Runs;
using Coordination.Workers;

namespace Coordination.Host.Development;

/// <summary>Prints each open question once, with the command that answers it. A step that an edit of the program has held is among them.</summary>
internal sealed class QuestionPrinter(RunClient runs, Output output) : PeriodicService(TimeSpan.FromSeconds(1), TimeProvider.System)
{
    private HashSet<QuestionRow> printed = [];

    protected override async Task PassAsync(CancellationToken cancellationToken)
    {
        var open = await runs.GetQuestionsAsync(cancellationToken: cancellationToken);
        foreach (var question in open.Where(question => !printed.Contains(RowOf(question))))
        {
            output.Line($"Run {question.RunId} asks:");
            output.Quote(question.Question);
            output.Line($"  {PowerShellCommand.IfPreferred(RowOf(question).Command)}");
        }
        printed = [.. open.Select(RowOf)];
    }

    protected override void OnFailure(Exception error, bool isRepeated)
    {
        if (!isRepeated)
            output.Note($"The open questions cannot be read: {error.Message}");
    }

    private static QuestionRow RowOf(Workers.OpenQuestion question) => new(question.RunId, question.StepId, question.QuestionId);
}
