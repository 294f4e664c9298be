namespace Coordination.Operations;

/// <summary>What a step that stands aside needs of its worker, as SQL over claims named <c>c</c>.</summary>
internal static class StepNeeds
{
    /// <summary>For example <c>contract refund.v2</c>; null where any worker will do.</summary>
    public const string Words = """
        CASE WHEN c.owner IS NULL THEN COALESCE('contract ' || c.needs_contract || COALESCE(', definition ' || c.needs_definition, ''),
          'definition ' || c.needs_definition) END
        """;
}
