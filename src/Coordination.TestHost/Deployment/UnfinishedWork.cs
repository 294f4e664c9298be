using Coordination.Monitor;
using Coordination.Operations;

namespace Coordination.TestHost;

/// <summary>What a deployment check judges. A run is read when its turn comes, so that only a few are in memory.</summary>
/// <param name="Manifest">The runs and the open ballots.</param>
/// <param name="ReadAsync">Throws a <see cref="Refusal"/> for a run that an installation cannot export.</param>
internal sealed record UnfinishedWork(RecordingFolder Manifest, Func<Guid, CancellationToken, Task<RunRecording>> ReadAsync)
{
    /// <exception cref="InvalidDataException">The export is missing, empty or damaged.</exception>
    public static UnfinishedWork InFolder(string folder) =>
        new(ExportFolder.ReadManifest(folder), (runId, _) => Task.FromResult(ExportFolder.ReadRun(folder, runId)));

    /// <exception cref="InvalidDataException">The file is no export of a run.</exception>
    public static UnfinishedWork InFile(string file)
    {
        var run = RecordingFile.Load(file);
        return new(new RecordingFolder(RecordingFolder.FormatName, [run.RunId], []), (_, _) => Task.FromResult(run));
    }

    /// <summary>An empty list of agent types stands for all.</summary>
    public static async Task<UnfinishedWork> InInstallationAsync(
        RunExporter exporter,
        IReadOnlyCollection<string> agentTypes,
        Viewer viewer,
        CancellationToken cancellationToken
    ) =>
        new(
            await exporter.ListUnfinishedAsync(agentTypes, cancellationToken),
            (runId, token) => exporter.ExportAsync(runId, stepId: null, viewer, token)
        );
}
