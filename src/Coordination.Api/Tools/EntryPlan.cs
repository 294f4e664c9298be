using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;

namespace Coordination.Api;

/// <summary>Builds the plan of an entry, and validates it as the host validates a submission.</summary>
internal static class EntryPlan
{
    /// <summary>The members of an entry that go into its plan.</summary>
    public static readonly string[] PlanMembers = ["budget", "deadlineMs", "calls"];

    /// <summary>The members of an entry with an agent type that go into its only step.</summary>
    public static readonly string[] StepMembers = ["contract", "locks", "records", "holdMs", "retry", "timeoutMs", "decision"];

    /// <summary>Returns null if the plan is invalid.</summary>
    /// <param name="entry">An entry, or a request with limits.</param>
    /// <param name="name">The name of a plan that is not written out.</param>
    /// <param name="agentType">The agent type of its only step; null if the entry has a plan.</param>
    /// <param name="problems">Gets the faults, with their places in the entry.</param>
    public static RunPlan? Read(StrictObject entry, string name, JsonElement? agentType, List<Problem> problems)
    {
        var step = new OrderedDictionary<string, object?>(StringComparer.Ordinal) { ["id"] = "call", ["agentType"] = agentType };
        foreach (var member in StepMembers.Where(member => entry.Json(member) is not null))
            step[member] = entry.Json(member);
        if (JsonSerializer.SerializeToNode(entry.Json("plan") ?? ToolJson.Of(new { name, steps = new[] { step } })) is not JsonObject plan)
        {
            entry.Fault("plan", "must be an object, a plan");
            return null;
        }
        foreach (var limit in PlanMembers.Where(limit => entry.Json(limit) is not null))
        {
            if (!plan.TryAdd(limit, JsonSerializer.SerializeToNode(entry.Json(limit))))
                entry.Fault(limit, "is also set in the plan: keep one");
        }
        var contract = ContractCatalog.Find("run.submit.v2")!;
        var message = JsonSerializer.SerializeToUtf8Bytes(
            new
            {
                runId = Guid.AllBitsSet,
                plan,
                requester = name,
            },
            ToolJson.Options
        );
        var reading = ContractReader.Read(contract.Id, $"{contract.Minor}", message, BodyLimits.WholeMessage);
        var read = reading.Ok ? ((SubmitRun)reading.Message!).Plan : null;
        var found = read is null
            ? reading.Problems
            : PlanCheck.BeforeSubmission(read with { Steps = [.. read.Steps.Select(one => WithSampleNames(one, entry))] });
        problems.AddRange(found.Select(problem => InFile(entry, problem)));
        return found.Count == 0 ? read : null;
    }

    /// <summary>Fills the placeholders that a caller's input fills later, so that the rest of each name can be checked now.</summary>
    private static PlanStep WithSampleNames(PlanStep step, StrictObject entry)
    {
        return step with { Locks = step.Locks?.Select(Sample).ToList(), Records = step.Records?.Select(Sample).ToList() };

        string Sample(string template) =>
            LockNames.TemplateFault(template) is not null
                ? template
                : LockNames
                    .Pointers(template)
                    .Where(IsFromCaller)
                    .Aggregate(template, (name, pointer) => name.Replace($"{{{pointer}}}", "0", StringComparison.Ordinal));

        bool IsFromCaller(string pointer) =>
            entry.Json("plan") is null
            || entry.Json("arguments")?.At(step.Id).At(JsonPointer.Tokens(pointer)[0]).ValueKind is JsonValueKind.String;
    }

    private static Problem InFile(StrictObject entry, Problem problem)
    {
        var prefix =
            entry.Json("plan") is null && problem.Path.StartsWith("plan.steps[0].", StringComparison.Ordinal) ? "plan.steps[0]."
            : PlanMembers.Any(limit => entry.Json(limit) is not null && problem.Path.StartsWith($"plan.{limit}", StringComparison.Ordinal))
                ? "plan."
            : "";
        var path = entry.Place(problem.Path[prefix.Length..]);
        var rule = problem.Message.StartsWith(problem.Path, StringComparison.Ordinal)
            ? problem.Message[problem.Path.Length..]
            : $": {problem.Message}";
        return problem with { Path = path, Message = $"{path}{rule.TrimEnd('.')}." };
    }
}
