using System.CommandLine;
using System.Net;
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

    public Option<string?> After { get; } =
        new("--after")
        {
            Description = "Show the next page of a long transcript. The previous page prints this value.",
            HelpName = "CURSOR",
        };

    /// <summary>Returns null if no option is given.</summary>
    /// <exception cref="CommandFailure">The run has no such step, or the cursor is invalid.</exception>
    public async Task<TranscriptPage?> ReadAsync(Invocation invocation, AdminClient admin, Guid runId, CancellationToken cancellationToken)
    {
        var (step, after) = (invocation.Arguments.GetValue(Step), invocation.Arguments.GetValue(After));
        if (step is null && after is null && !invocation.Arguments.GetValue(All))
            return null;
        try
        {
            return await admin.Transcripts.PageAsync(AdminClient.User, new(runId, step, after, MaxSteps), cancellationToken);
        }
        catch (Refusal refusal) when (refusal.Status == HttpStatusCode.BadRequest)
        {
            throw new CommandFailure(ExitCode.Usage, "--after takes the value that the previous page has printed.", inner: refusal);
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

    /// <summary>Says which command shows the next page.</summary>
    public void NoteNextPage(Invocation invocation, Guid runId, string next)
    {
        var command = PrintedCommand.Of("runs show", runId).Option("step", invocation.Arguments.GetValue(Step)).Option("after", next);
        invocation.Output.Note($"The transcript continues: `{command.ForTerminal()}`");
    }
}
