using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Sagas.Registry;
using Coordination.Sagas.Runs;

namespace Coordination.TestHost;

/// <summary>Checks an input that depends on unfinished steps against the schemas of the build's agents.</summary>
internal sealed class PendingInput(StepPredictor predictor, RunRecording run)
{
    /// <summary>Returns why the step will not get an input that it can read; null if nothing says so.</summary>
    public string? FaultOf(StepRecording step, WiringRecording wiring)
    {
        var known = JsonElement.Parse(wiring.Known);
        var plan = new RunPlan
        {
            Name = run.Name,
            Steps =
            [
                Planned(step) with
                {
                    Input = known,
                    InputFrom = wiring.InputFrom,
                },
                .. run.Steps.Where(other => other.Id != step.Id).Select(Planned),
            ],
        };
        var check = new WiringCheck(type => SchemasOf(type, contract: null), policies: null);
        if (
            check.Problems(plan).FirstOrDefault() is { Path: { } path } problem
            && path.StartsWith("plan.steps[0].", StringComparison.Ordinal)
        )
        {
            return problem.Message;
        }

        var given = known
            .EnumerateObject()
            .Select(member => (member.Name, Types: new List<string> { Schemas.TypeOf(member.Value) }))
            .Concat(wiring.InputFrom.Select(source => (Name: source.Key, Types: TypesAt(source.Value))));
        return (
            from member in given
            let wanted = TypesIn(step, schema => Schemas.At(schema.Input, member.Name))
            where member.Types.Count > 0 && wanted.Count > 0 && !member.Types.Intersect(wanted).Any()
            select $"The input member '{member.Name}' is of type {member.Types[0]}, and the agent needs {wanted[0]}."
        ).FirstOrDefault();
    }

    private static PlanStep Planned(StepRecording step) =>
        new()
        {
            Id = step.Id,
            AgentType = step.AgentType,
            Contract = step.Contract,
        };

    private List<string> TypesAt(string source)
    {
        var (id, pointer) = StepInput.Split(source);
        return run.Steps.FirstOrDefault(step => step.Id == id) is { } producer
            ? TypesIn(producer, schema => Schemas.At(schema.Output, JsonPointer.Tokens(pointer)))
            : [];
    }

    /// <summary>Returns the JSON types that any version allows; none if a version leaves them open.</summary>
    private List<string> TypesIn(StepRecording step, Func<KnownSchema, JsonElement?> part)
    {
        var versions = SchemasOf(step.AgentType, step.Contract).Select(schema => Schemas.Types(part(schema))).ToList();
        return versions.Exists(types => types.Count == 0) ? [] : [.. versions.SelectMany(types => types)];
    }

    private IEnumerable<KnownSchema> SchemasOf(string agentType, string? contract) =>
        predictor
            .VersionsFor(agentType, contract)
            .Select(agent => new KnownSchema(agent.Contract, agent.Adapter.Schemas?.Input, agent.Adapter.Schemas?.Output));
}
