using System.Collections.Immutable;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>Checks the locks and records of a plan: on submission as far as its names are known, and each step's again when its input is complete.</summary>
/// <param name="outer">The holder above the run; null if there is none.</param>
/// <param name="submitter">The login of the team that submitted the run; null if no team did.</param>
/// <param name="teams">All teams.</param>
internal sealed class LockCheck(LockScope? outer, string? submitter, IEnumerable<Team> teams)
{
    /// <summary>Checks what can be known from the plan alone.</summary>
    public static LockCheck OfPlanAlone { get; } = new(outer: null, submitter: null, []);

    /// <summary>Returns the problems of all names that do not depend on an earlier step's output.</summary>
    public IEnumerable<Problem> Problems(RunPlan plan)
    {
        List<Problem> problems = [.. Form("plan", plan.Locks?.Count ?? 0, plan.HoldMs)];
        foreach (var (path, name) in Listed("plan.locks", plan.Locks))
        {
            var fault =
                LockNames.Fault(name)
                ?? (
                    name.AsSpan().ContainsAny('{', '}')
                        ? $"{LockNames.Quoted(name)} has a brace, but a run has no input to fill in: write the whole name, or lock a step instead"
                        : null
                );
            if ((fault is null ? Refusal(path, name, isRecord: false, outer, Teams()) : Invalid(path, fault)) is { } problem)
            {
                problems.Add(problem);
            }
        }

        // The steps of a run with invalid names are checked without them, so that one mistake is reported once.
        var scope = problems.Count == 0 ? ScopeOfSteps(plan, Guid.Empty, outer) : null;
        foreach (var (index, step) in plan.Steps.Index())
        {
            var path = $"plan.steps[{index}]";
            problems.AddRange(Form(path, (step.Locks?.Count ?? 0) + (step.Records?.Count ?? 0), step.HoldMs));
            if (LockNames.AreUsed(step) && SeveralAgents.AreAsked(step))
            {
                problems.Add(
                    Invalid(
                        path,
                        "a step with several agents cannot have locks or records: put them on the run, or on a step that uses the result"
                    )
                );
            }

            problems.AddRange(Resolve(step, index, scope, step.Input, isComplete: false).Problems);
        }

        return problems;
    }

    /// <summary>Returns the holder above the steps of a run: the run itself if it has locks.</summary>
    public static LockScope? ScopeOfSteps(RunPlan plan, Guid runId, LockScope? outer) =>
        plan.Locks is { Count: > 0 } names ? new LockScope($"{outer?.Path}{runId:N}/", Sorted(names), outer?.Records ?? []) : outer;

    /// <summary>Builds a step's names from its input.</summary>
    /// <param name="step">The step.</param>
    /// <param name="index">Its position in the plan as submitted.</param>
    /// <param name="scope">The holder above it.</param>
    /// <param name="input">Its input.</param>
    /// <param name="isComplete">Whether the input includes the members from earlier outputs. If not, the names that need them are left out.</param>
    public StepLocks Resolve(PlanStep step, int index, LockScope? scope, JsonElement? input, bool isComplete)
    {
        var (names, records, problems) = (new List<string>(), new List<string>(), new List<Problem>());
        var concerned = Teams(step.AgentType, step.Compensation?.AgentType);
        Add("locks", step.Locks, isRecord: false);
        Add("records", step.Records, isRecord: true);
        return new StepLocks(Sorted(names), Sorted(records), problems);

        void Add(string member, IReadOnlyList<string>? templates, bool isRecord)
        {
            foreach (var (path, template) in Listed($"plan.steps[{index}].{member}", templates))
            {
                if (LockNames.TemplateFault(template) is { } malformed)
                {
                    problems.Add(Invalid(path, malformed));
                    continue;
                }

                if (!isComplete && LockNames.Pointers(template).Any(pointer => IsFromEarlierStep(step, pointer)))
                {
                    continue;
                }

                var (name, fault) = LockNames.Resolve(template, input);
                if ((name is null ? Invalid(path, fault!) : Refusal(path, name, isRecord, scope, concerned)) is { } problem)
                {
                    problems.Add(problem);
                    continue;
                }

                names.Add(name!);
                if (isRecord)
                {
                    records.Add(name!);
                }
            }
        }
    }

    private static bool IsFromEarlierStep(PlanStep step, string pointer) =>
        step.InputFrom?.ContainsKey(JsonPointer.Tokens(pointer)[0]) is true;

    /// <summary>Returns the teams that must have been granted a name: the submitter and the owners of the agent types. A removed submitter has no names.</summary>
    private List<Team> Teams(params string?[] agentTypes)
    {
        List<Team> concerned =
        [
            .. teams.Where(team => team.Login == submitter || team.Types.Intersect(agentTypes, StringComparer.Ordinal).Any()),
        ];
        return submitter is null || concerned.Exists(team => team.Login == submitter)
            ? concerned
            : [new Team { Name = submitter[Team.LoginOf("").Length..] }];
    }

    private static Problem? Refusal(string path, string name, bool isRecord, LockScope? scope, List<Team> concerned) =>
        concerned.Find(team => !team.MayLock(name)) is { } denied
            ? Invalid(
                path,
                $"team '{denied.Name}' may not use {LockNames.Quoted(name)}: an operator grants a prefix of it with '{PrintedCommand.Of("teams add", denied.Name).Flag("locks")}'"
            ) with
            {
                Code = ReasonCode.AdmissionDenied,
            }
        : scope?.Refusal(name, isRecord) is { } refusal ? Invalid(path, refusal)
        : null;

    private static IEnumerable<Problem> Form(string path, int count, long? holdMs)
    {
        if (count > LockNames.Most)
        {
            yield return Invalid(
                $"{path}.locks",
                $"{count} locks and records; at most {LockNames.Most} are allowed: lock one name that stands for the group"
            );
        }

        if (holdMs is not null && count == 0)
        {
            yield return Invalid($"{path}.holdMs", "applies only beside locks or records: add them, or remove it");
        }
    }

    private static IEnumerable<(string Path, string Name)> Listed(string path, IReadOnlyList<string>? names) =>
        (names ?? []).Take(LockNames.Most).Select((name, i) => ($"{path}[{i}]", name));

    private static ImmutableArray<string> Sorted(IEnumerable<string> names) =>
        [.. names.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];

    private static Problem Invalid(string path, string message) =>
        new()
        {
            Code = ReasonCode.ContractInvalid,
            Path = path,
            Message = message,
        };
}

/// <summary>The resolved names of a step.</summary>
/// <param name="Names">Its locks, including its records.</param>
/// <param name="Records">Its records.</param>
/// <param name="Problems">Why the step may not run; empty if it may.</param>
internal sealed record StepLocks(ImmutableArray<string> Names, ImmutableArray<string> Records, IReadOnlyList<Problem> Problems);
