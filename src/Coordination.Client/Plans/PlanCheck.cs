using System.ComponentModel;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Validates a plan before it runs and reports all its problems. <c>PLAN_CYCLE</c>: steps depend on each other; <c>ADMISSION_DENIED</c>: unknown agent type;
/// <c>CONTRACT_INVALID</c>: any other problem.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class PlanCheck
{
    /// <summary>The highest limits that a host can be configured with. The host applies its actual limits itself.</summary>
    private static readonly RunLimits Widest = new()
    {
        MaxSteps = 1_000,
        MaxDependencies = 100_000,
        MaxStoredBytes = 16 * 1024 * 1024,
        MaxDeadline = TimeSpan.FromDays(365),
        // Inputs that are too large for a message are stored outside it.
        MaxInputBytes = BodyLimits.Most,
        MaxCompensationInputBytes = BodyLimits.Most,
        MaxPlanInputBytes = BodyLimits.Most,
    };

    /// <summary>Returns the problems for which every host would reject the plan. Only the host can check whether the agent types exist.</summary>
    internal static IReadOnlyList<Problem> BeforeSubmission(RunPlan plan) =>
        Check(plan, [.. (plan.Steps ?? []).SelectMany(AgentTypes).OfType<string>().Distinct(StringComparer.Ordinal)], Widest);

    private static IEnumerable<string?> AgentTypes(PlanStep? step) =>
        [step?.AgentType, step?.Compensation?.AgentType, .. step?.Electorate ?? []];

    /// <summary>Every problem in the plan's order; empty when it may run.</summary>
    public static IReadOnlyList<Problem> Check(RunPlan plan, IReadOnlyCollection<string> knownAgentTypes, RunLimits limits)
    {
        var found = new ProblemList();
        if (plan.Steps is not { Count: > 0 } steps)
        {
            found.Add("plan.steps", "a plan needs at least one step");
            return found.Problems;
        }
        if (plan.Name is not { Length: >= 1 and <= 100 })
            found.Add("plan.name", "the name must have 1 to 100 characters");
        // The checks below walk the graph; a plan too large for them is not walked.
        if (steps.Count > limits.MaxSteps)
        {
            found.Add("plan.steps", $"{steps.Count} steps; at most {limits.MaxSteps} are allowed: split the work into several runs");
            return found.Problems;
        }
        if (steps.Any(s => s?.Id is null))
        {
            found.Add("plan.steps", "every step needs an id");
            return found.Problems;
        }
        plan = InputSources.AsDependencies(plan);
        steps = plan.Steps;
        CheckSizes(plan, limits, found);
        CheckDeadline(plan, limits, found);
        CheckCalls(plan.Calls, found);

        var graph = new PlanGraph(plan);
        var firstPlace = new Dictionary<string, int>(StringComparer.Ordinal);
        for (var i = 0; i < steps.Count; i++)
        {
            var path = $"plan.steps[{i}]";
            if (!IsStepId(steps[i].Id))
                found.Add($"{path}.id", $"'{steps[i].Id}' must be 1 to 64 characters from a-z, 0-9, '-' and '_'");
            if (!firstPlace.TryAdd(steps[i].Id, i))
                found.Add($"{path}.id", $"'{steps[i].Id}' is already the id of plan.steps[{firstPlace[steps[i].Id]}]");
            if (steps[i].Contract == VotePlan.Contract && !VotePlan.Is(plan))
                found.Add($"{path}.contract", $"'{VotePlan.Contract}' is reserved for votes that an agent starts with VoteAsync");
            CheckDependencies(steps[i], path, graph, found);
            CheckInput(steps[i], path, graph, limits, found);
            CheckSeveral(steps[i], path, graph, knownAgentTypes, found);
            CheckWork(steps[i].AgentType, steps[i].TimeoutMs, steps[i].Retry, path, plan, limits, knownAgentTypes, found);
            if (steps[i].Compensation is { } undo)
            {
                var undoPath = $"{path}.compensation";
                CheckWork(undo.AgentType, undo.TimeoutMs, undo.Retry, undoPath, plan, limits, knownAgentTypes, found);
                CheckObject(undo.Input, $"{undoPath}.input", limits.MaxCompensationInputBytes, found);
            }
        }
        foreach (var cycle in graph.Cycles())
            found.Add(ReasonCode.PlanCycle, "plan.steps", $"steps wait for each other: {string.Join(" -> ", cycle)}");
        CheckPivot(plan, graph, found);
        if (LockNames.AreUsed(plan) || plan.HoldMs is not null || steps.Any(step => step.HoldMs is not null))
            found.Problems.AddRange(LockCheck.OfPlanAlone.Problems(plan));
        return found.Problems;
    }

    private static void CheckSizes(RunPlan plan, RunLimits limits, ProblemList found)
    {
        var dependencies = plan.Steps.Sum(s => s.DependsOn?.Count ?? 0);
        if (dependencies > limits.MaxDependencies)
            found.Add("plan.steps", $"{dependencies} dependencies; at most {limits.MaxDependencies} are allowed in one plan");
        var inputs = plan.Steps.Select(s => (s.Id, Bytes: (long)JsonSize.Of(s.Input) + JsonSize.Of(s.Compensation?.Input))).ToList();
        var bytes = inputs.Sum(input => input.Bytes);
        if (bytes > limits.MaxPlanInputBytes)
        {
            var largest = inputs.MaxBy(input => input.Bytes);
            found.Add(
                "plan.steps",
                $"{bytes} bytes of input; at most {limits.MaxPlanInputBytes} are allowed in one plan, and step '{largest.Id}' has {largest.Bytes} of them: pass a reference instead"
            );
        }
    }

    private static void CheckDeadline(RunPlan plan, RunLimits limits, ProblemList found)
    {
        if (plan.DeadlineMs is { } deadline && (deadline < 1 || deadline > limits.MaxDeadline.TotalMilliseconds))
            found.Add(
                "plan.deadlineMs",
                $"{deadline} must be from 1 to {limits.MaxDeadline.TotalMilliseconds:0} ({LimitDetails.MaxDeadlineSetting})"
            );
    }

    /// <summary>A value above the host's ceiling is valid: the host caps it.</summary>
    private static void CheckCalls(CallLimits? calls, ProblemList found)
    {
        if (calls?.Depth is < 1 or > RunLimits.AbsoluteMaxDepth)
            found.Add("plan.calls.depth", $"{calls.Depth} must be from 1 to {RunLimits.AbsoluteMaxDepth}");
        if (calls?.Runs is < 1 or > RunLimits.AbsoluteMaxDescendants)
            found.Add("plan.calls.runs", $"{calls.Runs} must be from 1 to {RunLimits.AbsoluteMaxDescendants}");
    }

    private static void CheckDependencies(PlanStep step, string path, PlanGraph graph, ProblemList found)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < (step.DependsOn?.Count ?? 0); i++)
        {
            var (dependency, place) = (step.DependsOn![i], $"{path}.dependsOn[{i}]");
            if (dependency is null || !graph.Knows(dependency))
                found.Add(place, $"there is no step '{dependency}'{Nearest.Hint(dependency, graph.Ids)}");
            else if (dependency == step.Id)
                found.Add(ReasonCode.PlanCycle, place, $"a step cannot wait for itself: {step.Id} -> {step.Id}");
            else if (!seen.Add(dependency))
                found.Add(place, $"'{dependency}' is named twice");
        }
    }

    private static void CheckInput(PlanStep step, string path, PlanGraph graph, RunLimits limits, ProblemList found)
    {
        CheckObject(step.Input, $"{path}.input", limits.MaxInputBytes, found);
        CheckObject(step.OmittedInput, $"{path}.omittedInput", OmittedInput.MaxBytes, found);
        if (step.InputFrom is not { Count: > 0 } sources)
            return;
        foreach (var (name, source) in sources)
        {
            var place = $"{path}.inputFrom.{name}";
            var (from, pointer) = StepInput.Split(source ?? "");
            if (!graph.Knows(from))
                found.Add(place, $"there is no step '{from}'{Nearest.Hint(from, graph.Ids)}");
            else if (from == step.Id)
                found.Add(place, "a step cannot take input from its own output");
            if (JsonPointer.Fault(pointer) is { } fault)
                found.Add(place, fault);
            if (name == BodyReference.Member)
                found.Add(place, "the name is reserved for values that are stored outside the message: use another name");
            if (step.Input is { ValueKind: JsonValueKind.Object } input && input.TryGetProperty(name, out _))
                found.Add(place, $"'{name}' is also a member of input: keep one of them");
        }
    }

    private static void CheckSeveral(PlanStep step, string path, PlanGraph graph, IReadOnlyCollection<string> known, ProblemList found)
    {
        if (!SeveralAgents.AreAsked(step))
        {
            if (step.Agreement is not null)
                found.Add($"{path}.agreement", "applies only to steps with several agents: set agents or electorate, or remove it");
            return;
        }
        if (step is { Agents: not null, Electorate: not null })
            found.Add($"{path}.agents", "is set together with electorate: keep one of them");
        if (step.Agreement is null)
            found.Add($"{path}.agreement", "is missing: name the ballot policy that decides when the answers differ");
        else if (step.Agreement is { Compare: "fields", Fields: not { Count: > 0 } })
            found.Add($"{path}.agreement.fields", "is missing: list the fields that must be equal");
        if (step.Decision is not null)
            found.Add($"{path}.decision", "must be on a separate step, which acts on the result that the agents agreed on");
        for (var i = 0; i < (step.Electorate?.Count ?? 0); i++)
        {
            if (!known.Contains(step.Electorate![i]))
                found.AddUnknown($"{path}.electorate[{i}]", step.Electorate[i], Nearest.Hint(step.Electorate[i], known));
        }
        if (step.Electorate is { } named && !named.Contains(step.AgentType, StringComparer.Ordinal))
            found.Add($"{path}.agentType", $"'{step.AgentType}' must be listed in electorate");
        for (var i = 1; i <= SeveralAgents.AgentTypes(step).Count; i++)
        {
            var id = SeveralAgents.IdOf(step, i);
            if (graph.Knows(id))
                found.Add($"{path}.id", $"the plan has a step '{id}', which conflicts with the id generated for agent {i} of this step");
            if (id.Length > 64)
                found.Add($"{path}.id", "must have at most 61 characters: a number is added for each agent");
        }
    }

    private static void CheckObject(JsonElement? input, string path, int maxBytes, ProblemList found)
    {
        if (input is not { } element)
            return;
        if (element.ValueKind != JsonValueKind.Object)
            found.Add(path, $"must be a JSON object, not {element.ValueKind.ToString().ToLowerInvariant()}");
        if (JsonSize.Of(element) is var bytes && bytes > maxBytes)
            found.Add(path, $"{bytes} bytes; at most {maxBytes} are allowed: pass a reference instead");
    }

    private static void CheckWork(
        string agentType,
        long? timeoutMs,
        RetryPolicy? retry,
        string path,
        RunPlan plan,
        RunLimits limits,
        IReadOnlyCollection<string> known,
        ProblemList found
    )
    {
        if (agentType is null || !known.Contains(agentType))
        {
            var list = known.Count == 0 ? "none has announced itself yet" : $"known types: {Listed(known)}";
            found.AddUnknown($"{path}.agentType", agentType, $"{Nearest.Hint(agentType, known)}; {list}");
        }
        var deadlineMs = plan.DeadlineMs ?? (long)limits.DefaultDeadline.TotalMilliseconds;
        if (timeoutMs is < 1)
            found.Add($"{path}.timeoutMs", $"{timeoutMs} must be at least 1");
        else if (timeoutMs > deadlineMs)
            found.Add($"{path}.timeoutMs", $"{timeoutMs} is more than the run's deadline of {deadlineMs} ms");
        if (retry is null)
            return;
        if (retry.MaxAttempts is < 1 or > 20)
            found.Add($"{path}.retry.maxAttempts", $"{retry.MaxAttempts} must be from 1 to 20");
        if (retry.BaseDelayMs is < 0 or > 3_600_000)
            found.Add($"{path}.retry.baseDelayMs", $"{retry.BaseDelayMs} must be from 0 to 3600000");
        if (retry.MaxDelayMs is < 0 or > 86_400_000)
            found.Add($"{path}.retry.maxDelayMs", $"{retry.MaxDelayMs} must be from 0 to 86400000");
    }

    private static void CheckPivot(RunPlan plan, PlanGraph graph, ProblemList found)
    {
        string? pivot = null;
        for (var i = 0; i < plan.Steps.Count; i++)
        {
            if (plan.Steps[i].Pivot is not true)
                continue;
            if (pivot is not null)
                found.Add($"plan.steps[{i}].pivot", $"'{pivot}' is already the pivot: a plan has at most one point of no return");
            if (plan.Steps[i].Optional is true)
                found.Add($"plan.steps[{i}].pivot", "the pivot cannot be optional: it decides whether a failed run is compensated");
            pivot ??= plan.Steps[i].Id;
        }
        if (pivot is null)
            return;
        for (var i = 0; i < plan.Steps.Count; i++)
        {
            var step = plan.Steps[i];
            if (step.Compensation is not null && (step.Id == pivot || graph.Before(step.Id).Contains(pivot)))
                found.Add($"plan.steps[{i}].compensation", $"never used: nothing is compensated after the pivot '{pivot}' has completed");
        }
    }

    private static string Listed(IReadOnlyCollection<string> names)
    {
        const int shown = 20;
        var list = string.Join(", ", names.Order(StringComparer.Ordinal).Take(shown));
        return names.Count <= shown ? list : $"{list} and {names.Count - shown} more";
    }

    private static bool IsStepId(string id) =>
        id.Length is >= 1 and <= 64 && id.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '-' or '_');

    private sealed class ProblemList
    {
        public List<Problem> Problems { get; } = [];

        public void Add(string path, string message) => Add(ReasonCode.ContractInvalid, path, message);

        public void AddUnknown(string path, string? agentType, string hint)
        {
            Add(ReasonCode.AdmissionDenied, path, $"there is no agent type '{agentType}'{hint}");
            Problems[^1] = Problems[^1] with { UnknownAgentType = agentType ?? "" };
        }

        public void Add(string code, string path, string message) =>
            Problems.Add(
                new Problem
                {
                    Code = code,
                    Path = path,
                    Message = message,
                }
            );
    }
}
