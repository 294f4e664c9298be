using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Api.Tests;

public sealed class A_schedule(Shop shop)
{
    private readonly string key = $"{Guid.NewGuid():N}";

    private string Path => $"agents/greeter/schedules/{key}";
    private ApiClient Operator => shop.As(key, "operator");

    [Fact]
    public async Task Is_put_read_and_deleted_with_entries_in_the_audit_log()
    {
        var put = (await PutAsync(Operator)).ShouldHave(200);

        (put["agent"], put["key"], put["cron"], put["zone"], put["overlap"]).ShouldBe(
            ("greeter", key, "0 0 29 2 *", "Europe/Berlin", "allow")
        );
        put["nextTimes/0"]!.ShouldEndWith("-02-29T00:00:00+01:00");
        (await PutAsync(Operator)).Text.ShouldBe(put.Text);
        (await Operator.GetAsync(Path)).Text.ShouldBe(put.Text);
        (await shop.As(key, "operator", "other").GetAsync(Path)).ShouldBeRefused(404, "NOT_FOUND");
        (await Operator.SendAsync("DELETE", Path)).ShouldHave(204);
        (await Operator.SendAsync("DELETE", Path)).ShouldBeRefused(404, "NOT_FOUND");
        (await AuditAsync()).ShouldBe(["schedule.put done", "schedule.delete done"]);
    }

    [Fact]
    public async Task Needs_the_role_operator_even_for_an_entry_that_admits_everyone()
    {
        var viewer = shop.As(key, "viewer");

        (await PutAsync(viewer)).ShouldBeRefused(403, "FORBIDDEN");
        (await viewer.GetAsync(Path)).ShouldBeRefused(403, "FORBIDDEN");
        (await viewer.SendAsync("DELETE", Path)).ShouldBeRefused(403, "FORBIDDEN");
        (await viewer.GetAsync($"runs?agent=greeter&schedule={key}")).ShouldBeRefused(403, "FORBIDDEN");
        (await AuditAsync())[0].ShouldBe("schedule.put forbidden");
    }

    [Fact]
    public async Task Starts_runs_that_only_the_operators_of_its_tenant_read()
    {
        (await PutAsync(Operator)).ShouldHave(200);
        var id = await shop.App.Services.GetRequiredService<ScheduleClient>().RunNowAsync($"greeter/{key}", "acme");
        await shop.Runs.WaitAsync(id, ApiApplication.Deadline);

        var colleague = shop.As("colleague", "operator");
        (await colleague.GetAsync(Path))["lastRun/runId"].ShouldBe($"{id}");
        (await colleague.GetAsync($"runs/{id}"))["output"].ShouldBe("Hello, Ann!");
        (await colleague.GetAsync($"runs?agent=greeter&schedule={key}"))["runs/0/id"].ShouldBe($"{id}");
        (await shop.As(key, "viewer").GetAsync($"runs/{id}")).ShouldBeRefused(404, "NOT_FOUND");
        var stranger = shop.As(key, "operator", "other");
        (await stranger.GetAsync($"runs/{id}")).ShouldBeRefused(404, "NOT_FOUND");
        (await stranger.GetAsync($"runs?agent=greeter&schedule={key}"))["runs"].ShouldBe("[]");
    }

    [Theory]
    [InlineData("greeter/schedules/k", """ "cron": "often" """, 400, "INVALID_REQUEST")]
    [InlineData("greeter/schedules/k", """ "cron": "@daily", "zone": "Mars/Base" """, 400, "INVALID_REQUEST")]
    [InlineData("greeter/schedules/k", """ "cron": "@daily", "catchUpMs": 1e300 """, 400, "INVALID_REQUEST")]
    [InlineData("greeter/schedules/k", """ "cron": "@daily", "retry": { "maxAttempts": 9 } """, 422, "LIMIT_REFUSED")]
    [InlineData("greeter/schedules/a%20b", """ "cron": "@daily" """, 400, "INVALID_REQUEST")]
    [InlineData("clerk/schedules/k", """ "cron": "@daily" """, 422, "INVALID_INPUT")]
    [InlineData("support/schedules/k", """ "cron": "@daily" """, 404, "NOT_FOUND")]
    public async Task Is_refused_if_it_is_invalid(string path, string members, int status, string code) =>
        (await Operator.SendAsync("PUT", $"agents/{path}", $$"""{ "input": { "name": "Ann" }, {{members}} }""")).ShouldBeRefused(
            status,
            code
        );

    private Task<ApiReply> PutAsync(ApiClient caller) =>
        caller.SendAsync(
            "PUT",
            Path,
            """{ "input": { "name": "Ann" }, "cron": "0 0 29 2 *", "zone": "Europe/Berlin", "overlap": "allow" }"""
        );

    private Task<List<string>> AuditAsync() =>
        shop.QueryAsync($"SELECT kind || ' ' || outcome FROM coord_v1_audit WHERE actor = '{key}' ORDER BY id");
}
