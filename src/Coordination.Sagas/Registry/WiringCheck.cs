using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Sagas.Runs;

namespace Coordination.Sagas.Registry;

/// <summary>The schemas of one contract of an agent type.</summary>
internal sealed record KnownSchema(string Contract, JsonElement? Input, JsonElement? Output);

/// <summary>
/// Finds the pointers, input members and policies of a plan that cannot resolve. It reports only what fails under every known schema of a step's agent type, and
/// passes what a schema leaves open. Pure.
/// </summary>
/// <param name="schemasOf">Returns the known schemas of an agent type.</param>
/// <param name="policies">The ballot policies; null if another process may host them.</param>
internal sealed class WiringCheck(Func<string, IEnumerable<KnownSchema>> schemasOf, IReadOnlyCollection<string>? policies)
{
    public IEnumerable<Problem> Problems(RunPlan plan)
    {
        var schemas = plan.Steps.ToDictionary(step => step.Id, SchemasOf, StringComparer.Ordinal);
        foreach (var (index, step) in plan.Steps.Index())
        {
            var faults = InputFaults(step, schemas[step.Id]).Concat(PointerFaults(step, schemas)).Concat(PolicyFaults(step));
            foreach (var (member, fault) in faults)
                yield return new Problem
                {
                    Code = ReasonCode.ContractInvalid,
                    Path = $"plan.steps[{index}].{member}",
                    Message = $"step '{step.Id}': {fault}",
                };
        }
    }

    /// <summary>Names the contracts that no known worker of their agent type serves. Such a step waits, which is right if its worker is about to be deployed.</summary>
    public IEnumerable<string> UnservedContracts(RunPlan plan) =>
        from step in plan.Steps
        where step is { Contract: not (null or VotePlan.Contract), Electorate: null }
        let served = schemasOf(step.AgentType).Select(schema => schema.Contract).Distinct(StringComparer.Ordinal).ToList()
        where served.Count > 0 && !served.Contains(step.Contract, StringComparer.Ordinal)
        select $"step '{step.Id}' waits, because no worker has announced the contract '{step.Contract}'{Nearest.Hint(step.Contract!, served)}";

    /// <summary>Whether a step goes unchecked because its agent type or its contract is unknown.</summary>
    public bool HasUnknownContract(RunPlan plan) =>
        plan.Steps.Any(step => step is { Contract: not VotePlan.Contract, Electorate: null } && SchemasOf(step).Count == 0);

    private List<KnownSchema> SchemasOf(PlanStep step) =>
        step.Electorate is null
            ? [.. schemasOf(step.AgentType).Where(schema => step.Contract is null || schema.Contract == step.Contract)]
            : [];

    private static IEnumerable<(string, string)> InputFaults(PlanStep step, List<KnownSchema> schemas)
    {
        if (schemas.Count == 0 || (step.Input is { } whole && BodyReference.Of(whole) is not null))
            yield break;
        var given = step.Input is { ValueKind: JsonValueKind.Object } input ? input.EnumerateObject().ToList() : [];
        var wired = step.InputFrom?.Keys ?? [];
        foreach (
            var name in given.Where(member => member.Value.ValueKind != JsonValueKind.Null).Select(member => member.Name).Concat(wired)
        )
        {
            if (Lacking(schemas.Select(schema => schema.Input), [name]) is { } fault)
                yield return ("input", $"the input of agent type '{step.AgentType}' {fault}");
        }
        var required = schemas
            .Select(schema => Required(schema.Input))
            .Aggregate((some, others) => some.Intersect(others, StringComparer.Ordinal));
        foreach (var name in required.Except(given.Select(member => member.Name).Concat(wired), StringComparer.Ordinal))
            yield return ("input", $"agent type '{step.AgentType}' requires the input member '{name}'");
    }

    private static IEnumerable<(string, string)> PointerFaults(PlanStep step, Dictionary<string, List<KnownSchema>> schemas)
    {
        foreach (var (name, source) in step.InputFrom ?? Enumerable.Empty<KeyValuePair<string, string>>())
        {
            var (from, pointer) = StepInput.Split(source);
            if (
                schemas.GetValueOrDefault(from) is [_, ..] known
                && Lacking(known.Select(schema => schema.Output), JsonPointer.Tokens(pointer)) is { } fault
            )
                yield return ($"inputFrom.{name}", $"'{source}' cannot resolve, because the output of step '{from}' {fault}");
        }
    }

    private IEnumerable<(string, string)> PolicyFaults(PlanStep step) =>
        from use in ((string Member, string? Policy)[])
            [("decision.policy", step.Decision?.Policy), ("agreement.policy", step.Agreement?.Policy)]
        where use.Policy is not null && policies?.Contains(use.Policy, StringComparer.Ordinal) is false
        select (
            use.Member,
            $"the host has no policy '{use.Policy}' in its consensus file or in AddConsensus{Nearest.Hint(use.Policy!, policies!)}{KnownPolicies(step)}"
        );

    private string KnownPolicies(PlanStep step) =>
        step.Contract == VotePlan.Contract && policies is { Count: > 0 } ? $"; known policies: {string.Join(", ", policies.Take(20))}" : "";

    /// <summary>Says which member of the path is missing, if no schema has the path.</summary>
    private static string? Lacking(IEnumerable<JsonElement?> schemas, string[] path) =>
        schemas.Select(schema => Lacking(schema, path)).ToList() is var faults && !faults.Contains(null) ? faults[0] : null;

    private static string? Lacking(JsonElement? schema, string[] path)
    {
        foreach (var token in path)
        {
            var properties = Keyword(schema, "properties");
            var member = Keyword(properties, token);
            if (
                member is null
                && Keyword(schema, "additionalProperties") is { ValueKind: JsonValueKind.False }
                && (Keyword(schema, "patternProperties") ?? Keyword(schema, "anyOf")) is null
            )
            {
                List<string> names = properties is { ValueKind: JsonValueKind.Object } known
                    ? [.. known.EnumerateObject().Select(one => one.Name)]
                    : [];
                return $"has no member '{token}'{Nearest.Hint(token, names)}";
            }
            schema = member ?? (Keyword(schema, "prefixItems") is null ? Keyword(schema, "items") : null);
        }
        return null;
    }

    private static IEnumerable<string> Required(JsonElement? schema) =>
        Keyword(schema, "required") is { ValueKind: JsonValueKind.Array } names
            ? names.EnumerateArray().Where(name => name.ValueKind == JsonValueKind.String).Select(name => name.GetString()!)
            : [];

    private static JsonElement? Keyword(JsonElement? schema, string name) =>
        schema is { ValueKind: JsonValueKind.Object } keywords && keywords.TryGetProperty(name, out var value) ? value : null;
}
