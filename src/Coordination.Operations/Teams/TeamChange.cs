namespace Coordination.Operations;

/// <summary>A team before and after a command.</summary>
/// <param name="Before">Null for a new team.</param>
/// <param name="After">The team as requested.</param>
internal sealed record TeamChange(Team? Before, Team After)
{
    public IReadOnlyList<string> LostTypes => [.. (Before?.Types ?? []).Except(After.Types, StringComparer.Ordinal)];

    public IReadOnlyList<string> GainedTypes => [.. After.Types.Except(Before?.Types ?? [], StringComparer.Ordinal)];

    /// <summary>Whether the team loses any right.</summary>
    public bool Shrinks =>
        Before is not null && (LostTypes.Count > 0 || Before.Tenant != After.Tenant || (Before.ForPeople && !After.ForPeople));

    /// <summary>Returns <see cref="Shrinks"/> as an SQL condition on the stored team, for statements that are printed without reading it.</summary>
    public static string ShrinksTo(Team team) =>
        $"""
            EXISTS (SELECT FROM coordination.team WHERE name = '{team.Name}' AND (tenant <> '{team.Tenant}' OR for_people AND NOT {team.ForPeople}
                OR NOT array_remove(string_to_array(agents || ',' || voters, ','),
                  '') <@ string_to_array('{string.Join(',', team.Types)}', ',')))
            """;
}
