using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Monitor.Tests.Runs;

/// <summary>One host with the <see cref="Clerk"/> for all tests of a class.</summary>
public abstract class ClerkFixture(bool postgres) : IAsyncLifetime
{
    internal MonitorHost Host { get; private set; } = null!;
    internal ClerkScript Script { get; } = new();

    public ValueTask InitializeAsync() => StartAsync(TestDefaults.Newest);

    /// <summary>Starts another host of the same kind, whose program has the defaults of this release.</summary>
    internal async Task<ClerkFixture> WithDefaultsAsync(string release)
    {
        ClerkFixture other = postgres ? new ClerkOnServers() : new ClerkOnSqlite();
        await other.StartAsync(release);
        return other;
    }

    private async ValueTask StartAsync(string defaults)
    {
        Host = await (postgres ? MonitorHost.OnServersAsync(TestContext.Current.CancellationToken, Set) : MonitorHost.EmbeddedAsync(Set));

        void Set(HostSetting setting)
        {
            setting.Defaults = defaults;
            setting.Services = services => services.AddSingleton(Script).AddAgent<Clerk>("clerk");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Host.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    internal static RunPlan Support(string name) => Plan.Named(name).Step("support", "clerk").Build();

    internal static IEnumerable<JsonElement> Items(JsonElement from, string name) =>
        from.GetProperty(name) is { ValueKind: JsonValueKind.Array } items ? items.EnumerateArray() : [];

    internal static string? Text(JsonElement from, string name) => from.GetProperty(name).GetString();
}

public sealed class ClerkOnSqlite() : ClerkFixture(postgres: false);

public sealed class ClerkOnServers() : ClerkFixture(postgres: true);
