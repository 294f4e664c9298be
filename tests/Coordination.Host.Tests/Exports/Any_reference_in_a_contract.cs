using Coordination.Api.Tests;
using Coordination.Host.Agents;
using Coordination.Host.Exports;

namespace Coordination.Host.Tests.Exports;

[Trait("req", "CTR-14")]
public sealed class Any_reference_in_a_contract
{
    private const int Cases = 200;

    [Fact]
    public void Leads_to_its_definition_in_the_form_for_generators()
    {
        foreach (var schema in Enumerable.Range(0, Cases).Select(seed => new RandomSchema(seed)))
            schema.ShouldBeIn(GeneratorSchema.Of(new("random.v1", schema.Value, Output: null)));
    }

    [Fact]
    public void Is_followed_for_a_module()
    {
        List<Loss> losses = [];

        foreach (var seed in Enumerable.Range(0, Cases))
            new SchemaReader(new RandomSchema(seed, breaks: false).Value, isOutput: false, losses).Read($"{seed}", "Random");

        losses.ShouldNotContain(loss => loss.Reason.Contains("ref", StringComparison.OrdinalIgnoreCase));
    }
}
