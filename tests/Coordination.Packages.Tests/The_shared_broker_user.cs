using System.Globalization;
using Coordination.Testing;

namespace Coordination.Packages.Tests;

/// <summary>The user <c>coordination-agent</c> of the broker that docker-compose.yml starts.</summary>
[Trait("needs", "servers"), Trait("needs", "containers"), Trait("long", "compose"), Trait("kind", "security")]
public sealed class The_shared_broker_user : IAsyncDisposable
{
    private const string Start = "docker compose up -d --wait rabbitmq";
    private const string Control = "docker compose exec -T rabbitmq rabbitmqctl";
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("coordination-broker-");
    private readonly Terminal terminal;

    public The_shared_broker_user() =>
        terminal = new Terminal(
            folder.FullName,
            new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["COMPOSE_FILE"] = Path.Combine(Checkout.Root, "docker-compose.yml"),
                ["COMPOSE_PROJECT_NAME"] = $"coordination-test-{Guid.NewGuid():N}",
                ["COORDINATION_MANAGEMENT_PORT"] = FreePort.Next().ToString(CultureInfo.InvariantCulture),
                // The image that the other tests use.
                ["COORDINATION_RABBITMQ"] = "4",
            }
        );

    [AskedForFact("COORDINATION_COMPOSE")]
    public async Task Survives_restarts_until_it_is_removed_and_then_stays_removed()
    {
        await TypeAsync(Start);
        await RestartAsync();
        var password = "$(docker compose run --rm -T --no-deps --entrypoint cat secrets /secrets/all/broker-agent)";
        await TypeAsync($"{Control} authenticate_user coordination-agent \"{password}\"");
        (await TypeAsync($"{Control} list_permissions -p coordination")).ShouldContain(ShippedRights.Agent);

        await TypeAsync($"{Control} delete_user coordination-agent");
        await RestartAsync();

        await ShouldBeAbsentAsync();
    }

    [AskedForFact("COORDINATION_COMPOSE")]
    public async Task Is_never_created_where_only_teams_may_send()
    {
        await TypeAsync($"export COORDINATION_ONLY_TEAMS=True\n{Start}");

        await ShouldBeAbsentAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await TypeAsync("docker compose down --volumes");
        terminal.Dispose();
        folder.Delete(recursive: true);
    }

    private Task<string> RestartAsync() => TypeAsync($"docker compose restart rabbitmq\n{Start}");

    private async Task ShouldBeAbsentAsync()
    {
        var users = await TypeAsync($"{Control} list_users");
        users.ShouldContain(ShippedRights.Host);
        users.ShouldNotContain(ShippedRights.Agent);
    }

    private Task<string> TypeAsync(string block) =>
        terminal.TypeAsync(block, TimeSpan.FromMinutes(5), TestContext.Current.CancellationToken);
}
