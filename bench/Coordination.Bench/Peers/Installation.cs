using System.Diagnostics;
using Coordination.Testing;
using Npgsql;

namespace Coordination.Bench.Peers;

/// <summary>Where a process finds broker and database, and who it is there.</summary>
internal sealed record Login(string Broker, string Database);

/// <summary>A virtual host and a database with all tables, for a host and an agent with logins of their own.</summary>
/// <param name="Host">The host's.</param>
/// <param name="Agent">The agent's.</param>
/// <param name="OnlyTeams">The host takes messages of teams only.</param>
internal sealed record Installation(Login Host, Login Agent, bool OnlyTeams)
{
    /// <summary>The command <c>coordination</c>, in <c>artifacts/bin</c>.</summary>
    public static readonly string Command = Path.GetFullPath("../../Coordination.Host/release/coordination", AppContext.BaseDirectory);

    /// <summary>With the rights that are shipped: one role for all, and one user for all agents.</summary>
    public static async Task<Installation> SharedAsync(
        RabbitServer rabbit,
        PostgresServer postgres,
        CancellationToken ct,
        string? command = null
    )
    {
        var (virtualHost, owner) = await EmptyAsync(rabbit, postgres, ct, command);
        var host = await HostAsync(rabbit, virtualHost, owner, ct);
        var agents = await ShippedRights.NewUserAsync(rabbit, virtualHost, ShippedRights.Agent, ct);
        return new Installation(host, host with { Broker = agents.AbsoluteUri }, OnlyTeams: false);
    }

    /// <summary>With a team for the agent, made as people make one.</summary>
    public static async Task<Installation> WithTeamAsync(RabbitServer rabbit, PostgresServer postgres, CancellationToken ct)
    {
        var (virtualHost, owner) = await EmptyAsync(rabbit, postgres, ct);
        var administrator = rabbit.Amqp.UserInfo.Split(':');
        var management = new UriBuilder(rabbit.Management) { UserName = administrator[0], Password = administrator[1] }.Uri;
        string[] team = ["teams", "add", "peers", "--agents", OurProgram.AgentType, "--management", management.AbsoluteUri];
        var settings = (await TypeAsync([.. team, "--broker", virtualHost.AbsoluteUri, "--database", owner], ct))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split('=', 2))
            .ToDictionary(setting => setting[0], setting => setting[1].Trim('\''), StringComparer.Ordinal);
        return new Installation(
            await HostAsync(rabbit, virtualHost, owner, ct),
            new Login(settings["Coordination__Broker"], settings["Coordination__Database"]),
            OnlyTeams: true
        );
    }

    private static async Task<(Uri VirtualHost, string Owner)> EmptyAsync(
        RabbitServer rabbit,
        PostgresServer postgres,
        CancellationToken ct,
        string? command = null
    )
    {
        var owner = new NpgsqlConnectionStringBuilder(await postgres.NewDatabaseAsync(ct: ct)) { MaxPoolSize = 50 }.ConnectionString;
        await TypeAsync(["migrate", "--database", owner], ct, command);
        return (await rabbit.NewVirtualHostAsync(ct), owner);
    }

    private static async Task<Login> HostAsync(RabbitServer rabbit, Uri virtualHost, string owner, CancellationToken ct) =>
        new(
            (await ShippedRights.NewUserAsync(rabbit, virtualHost, ShippedRights.Host, ct)).AbsoluteUri,
            await ShippedRights.NewRoleAsync(owner, ct)
        );

    /// <summary>Types <c>coordination ...</c> and returns what it prints.</summary>
    public static async Task<string> TypeAsync(string[] words, CancellationToken ct, string? command = null)
    {
        var start = new ProcessStartInfo(command ?? Command, words)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        using var process = Process.Start(start)!;
        var (printed, noted) = (process.StandardOutput.ReadToEndAsync(ct), process.StandardError.ReadToEndAsync(ct));
        await process.WaitForExitAsync(ct);
        return process.ExitCode == 0
            ? await printed
            : throw new InvalidOperationException($"coordination {words[0]} ended with {process.ExitCode}: {await noted}");
    }
}
