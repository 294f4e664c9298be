using System.Runtime.CompilerServices;
using System.Text;
using Coordination.Host.CommandLine;
using Coordination.Testing;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Containers;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Coordination.Host.Tests;

/// <summary>A database that was made by deploy/postgres, and its tables by <c>migrate</c> as their owner, as Docker Compose does it.</summary>
public sealed class ShippedDatabase : IAsyncLifetime
{
    private const string Password = "a-password-for-this-test";
    private readonly int port = FreePort.Next();
    private IContainer server = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public string As(string role, string password = Password) =>
        $"Host=127.0.0.1;Port={port};Database=coordination;Username={role};Password={password};Pooling=false";

    /// <summary>As somebody does it who has the statements and the superuser's shell.</summary>
    public async Task PsqlAsync(string statements)
    {
        await server.CopyAsync(Encoding.UTF8.GetBytes(statements), "/tmp/statements.sql", ct: Cancel);
        string[] psql = ["psql", "--set", "ON_ERROR_STOP=1", "--username", "postgres", "--dbname", "coordination"];
        var ended = await server.ExecAsync([.. psql, "--file", "/tmp/statements.sql"], Cancel);
        ended.ExitCode.ShouldBe(0, ended.Stdout + ended.Stderr);
    }

    /// <summary>Runs shell commands beside the server, with its own client programs. <c>HOST</c> is that server.</summary>
    public async Task<string> ShellAsync(string commands)
    {
        var script = $"cd /tmp; export PGPASSWORD={Password}\n{commands}"
            .Replace("HOST", "127.0.0.1", StringComparison.Ordinal)
            .Replace("'PASSWORD'", $"'{Password}'", StringComparison.Ordinal);
        var ended = await server.ExecAsync(["bash", "-e", "-o", "pipefail", "-c", script], Cancel);
        ended.ExitCode.ShouldBe(0, commands + ended.Stdout + ended.Stderr);
        return ended.Stdout;
    }

    public async ValueTask InitializeAsync()
    {
        var script = await File.ReadAllBytesAsync(Path.Combine(Root(), "deploy", "postgres", "10-roles.sh"), Cancel);
        server = new ContainerBuilder("postgres:17")
            .WithLogger(NullLogger.Instance)
            .WithPortBinding(port, 5432)
            .WithEnvironment("POSTGRES_PASSWORD", Password)
            .WithResourceMapping(script, FilePath.Of("/docker-entrypoint-initdb.d/10-roles.sh"))
            .WithResourceMapping(Encoding.UTF8.GetBytes(Password), FilePath.Of("/run/coordination/database-owner"))
            .WithResourceMapping(Encoding.UTF8.GetBytes(Password), FilePath.Of("/run/coordination/database-app"))
            .Build();
        await server.StartAsync(Cancel);
        await Eventually.Until(
            async () =>
            {
                await using var owner = new NpgsqlConnection(As("coordination_owner"));
                await owner.OpenAsync(Cancel);
                return true;
            },
            TimeSpan.FromSeconds(60),
            "the database to be made",
            Cancel
        );
        var migrated = await Typed.RunAsync("migrate", "--database", As("coordination_owner"));
        migrated.ExitCode.ShouldBe(ExitCode.Ok, migrated.All);
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();

    private static string Root([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", ".."));
}
