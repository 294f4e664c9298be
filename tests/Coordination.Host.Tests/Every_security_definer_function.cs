using Npgsql;

namespace Coordination.Host.Tests;

/// <summary>The functions come from <c>pg_proc</c>, and are called with null arguments: each must check its caller before anything else.</summary>
[Trait("needs", "servers"), Trait("kind", "security"), Trait("req", "REG-09")]
[Collection(SharedTeamInstallation.Name)]
public sealed class Every_security_definer_function(TeamInstallation installation) : IAsyncDisposable
{
    private const string Definers = "pg_proc WHERE pronamespace = 'coordination'::regnamespace AND prosecdef";
    private const string AppRights = "SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA coordination";

    private readonly NpgsqlDataSource owner = NpgsqlDataSource.Create(installation.Owner);
    private readonly List<(string Name, NpgsqlDataSource Source)> roles = [];

    public async ValueTask DisposeAsync()
    {
        foreach (var (name, source) in roles)
        {
            await source.DisposeAsync();
            await owner.ReadAsync($"DROP OWNED BY \"{name}\"; DROP ROLE \"{name}\"");
        }
        await owner.DisposeAsync();
    }

    [Theory]
    [InlineData("nobody")]
    [InlineData("team-unregistered")]
    public async Task Refuses_a_role_without_table_privileges(string name) =>
        (await CallAllAsync(await RoleAsync(name, "USAGE ON SCHEMA coordination"))).Admitted.ShouldBeEmpty();

    [Fact]
    public async Task Refuses_the_backup_role_if_it_can_write()
    {
        var calls = await CallAllAsync(await RoleAsync("backup", "pg_read_all_data"), "provolatile = 'v'");

        // These readers are volatile because one reads the clock, and the other copies a run's history into its feed.
        calls.Admitted.ShouldBe(["backend_read", "feed_read"]);
    }

    [Fact]
    public async Task Shows_a_reporting_role_no_more_than_its_views()
    {
        var run = Guid.NewGuid();
        var cost = $"SELECT '' WHERE coordination.cost_of_run('{run}') IS NOT NULL";
        await owner.ReadAsync(
            $"INSERT INTO coordination.run_chain VALUES (gen_random_uuid(), '{run}', '{run}', 'child', '', NULL, 0, now())"
        );
        var runs = await RoleAsync("runs", "SELECT ON coordination.coord_v1_runs");
        var more = await RoleAsync("more", "SELECT ON coordination.coord_v1_records, coordination.coord_v1_run_costs");

        (await CallAllAsync(runs)).Admitted.ShouldBe(["cost_of_run"]);
        (await runs.ReadAsync(cost)).ShouldBeEmpty();
        (await CallAllAsync(more)).Admitted.ShouldBe(["cost_of_run", "record_check", "record_read"]);
        (await more.ReadAsync(cost)).ShouldNotBeEmpty();
    }

    [Fact]
    public async Task Admits_a_role_with_the_shipped_privileges() =>
        (await CallAllAsync(await RoleAsync("app", AppRights))).Refused.ShouldBeEmpty();

    [Fact]
    public async Task That_workers_call_admits_a_login_that_has_set_a_role_which_may_claim_steps()
    {
        await RoleAsync("workers", "SELECT, UPDATE ON coordination.step_claim");
        var login = await RoleAsync("member", "USAGE ON SCHEMA coordination");
        var (member, workers) = (installation.NameOf("member"), installation.NameOf("workers"));
        await owner.ReadAsync(
            $"ALTER ROLE \"{member}\" NOINHERIT; GRANT \"{workers}\" TO \"{member}\"; ALTER ROLE \"{member}\" SET role = '{workers}'"
        );

        (await CallAllAsync(login, "proname ~ '^(backend|budget|charge|fencing|model)'")).Refused.ShouldBeEmpty();
    }

    [Fact]
    public async Task Fixes_its_search_path_and_is_not_public_if_it_is_a_trigger() =>
        (
            await owner.ReadAsync(
                $"""
                SELECT proname FROM {Definers} AND (('search_path=pg_catalog, pg_temp' = ANY (proconfig)) IS NOT TRUE
                    OR prorettype = 'trigger'::regtype AND has_function_privilege('public', oid, 'EXECUTE'))
                """
            )
        ).ShouldBeEmpty();

    private async Task<NpgsqlDataSource> RoleAsync(string prefix, string grant)
    {
        var name = installation.NameOf(prefix);
        await owner.ReadAsync(
            $"CREATE ROLE \"{name}\" LOGIN PASSWORD '{name}'; GRANT USAGE ON SCHEMA coordination TO \"{name}\"; GRANT {grant} TO \"{name}\""
        );
        var source = NpgsqlDataSource.Create(
            new NpgsqlConnectionStringBuilder(installation.Owner)
            {
                Username = name,
                Password = name,
                Pooling = true,
            }
        );
        roles.Add((name, source));
        return source;
    }

    private async Task<(List<string> Admitted, List<string> Refused)> CallAllAsync(NpgsqlDataSource role, string condition = "TRUE")
    {
        var calls = await owner.ReadAsync(
            $"""
            SELECT format('%s(%s)', proname, (SELECT string_agg('NULL::' || format_type(a, NULL), ', ') FROM unnest(proargtypes) AS a))
            FROM {Definers} AND prorettype <> 'trigger'::regtype AND {condition} ORDER BY proname
            """
        );
        calls.ShouldNotBeEmpty();
        var (admitted, refused) = (new List<string>(), new List<string>());
        foreach (var call in calls)
        {
            var error = await Xunit.Record.ExceptionAsync(() => role.ReadAsync($"SELECT '' FROM coordination.{call}"));
            var isRefused = error is PostgresException { SqlState: PostgresErrorCodes.InsufficientPrivilege };
            (isRefused ? refused : admitted).Add(call.Split('(')[0]);
        }
        return (admitted, refused);
    }
}
