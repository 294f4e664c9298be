using System.CommandLine;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Coordination.Monitor;

namespace Coordination.Host.Runs;

/// <summary>The options of <c>runs show</c> that add inputs, outputs and conversations.</summary>
internal sealed class TranscriptOptions
{
    private const int MaxSteps = 200;

    public Option<string?> Step { get; } =
        new("--step") { Description = "Also show this step's input, conversation and output. The read is audited.", HelpName = "STEP" };

    public Option<bool> All { get; } =
        new("--transcript") { Description = "Also show the input, conversation and output of every step. The read is audited." };

    /// <summary>Returns null if neither option is given.</summary>
    /// <exception cref="CommandFailure">The run has no such step.</exception>
    public async Task<IReadOnlyList<StepTranscript>?> ReadAsync(
        Invocation invocation,
        AdminClient admin,
        Guid runId,
        CancellationToken cancellationToken
    )
    {
        var step = invocation.Arguments.GetValue(Step);
        if (step is null && !invocation.Arguments.GetValue(All))
            return null;
        try
        {
            var viewer = AdminClient.User;
            var page = await admin.Transcripts.PageAsync(viewer, new(runId, step, After: null, MaxSteps), cancellationToken);
            if (page.Next is { } last)
                invocation.Output.Note($"The transcript is too long, and ends with step {last}. Use --step for the later steps.");
            return page.Rows;
        }
        catch (Refusal refusal)
        {
            throw new CommandFailure(
                ExitCode.NotFound,
                $"{refusal.Detail ?? refusal.Title} `{PrintedCommand.Of("runs show", runId)}` lists its steps.",
                inner: refusal
            );
        }
    }
}
