using System.Runtime.ExceptionServices;
using System.Text.Json;
using Coordination.Contracts.V1;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

// Offline replay of an exported step.
public sealed partial class TestAgentContext
{
    private RecordedCourse? course;
    private bool isReplayed;

    /// <summary>Stands for any model in a replay, so the test needs no provider and no key. It throws if a call reaches it.</summary>
    public static IChatClient OfflineModel { get; } = new OfflineChatClient();

    private RecordedCourse Course =>
        course ?? throw new InvalidOperationException("This context has no recording. Create it with TestAgentContext.FromExport.");

    /// <summary>
    /// Loads a step from the file that <c>coordination runs export</c> has written. The context returns the recorded model answers, results, times, ids,
    /// messages, people's answers, child runs, shared records and a turn's conversation.
    /// It never makes a call: it throws <see cref="ReplayDivergedException"/> instead.
    /// </summary>
    /// <param name="path">The export file.</param>
    /// <param name="stepId">The step's id in the plan.</param>
    /// <param name="withCheckpoints">Starts with the checkpoints that the last attempt found. By default the agent starts without any and replays the whole step.</param>
    /// <exception cref="InvalidDataException">The file is damaged, is no export, or has a newer format. The message says which.</exception>
    /// <exception cref="ArgumentException">The file has no such step, or the step cannot be replayed.</exception>
    public static TestAgentContext FromExport(string path, string stepId, bool withCheckpoints = false)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        ArgumentNullException.ThrowIfNull(stepId);
        return FromExport(path, RecordingFile.Load(path), stepId, withCheckpoints, remote: null);
    }

    /// <summary>Loads a step for an agent in another program, with the options that its gateway would apply.</summary>
    internal static TestAgentContext FromExport(string path, RunRecording run, string stepId, bool withCheckpoints, RemoteReplay? remote)
    {
        try
        {
            var step =
                run.Steps.FirstOrDefault(one => one.Id == stepId)
                ?? throw new ArgumentException(
                    $"The export of run {run.RunId} has no step '{stepId}'. Its steps: {string.Join(", ", run.Steps.Select(one => one.Id))}.",
                    nameof(stepId)
                );
            return step.Unavailable is { } cause
                ? throw new ArgumentException($"Step '{stepId}' cannot be replayed: {cause}.", nameof(stepId))
                : Load(run, step, withCheckpoints, remote);
        }
        catch (InvalidDataException refusal)
        {
            throw new InvalidDataException($"The file '{path}' {refusal.Message}", refusal.InnerException);
        }
        catch (Exception error) when (error is JsonException or FormatException)
        {
            throw new InvalidDataException(
                $"The file '{path}' is damaged: a value of step '{stepId}' is not valid. {error.Message}",
                error
            );
        }
    }

    /// <summary>Runs the agent with the recorded input, and returns its output. The agent's own exception passes through, as does the question of a step that was waiting.</summary>
    /// <exception cref="ReplayDivergedException">The agent made a call that the recording lacks, or left one out. Catching it in the agent changes nothing.</exception>
    public async Task<TOutput> ReplayAsync<TInput, TOutput>(IAgent<TInput, TOutput> agent, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(agent);
        var sent = JsonElement.Parse(Course.Step.Input ?? "null");
        var values = CallerValues.Of(sent, Course.Step.OmittedInput, typeof(TInput));
        var input = Recorded<TInput>(CallerValues.AddTo(sent, values, this).GetRawText(), "input");
        return await FollowCourseAsync(stop => agent.ExecuteAsync(input, this, stop), cancellationToken);
    }

    /// <summary>Replays an agent in another program. Its submissions and messages are replayed too, because it has no client to replace.</summary>
    /// <param name="execute">Executes the agent with the step's input and the values that its caller has omitted.</param>
    /// <param name="cancellationToken">Cancels the replay.</param>
    internal async Task<JsonElement> ReplayRemoteAsync(
        Func<JsonElement, JsonElement?, CancellationToken, Task<JsonElement>> execute,
        CancellationToken cancellationToken
    )
    {
        CurrentStep.Value = OfflineCaller(Session);
        var input = JsonElement.Parse(Course.Step.Input ?? "null");
        var output = await FollowCourseAsync(stop => execute(input, Course.Step.OmittedInput, stop), cancellationToken);
        if (!Course.SkipsEarlierAttempts)
        {
            Course.SentCommands();
        }

        return Course.Diverged is { } diverged ? throw diverged : output;
    }

    private async Task<TOutput> FollowCourseAsync<TOutput>(
        Func<CancellationToken, Task<TOutput>> execute,
        CancellationToken cancellationToken
    )
    {
        if (Interlocked.Exchange(ref isReplayed, true))
        {
            throw new InvalidOperationException("This context has replayed its step. Load the export again for another replay.");
        }

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        // On its own thread, because a loop that retries every exception may never yield.
        var execution = Task.Run(() => Course.Threads.TrackAsync(() => RunAsync(() => execute(stop.Token))), CancellationToken.None);
        if (await Task.WhenAny(execution, Suspension.Ignored).WaitAsync(cancellationToken) != execution)
        {
            await stop.CancelAsync();
        }

        await Session.EndAsync();
        if (Question is { } question)
        {
            Course.Asked(question);
        }
        else if (!IsSuspended && execution.IsCompletedSuccessfully)
        {
            Course.Returned();
        }

        if ((Course.Diverged ?? Suspension.Signal) is { } signal)
        {
            ExceptionDispatchInfo.Throw(signal);
        }

        var output = await execution;
        return Session.Failures.Concealed is { } concealed ? throw concealed : output;
    }

    /// <summary>Returns the output of the exported step, to compare it with that of <see cref="ReplayAsync"/>.</summary>
    /// <exception cref="InvalidOperationException">The recorded step did not complete.</exception>
    public T RecordedOutput<T>() =>
        Course.Step is { Output: null } step
            ? throw new InvalidOperationException($"Step '{StepId}' has no recorded output: it is {step.Status}. {step.Failure}".TrimEnd())
        : Course.Step.Output == "null" ? default!
        : Recorded<T>(Course.Step.Output, "output");

    private static T Recorded<T>(string? json, string root) =>
        AgentValue.TryRead<T>(JsonElement.Parse(json ?? "null"), root, out var value, out var problem) ? value! : throw problem!;

    private static TestAgentContext Load(RunRecording run, StepRecording step, bool withCheckpoints, RemoteReplay? remote)
    {
        var defaults = DefaultsOf(step);
        var definition =
            defaults is null || defaults == ReleaseDefaults.Original
                ? TestDefinition
                : DefinitionMarks.WithHistory(TestDefinition, defaults);
        var all = step.Journal.Select(line => line.ToRecord(run.RunId, step.Id, definition)).ToList();
        var lastWriter = all is [.., var last] && last.Attempt == step.Attempt ? (last.Attempt, last.Epoch) : default;
        var records = all.FindAll(record =>
            !JournalKind.IsAgentsCheckpoint(record) || (withCheckpoints && (record.Attempt, record.Epoch) != lastWriter)
        );
        // The test reads what the replayed code shows.
        records.RemoveAll(record => JournalKind.ShownNameIn(record) is not null);
        var recorded = new MemoryJournal(all is [var first, ..] ? new ClockFrom(first.At) : TimeProvider.System, records);
        var context = new TestAgentContext(recorded)
        {
            ChosenDefaults = defaults ?? (remote is null ? null : ProgramDefaults.Of(remote.Services)),
            ChosenStrictReplay = remote?.Options.ChosenStrictReplay,
            ChosenStrictChecks = remote is null ? null : Client.StrictChecks.AreOn(remote.Services),
            PureTools = remote is null ? [] : [.. remote.Options.Tools.Keys.Where(remote.Options.IsPureTool)],
            Services = remote?.Services,
            RunId = step.Continuation?.OriginalRunId ?? run.RunId,
            RootRunId = run.RootRunId ?? run.RunId,
            Caller = StoredRequest.Read(run.Request)?.Caller,
            RequestBody = StoredRequest.Read(run.Request)?.Body,
            StepId = step.Id,
            Attempt = step.Attempt,
            AgentType = step.AgentType,
            Tenant = run.Tenant,
            Decision = step.Decision,
            TurnStart = step.Conversation?.ToStart(),
            FencingToken = step.IsLocked ? 1 : null,
            Answers = step
                .Questions.Where(one => one.Answer is not null)
                .DistinctBy(one => one.Id)
                .ToDictionary(one => one.Id, one => JsonElement.Parse(one.Answer!), StringComparer.Ordinal),
        };
        foreach (var record in step.Records)
        {
            var value = record.Value is null ? (JsonElement?)null : RecordTable.Parse(record.Value);
            context.SharedRecords.Declare(record.Name, new RecordValue { Version = record.Version, Value = value });
        }

        foreach (var child in step.Children.Where(child => child.End is not null))
        {
            context.Runs[child.Name] = JsonSerializer.Deserialize<RunInfo>(child.End!, RecordingFile.Json)!;
        }

        context.course = new RecordedCourse(step, records, () => context.Session)
        {
            SkipsEarlierAttempts = withCheckpoints,
            HasCheckpoints = all.Exists(JournalKind.IsAgentsCheckpoint),
        };
        // Opening the session reads the journal, so a damaged one is refused here.
        _ = context.Session;
        return context;
    }

    /// <summary>Returns null if the step has no journal.</summary>
    private static ReleaseDefaults? DefaultsOf(StepRecording step) =>
        DefinitionMarks.ReleaseOf(step.Journal.Select(line => line.Definition)) is not { } release
            ? null
            : ReleaseDefaults.Find(release)
                ?? throw new InvalidDataException($"has a step that began under the defaults {release}. Replay it with that release.");

    /// <summary>What a gateway gives the replay of its program's agent.</summary>
    internal sealed record RemoteReplay(AgentOptions Options, IServiceProvider Services);

    /// <summary>Starts at the time of the recording, so that recorded sleeps lie ahead and new times fit the recorded ones.</summary>
    internal sealed class ClockFrom(DateTimeOffset start) : TimeProvider
    {
        private readonly TimeSpan behind = System.GetUtcNow() - start;

        public override DateTimeOffset GetUtcNow() => System.GetUtcNow() - behind;
    }
}
