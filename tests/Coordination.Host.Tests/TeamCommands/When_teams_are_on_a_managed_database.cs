using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Coordination.Host.CommandLine;
using Coordination.Testing;
using Npgsql;

namespace Coordination.Host.Tests.TeamCommands;

[Trait("needs", "servers"), Trait("kind", "security"), Trait("req", "REG-09")]
[Trait("depends", "server-version"), Trait("depends", "server-start")]
[Collection(WithTwoInstallations.Name)]
[Trait("tier", "wide")]
public sealed class When_teams_are_on_a_managed_database(TwoInstallations servers)
{
    private readonly string team = TwoInstallations.NewName();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private Installation Staging => servers.Staging;

    [Theory]
    [InlineData("rotate")]
    [InlineData("remove")]
    public async Task An_owner_who_may_not_alter_the_role_changes_nothing_and_learns_the_statement(string command)
    {
        var owner = new NpgsqlConnectionStringBuilder(Staging.Owner).Username;
        var login = await (Staging with { Owner = Staging.Superuser }).AddAsync(team);
        var needsAdmin = await Staging.ExecuteAsync("SELECT current_setting('server_version_num')::int >= 160000") is true;
        await Staging.ExecuteAsync(needsAdmin ? $"REVOKE \"{login.Name}\" FROM {owner}" : $"ALTER ROLE {owner} NOCREATEROLE");

        var typed = await Staging.TeamsAsync(command, team);
        await Staging.ExecuteAsync($"ALTER ROLE {owner} CREATEROLE");

        typed.ShouldExitWith(ExitCode.Failed);
        await login.ShouldWorkAsync();
        typed.Error.ShouldContain(needsAdmin ? "WITH ADMIN OPTION" : "CREATEROLE");
    }

    [Fact]
    public async Task The_owner_can_rotate_and_remove_a_team_that_a_superuser_created_from_printed_statements()
    {
        await Staging.ExecutePrintedAsync(await Staging.WithoutManagementAsync("add", team, "--print"));

        await Staging.LoginOf(await Staging.TeamsAsync("rotate", team)).ShouldWorkAsync();
        (await Staging.TeamsAsync("remove", team)).ShouldSucceed();
    }

    [Fact]
    public async Task A_role_that_does_not_own_the_tables_changes_nothing()
    {
        await Staging.ExecuteAsync($"CREATE ROLE {team} LOGIN CREATEROLE PASSWORD 'other' IN ROLE pg_read_all_data, pg_write_all_data");
        var other = new NpgsqlConnectionStringBuilder(Staging.Owner) { Username = team, Password = "other" };

        (await (Staging with { Owner = other.ConnectionString }).TeamsAsync("add", team)).ShouldExitWith(ExitCode.Failed);

        (await servers.HasUserAsync(team)).ShouldBeFalse();
    }

    [Fact]
    public async Task The_first_team_warns_that_dumps_by_other_roles_need_an_option()
    {
        var database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
        (await Typed.RunAsync("migrate", "--database", database)).ShouldSucceed();

        var first = await Typed.RunAsync("teams", "add", team, "--database", database);
        var second = await Typed.RunAsync("teams", "add", TwoInstallations.NewName(), "--database", database);

        first.ShouldSucceed().Error.ShouldContain("--enable-row-security");
        first.Out.ShouldNotContain("--enable-row-security");
        second.ShouldSucceed().Error.ShouldNotContain("--enable-row-security");
    }

    [Fact]
    public async Task A_password_is_never_sent_in_plain_text_without_TLS()
    {
        var typed = await Staging.TeamsAsync("add", team, "--plain-password");

        typed.ShouldExitWith(ExitCode.Usage).Error.ShouldContain("TLS");
        (await servers.HasUserAsync(team)).ShouldBeFalse();
    }

    [Fact]
    public async Task A_password_is_sent_in_plain_text_over_TLS_on_request()
    {
        const string Password = @"it's $$ \ é😀";
        await using var server = await TestServers.StartDedicatedPostgresAsync(Cancel);
        var database = await EnableTlsAsync(server);
        (await Typed.RunAsync("migrate", "--database", database)).ShouldSucceed();
        var folder = Directory.CreateTempSubdirectory("coordination-passwords-");
        await File.WriteAllTextAsync(Path.Combine(folder.FullName, "broker"), "unused");
        await File.WriteAllTextAsync(Path.Combine(folder.FullName, "database"), Password);

        // The server can store an MD5 hash only if it received the password itself.
        var hashing = $"{database};Options=-c password_encryption=md5";
        var added = await Typed.RunAsync("teams", "add", team, "--plain-password", "--passwords", folder.FullName, "--database", hashing);
        folder.Delete(recursive: true);

        added.ShouldSucceed();
        await ShouldBeStoredAsync(Password);
        var rotated = await Typed.RunAsync("teams", "rotate", team, "--plain-password", "--database", hashing, "--json");
        await ShouldBeStoredAsync(rotated.ShouldSucceed().Json.GetProperty("passwords").GetProperty("database").GetString()!);

        async Task ShouldBeStoredAsync(string password)
        {
            await using var source = NpgsqlDataSource.Create(database);
            await using var command = source.CreateCommand(
                $"SELECT rolpassword = 'md5' || md5($1 || rolname) FROM pg_authid WHERE rolname = 'team-{team}'"
            );
            command.Parameters.AddWithValue(password);
            (await command.ExecuteScalarAsync(Cancel)).ShouldBe(true);
        }
    }

    /// <returns>A connection string that requires TLS.</returns>
    private static async Task<string> EnableTlsAsync(PostgresServer server)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            TimeProvider.System.GetUtcNow().AddDays(-1),
            TimeProvider.System.GetUtcNow().AddDays(1)
        );
        await using var connection = new NpgsqlConnection(server.ConnectionString);
        await connection.OpenAsync(Cancel);
        foreach (
            var (file, pem) in new[] { ("server.crt", certificate.ExportCertificatePem()), ("server.key", key.ExportPkcs8PrivateKeyPem()) }
        )
            await connection.ExecuteAsync($"COPY (SELECT unnest(string_to_array('{pem}', E'\\n'))) TO PROGRAM 'umask 077; cat > {file}'");
        await connection.ExecuteAsync("ALTER SYSTEM SET ssl = on");
        await connection.ExecuteAsync("SELECT pg_reload_conf()");
        await Eventually.Until(async () => await connection.ExecuteAsync("SHOW ssl") is "on", TwoInstallations.Deadline, "TLS", Cancel);
        return $"{server.ConnectionString};SSL Mode=Require";
    }
}
