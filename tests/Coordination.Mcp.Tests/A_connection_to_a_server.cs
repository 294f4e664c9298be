using System.Diagnostics;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Mcp.Tests;

public sealed class A_connection_to_a_server
{
    [Theory]
    [InlineData("stdio", "true", 2)]
    [InlineData("http", "true", 2)]
    [InlineData("stdio", "false", 1)]
    public async Task Belongs_to_one_tenant_if_the_lock_file_says_so(string transport, string perTenant, int sessions)
    {
        await using var site = await Site.PinnedAsync(transport);
        site.Replace("mcp.lock.json", "\"owner\":", $"\"perTenant\": {perTenant}, \"owner\":");
        (await site.McpAsync("pin", "mail")).ExitCode.ShouldBe(0);
        var (mail, before) = (site.Load(), site.Log("sessions").Count);

        foreach (var tenant in (string[])["t1", "t2", "t1"])
            await new TestAgentContext { Tenant = tenant }.CallMcpAsync(mail, "status");

        (site.Log("sessions").Count - before).ShouldBe(sessions);
    }

    [Fact]
    public async Task Of_another_tenant_is_closed_at_the_limit_once_its_call_has_ended()
    {
        await using var site = await Site.PinnedAsync();
        site.Replace("mcp.lock.json", "\"owner\":", "\"perTenant\": true, \"owner\":");
        var mail = site.Load(options => options.MaxTenantConnections = 1);
        var first = new TestAgentContext { Tenant = "t1" }.CallMcpAsync(mail, "send", new { to = "ada", act = "wait" });
        await Eventually.Until(() => site.Calls.Count == 1, Site.MaxWait, "the first call", TestContext.Current.CancellationToken);

        var second = new TestAgentContext { Tenant = "t2" }.CallMcpAsync(mail, "send", new { to = "bob" });
        site.Touch("go");

        ((await first).Text, (await second).Text).ShouldBe(("waited", "send 1"));
        site.Log("starts").Select(Site.IsRunning).ShouldBe([false, true]);
    }

    [Fact]
    public async Task Carries_the_trace_and_only_the_optional_variables_that_are_set()
    {
        await using var site = await Site.PinnedAsync();
        site.Replace("mcp.lock.json", "\"MAIL_TOKEN\"", "\"MAIL_TOKEN?\", \"HTTPS_PROXY?\"");
        using var span = new Activity("caller").Start();

        await new TestAgentContext().CallMcpAsync(
            site.Load(options => options.Variables = name => name == "MAIL_TOKEN" ? Site.Token : null),
            "status"
        );

        $"{site.Calls[0]["_meta"]?["traceparent"]}".ShouldContain($"{span.TraceId}");
        var variables = site.Log("starts")[0]["env"]!;
        ($"{variables["MAIL_TOKEN"]}", variables["HTTPS_PROXY"]).ShouldBe((Site.Token, null));
    }

    [Fact]
    public async Task Ends_with_SIGTERM_if_the_server_ignores_the_end_of_its_input()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no signals.");
        await using var site = await Site.PinnedAsync();
        site.Touch("lingering");
        var mail = site.Load();
        await new TestAgentContext().CallMcpAsync(mail, "status");

        await mail.DisposeAsync();

        site.Log("signals").ShouldHaveSingleItem();
    }
}
