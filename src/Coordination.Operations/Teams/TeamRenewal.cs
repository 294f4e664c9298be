using System.Data.Common;
using System.Globalization;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>The part of <c>migrate</c> that gives existing teams the grants and policies of this release. Passwords and connections stay as they are.</summary>
internal sealed class TeamRenewal(StoreDatabase database, IUnitOfWorkFactory units, TeamStore teams) : ISchemaFollowUp
{
    private const string Module = "teams";
    private const int Attempts = 3;

    public async Task<IReadOnlyList<SchemaStep>> PendingAsync(CancellationToken cancellationToken)
    {
        var all = units.Dialect.HasRoles ? await teams.ListAsync(cancellationToken) : [];
        if (all.Count == 0)
            return [];
        var (logins, marker) = (all.Select(team => team.Login), Sql.Raw(TeamGrants.MarkerOf("")));
        // A team whose role is missing, as after a restore without roles, gets its rights from `teams add`.
        var revisions = await units.QueryAsync(
            $"""
            SELECT r.rolname, obj_description(p.oid, 'pg_policy') AS revision FROM pg_roles r
            LEFT JOIN pg_policy p ON p.polrelid = 'coordination.outbox'::regclass AND p.polname = r.rolname || '{marker}'
            WHERE r.rolname {logins:in}
            """,
            row =>
                (
                    Login: row.Text("rolname"),
                    Revision: int.TryParse(row.TextOrNull("revision"), CultureInfo.InvariantCulture, out var n) ? n : 0
                ),
            cancellationToken
        );
        return
        [
            .. all.Where(team => revisions.Any(role => role.Login == team.Login && role.Revision < TableRights.Revision))
                .Select(team => new SchemaStep(Module, team.Name)),
        ];
    }

    public async Task ApplyAsync(SchemaStep step, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                if ((await teams.ListAsync(cancellationToken)).FirstOrDefault(one => one.Name == step.Migration) is { } team)
                    await RenewAsync(team, cancellationToken);
                return;
            }
            catch (DbException error) when (attempt < Attempts && error.SqlState is "40P01" or "55P03" or "40001")
            {
                // Running work held one of the tables, or the team was changed meanwhile.
            }
        }
    }

    private async Task RenewAsync(Team team, CancellationToken cancellationToken)
    {
        // Changing a policy locks its table, and everything else waits behind a statement that waits for that lock.
        string[] begin = ["SET LOCAL lock_timeout = '2s'", TeamRole.LockTeams, Unchanged(team)];
        foreach (var statements in TeamGrants.Renew(team))
            await RunAsync([.. begin, .. statements]);
        // Earlier policies let a team claim any step, and such a claim would still open that step. This can take long, so it holds no table lock.
        await RunAsync([
            $"""
            DELETE FROM coordination.step_claim c WHERE {TableRights.OwnClaims(team)} AND NOT {TableRights.IsAssigned}
                AND (EXISTS (SELECT FROM coordination.run r WHERE r.run_id = c.run_id) OR EXISTS (SELECT FROM coordination.ballot b WHERE b.ballot_id = c.run_id))
            """,
        ]);
        await RunAsync([.. begin, TeamGrants.Mark(team)]);

        Task RunAsync(string[] statements) => database.RunAsync(string.Join(";\n", statements), cancellationToken);
    }

    private static string Unchanged(Team team)
    {
        var (agents, voters) = (string.Join(',', team.Agents), string.Join(',', team.Voters));
        return $"""
            DO $$ BEGIN
                IF NOT EXISTS (SELECT FROM coordination.team WHERE (name, tenant, agents, voters, for_people)
                    = ('{team.Name}', '{team.Tenant}', '{agents}', '{voters}', {team.ForPeople})) THEN
                    RAISE serialization_failure USING MESSAGE = 'Team {team.Name} was changed while its rights were renewed.';
                END IF;
            END $$
            """;
    }
}
