using Coordination.Sagas.Erasure;
using Coordination.Workers;
using static Coordination.Monitor.Tests.Runs.ClerkFixture;

namespace Coordination.Monitor.Tests.Runs;

public abstract class When_an_agent_shows_values(ClerkFixture clerk)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private MonitorHost Host => clerk.Host;

    [Fact]
    public async Task A_payload_reader_gets_the_last_value_of_each_name_until_the_run_is_erased()
    {
        clerk.Script.Work = async (context, _) =>
        {
            context.Show("cart", new { item = "zelda's tea" });
            await context.Read("stock", new { }, _ => Task.FromResult(1));
            context.Show("cart", new { item = "zelda's cake" });
            context.Show("<b>zelda</b>", 7);
            return new { done = true };
        };
        var run = await Host.RunAsync(Support("shop"));

        Items(await Host.GetAsync($"runs/{run}/payloads", "payload-reader"), "rows")
            .Where(row => Text(row, "kind") == "shown")
            .Select(row => $"{Text(row, "name")}: {row.GetProperty("bytes")}")
            .ShouldBe(["<b>zelda</b>: 1", "cart: 23"]);
        (await Host.GetAsync($"runs/{run}/export", "payload-reader")).GetRawText().ShouldContain("cake");
        (await Host.GetAsync($"runs/{run}/export", "viewer")).GetRawText().ShouldNotContain("cake");
        (await Host.GetAsync($"runs/{run}/steps/support/calls")).GetRawText().ShouldNotContain("shown");
        var step = Items(await Host.GetAsync($"runs/{run}/transcript", "payload-reader"), "rows").Single();
        Items(step, "entries").ShouldHaveSingleItem().GetRawText().ShouldContain("stock");

        await new Eraser(Host.Units).EraseAsync(run, Stop);

        (await Host.Get<RunClient>().GetStateJsonAsync(run, "cart", Stop)).ShouldBeNull();
        foreach (var route in new[] { "payloads", "export", "journal", "transcript" })
            (await Host.GetAsync($"runs/{run}/{route}", "payload-reader")).GetRawText().ShouldNotContain("zelda", customMessage: route);
    }
}

public sealed class When_an_agent_shows_values_on_SQLite(ClerkOnSqlite clerk)
    : When_an_agent_shows_values(clerk),
        IClassFixture<ClerkOnSqlite>;

[Trait("needs", "servers")]
public sealed class When_an_agent_shows_values_on_servers(ClerkOnServers clerk)
    : When_an_agent_shows_values(clerk),
        IClassFixture<ClerkOnServers>;
