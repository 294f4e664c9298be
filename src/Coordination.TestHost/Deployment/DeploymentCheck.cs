using Coordination.Monitor;

namespace Coordination.TestHost;

/// <summary>Tells what a new build would do with the runs that have not ended, before it is deployed.</summary>
public static class DeploymentCheck
{
    /// <summary>A replay that differs mostly waits, as a worker does, so many run at once.</summary>
    private const int ParallelRuns = 32;

    private const string OutsideCallsLimit =
        "Agents' code ran. Models and the factory's HTTP clients refused, but any other call outside the context was really made.";

    internal const string UncheckedCodeLimit =
        "The code of effects, tools and voters, ballots that were not opened yet, and runs that were not accepted yet were not checked.";

    /// <summary>
    /// Replays the exported steps and compensations with the build's agents, reads the inputs of those that have not begun, and looks for the voters of open
    /// ballots. It starts no host and makes no journaled call.
    /// Models and the factory's HTTP clients refuse, but <b>any other call outside the context is really made</b>.
    /// </summary>
    /// <param name="folder">What <c>coordination runs export --unfinished</c> has written.</param>
    /// <param name="configure">Registers the agents and their dependencies as the worker does, and names its defaults with <c>AddCoordinationDefaults</c>.</param>
    /// <param name="cancellationToken">Cancels the check.</param>
    /// <exception cref="InvalidDataException">The export is missing, empty or damaged.</exception>
    public static async Task<DeploymentReport> RunAsync(
        string folder,
        Action<IServiceCollection> configure,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(folder);
        ArgumentNullException.ThrowIfNull(configure);
        var work = UnfinishedWork.InFolder(folder);
        var (services, clients) = (NoDatabase.Services(), new RefusingClients());
        configure(services);
        clients.Replace(services.UseDefaults(ProgramDefaults.Of(services)));
        await using var provider = services.BuildServiceProvider();
        var steps = await StepsAsync(work, provider, cancellationToken);
        return new DeploymentReport(steps, [.. clients.Warnings, OutsideCallsLimit, UncheckedCodeLimit]);
    }

    /// <summary>Judges the work with the agents of these services.</summary>
    internal static async Task<List<CheckedStep>> StepsAsync(
        UnfinishedWork work,
        IServiceProvider services,
        CancellationToken cancellationToken
    )
    {
        var (predictor, manifest) = (new StepPredictor(services), work.Manifest);
        var steps = new List<CheckedStep>[manifest.Runs.Count];
        await Parallel.ForAsync(
            0,
            steps.Length,
            new ParallelOptions { MaxDegreeOfParallelism = ParallelRuns, CancellationToken = cancellationToken },
            async (i, token) => steps[i] = await OfRunAsync(manifest.Runs[i], token)
        );
        var voters =
            from ballot in manifest.Ballots
            from voter in ballot.Voters
            select new CheckedStep(ballot.RunId ?? Guid.Empty, ballot.StepId ?? "", voter, predictor.Voter(voter))
            {
                BallotId = ballot.BallotId,
            };
        return [.. steps.SelectMany(ofRun => ofRun), .. voters, .. manifest.Skipped.Select(run => Skipped(run.RunId, run.Cause))];

        async Task<List<CheckedStep>> OfRunAsync(Guid runId, CancellationToken token)
        {
            try
            {
                return await new RunCheck(predictor, await work.ReadAsync(runId, token)).StepsAsync(token);
            }
            catch (Refusal refusal)
            {
                return [Skipped(runId, refusal.Detail ?? refusal.Title)];
            }
        }
    }

    private static CheckedStep Skipped(Guid runId, string cause) => new(runId, "", "", new(StepOutcome.NotChecked, cause));
}
