using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Sagas.Runs;

namespace Coordination.TestHost;

/// <summary>Replays an exported step with the agents of a service provider, and tells what their worker would do with it.</summary>
internal sealed class StepPredictor(IServiceProvider services)
{
    private readonly ILookup<string, AgentRegistration> agents = services
        .GetServices<AgentRegistration>()
        .ToLookup(agent => agent.Type, StringComparer.Ordinal);

    /// <summary>Returns the versions that a worker would try for a command, in order.</summary>
    public List<AgentRegistration> VersionsFor(string agentType, string? contract, bool compensates = false) =>
        [
            .. (agents[agentType].FirstOrDefault()?.Versions ?? [])
                .Where(version =>
                    contract is null
                    || version.Contract == contract
                    || (compensates && version.Definitions.Concat(version.Contracts).Contains(contract, StringComparer.Ordinal))
                )
                .OrderByDescending(version => version.Contract == contract),
        ];

    /// <summary>The defaults of the steps that have not begun.</summary>
    public ReleaseDefaults Defaults => ProgramDefaults.Of(services);

    /// <summary>The prediction for a step that no version can take.</summary>
    public Prediction Lacking(string agentType, string what) =>
        agents.Contains(agentType)
            ? new(StepOutcome.NeedsOldWorker, $"This build lacks the {what}.")
            : new(StepOutcome.UnknownAgent, $"This build has no agent of type '{agentType}'.");

    /// <summary>The prediction for a voter that an open ballot may still ask.</summary>
    public Prediction Voter(string name) =>
        !agents.Contains(name) ? new(StepOutcome.UnknownAgent, $"This build has no voter '{name}'.")
        : agents[name].Any(version => version.Votes) ? new(StepOutcome.CanStart)
        : Unable(agents[name].First(), "IVoter", "is no voter");

    /// <summary>The prediction for an agent that lacks an interface in C#, or a declaration in another language.</summary>
    public static Prediction Unable(AgentRegistration agent, string contract, string inOtherLanguages) =>
        new(
            StepOutcome.Fails,
            agent.Adapter.IsRemote ? $"The agent '{agent.Type}' {inOtherLanguages}." : $"{agent.Class.Name} does not implement {contract}."
        );

    /// <summary>Reads the input of a step, a compensation or a clean-up that has not begun. It throws what the agent's types throw.</summary>
    public async Task ReadAsync(
        AgentRegistration agent,
        JsonElement input,
        JsonElement? output,
        bool isExecution,
        CancellationToken cancellationToken
    )
    {
        agent.Adapter.Read(input, isExecution && (agent.Options.ChosenNestedValidation ?? Defaults.ValidateNestedInput), output);
        await agent.Adapter.ReadRemotelyAsync(services, input, output, isExecution, ContextFor(agent), cancellationToken);
    }

    /// <summary>Returns the input of a step that has not begun, with the default values that its caller has omitted.</summary>
    public JsonElement InputOf(AgentRegistration agent, JsonElement input, JsonElement? omitted) =>
        omitted is null ? input : agent.Adapter.InputOf(input, omitted, ContextFor(agent));

    /// <summary>The prediction for a step that owes an undo which this version lacks; null if it has them all.</summary>
    public async Task<Prediction?> RemovedUndoAsync(AgentRegistration agent, RunRecording run, StepRecording step)
    {
        if (!agent.Adapter.Undoes)
        {
            return null;
        }

        await using var scope = services.CreateAsyncScope();
        IReadOnlyCollection<string> undos;
        try
        {
            undos = agent.Adapter.UndosOf(scope.ServiceProvider);
        }
        catch (Exception error)
        {
            // The agent's constructor and its list of undos may throw anything.
            return new(MissingDependency(error) is null ? StepOutcome.Fails : StepOutcome.NotChecked, error.Message);
        }

        var records = step.Journal.Select(line => line.ToRecord(run.RunId, step.Id, line.Definition ?? agent.Definition)).ToList();
        var isOwnStep = records.TrueForAll(record => agent.Definitions.Contains(record.Definition, StringComparer.Ordinal));
        return DeclaredUndos.Removed(records, undos, Defaults) is { } tool
            ? new(
                isOwnStep ? StepOutcome.Fails : StepOutcome.NeedsOldWorker,
                $"This build lacks the undo of '{tool}', which the step owes."
            )
            : null;
    }

    /// <summary>Replays a step that has started. The output of a completed step is compared too.</summary>
    /// <param name="run">The step's run.</param>
    /// <param name="step">The step, or the execution of a compensation.</param>
    /// <param name="compensated">For a compensation, the step that it compensates.</param>
    /// <param name="cancellationToken">Cancels the replay.</param>
    public async Task<Prediction> ReplayAsync(
        RunRecording run,
        StepRecording step,
        StepRecording? compensated,
        CancellationToken cancellationToken
    )
    {
        var versions = VersionsFor(step.AgentType, step.Contract, compensates: compensated is not null);
        var definitions = step.Journal.Select(line => line.Definition).OfType<string>().Distinct(StringComparer.Ordinal).ToList();
        if (versions.Find(version => !definitions.Except(version.Definitions, StringComparer.Ordinal).Any()) is not { } agent)
        {
            var names = definitions.Select(DefinitionMarks.WithoutHistory).Distinct(StringComparer.Ordinal);
            return Lacking(step.AgentType, versions.Count == 0 ? $"contract {step.Contract}" : $"definition {string.Join(" and ", names)}");
        }

        if ((agent.Options.Inline ? "an inline agent has no journal" : step.Unavailable) is { } reason)
        {
            return new(StepOutcome.NotChecked, $"It cannot be replayed: {reason}.");
        }

        var dry = new DryRun(agent, run, step, compensated, explains: false);
        await dry.ExecuteAsync(services, cancellationToken);
        if (
            (
                dry.Obstacle
                ?? dry.Outside.First
                ?? (dry.Error as OutsideCallException)?.Message
                ?? MissingDependency(dry.Thrown ?? dry.Error)
            ) is
            { } obstacle
        )
        {
            return new(StepOutcome.NotChecked, obstacle);
        }

        var changes = HistoryChanges.Of(dry.Session, dry.Records);
        var prediction = await JudgeAsync(step, dry, changes) with
        {
            SkippedFunctions = dry.FunctionsBefore(changes),
            PromptCause = changes.PromptChange(dry.Session)?.Cause,
        };
        if (
            changes.Replacement is not { Kind: RequestKind.Effect or RequestKind.Read or RequestKind.Model or RequestKind.ChildRun } changed
        )
        {
            return prediction;
        }

        // A held call never starts, so its arguments are known only from an execution that nothing holds.
        var second = new DryRun(agent, run, step, compensated, explains: true);
        await second.ExecuteAsync(services, cancellationToken);
        return second.Course!.Diverged?.Difference is { } difference && difference.Call.Split('@')[0] == changed.Name.Split('@')[0]
            ? prediction with
            {
                Detail =
                    Prediction.Describe(difference)
                    + (
                        prediction.PromptCause is { } cause ? $"\n {cause}"
                        : changed.IsPrompt && !agent.Options.KeepModelAnswers && services.GetService<KeptExecutions>() is null
                            ? "\n  If you have edited the prompt, set the agent's option KeepModelAnswers, and the step keeps its recorded answers."
                        : ""
                    ),
                Change = changed.Kind == RequestKind.Effect ? ChangeOf(difference) : null,
            }
            : prediction;
    }

    private TestAgentContext ContextFor(AgentRegistration agent) => new() { AgentType = agent.Type, Defaults = Defaults.Release };

    private static async Task<Prediction> JudgeAsync(StepRecording step, DryRun dry, HistoryChanges changes)
    {
        if (dry.Error is InputRequiredException hold && IsHold(hold.QuestionId))
        {
            // The calls that follow an unreadable result are missing only because of the hold.
            var isUnreadable = hold.QuestionId.StartsWith($"{Nondeterminism.QuestionPrefix}result-", StringComparison.Ordinal);
            var cause = (isUnreadable ? null : changes.Describe(dry.Session, dry.Output is not null)) ?? hold.Question.Split('\n')[0];
            return new(StepOutcome.Held, dry.Thrown is null || isUnreadable ? cause : $"{cause}\n  {Describe(dry.Thrown)}");
        }

        if (dry.Error is SuspendSignal { Wait: Wait.Backoff { IsHold: true } retry })
        {
            return new(StepOutcome.Held, retry.Cause);
        }

        if (dry.Error is { } error and not (InputRequiredException or SuspendSignal))
        {
            var thrown = Describe(error);
            return
                changes.Missing.Count == 0
                && (step.Status == RunJson.NameOf(StepStatus.RetryWait) || step.Status == RunJson.NameOf(StepStatus.CompensationWait))
                ? new(StepOutcome.NotChecked, $"Its last attempt failed, and so does its replay. {thrown}")
                : new(StepOutcome.Fails, thrown);
        }

        if (changes.Describe(dry.Session, dry.Output is not null) is { } difference)
        {
            return changes.Replacement?.Kind switch
            {
                RequestKind.Model => new(StepOutcome.AsksModelAgain, difference) { CostUsd = CostOf(step, changes) },
                RequestKind.Question => new(StepOutcome.AsksPersonAgain, difference),
                _ => new(StepOutcome.Diverges, difference),
            };
        }

        if (await dry.DivergencesAsync() is [var logged, ..])
        {
            return new(StepOutcome.Diverges, logged);
        }

        if (step.Output is not null && changes.Added is [var added, ..])
        {
            return new(StepOutcome.Diverges, $"The agent requests '{added.Name}' after its last recorded call.");
        }

        if (
            step.Output is not null
            && dry is { Error: null, Output: { } output }
            && !JsonElement.DeepEquals(JsonElement.Parse(step.Output), output)
        )
        {
            var (recorded, actual) = (JsonNode.Parse(step.Output), JsonNode.Parse(output.GetRawText()));
            return new(StepOutcome.Diverges, Prediction.Describe(Divergence.Between("output", "the output differs", recorded, actual)));
        }

        return dry.Error is InputRequiredException question && RefusedAnswer(step, question) is { } refusal
            ? new(StepOutcome.AsksPersonAgain, refusal)
            : new(
                StepOutcome.Resumes,
                dry.UnfinishedCall is { } tool ? $"It continues inside a call of {tool}, whose function was not checked." : ""
            );
    }

    /// <summary>Says why the build refuses an answer that the open question invites.</summary>
    private static string? RefusedAnswer(StepRecording step, InputRequiredException question) =>
        step.Questions.FirstOrDefault(one => one.Id == question.QuestionId) is { Schema: { } asked }
        && Schemas.Narrowed(JsonElement.Parse(asked), JsonSerializer.SerializeToElement(question.AnswerSchema), "answer") is { } path
            ? $"The question '{question.QuestionId}' has another type at '{path}', so the agent may refuse the answer and ask again."
            : null;

    private static string Describe(Exception error) =>
        $"The agent throws {(error is IForeignException ? "" : $"{error.GetType().Name}: ")}{error.Message}";

    private static bool IsHold(string questionId) =>
        questionId.StartsWith(Nondeterminism.QuestionPrefix, StringComparison.Ordinal)
        || questionId.StartsWith(ReplayGuard.QuestionPrefix, StringComparison.Ordinal);

    // The check may have been given fewer services than the worker has.
    private static string? MissingDependency(Exception? error) =>
        error?.Message.Contains("Unable to resolve service", StringComparison.Ordinal) is true ? error.Message : null;

    /// <summary>A new answer changes the later prompts too, so every answer that the replay has not reached counts.</summary>
    private static decimal? CostOf(StepRecording step, HistoryChanges changes)
    {
        var keys = changes.Missing.Where(request => request.Kind == RequestKind.Model).Select(request => request.Key).ToHashSet();
        var paid = step
            .Journal.Where(line => line is { Kind: JournalKind.Outcome, CostMicroUsd: not null } && keys.Contains(line.Key))
            .ToList();
        return paid.Count == 0 ? null : paid.Sum(line => line.CostMicroUsd) / 1_000_000m;
    }

    private static string ChangeOf(Divergence difference)
    {
        var tool = difference.Call.Split('@')[0];
        if (difference.HasOtherKey)
        {
            return $"would call {tool} with another key";
        }

        if (Number(difference.Recorded) is not { } before || Number(difference.Actual) is not { } now)
        {
            return $"would call {tool} with other arguments";
        }

        // The journal drops trailing zeros.
        var format = before.Scale + now.Scale == 0 ? "F0" : $"F{Math.Max(2, (int)Math.Max(before.Scale, now.Scale))}";
        return $"would {tool} {now.ToString(format, CultureInfo.InvariantCulture)} instead of {before.ToString(format, CultureInfo.InvariantCulture)}";

        static decimal? Number(string json) =>
            decimal.TryParse(json, NumberStyles.Float, CultureInfo.InvariantCulture, out var value) ? value : null;
    }
}
