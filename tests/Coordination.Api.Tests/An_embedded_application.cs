using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Api.Tests;

public sealed class An_embedded_application
{
    private static readonly object Listen = new { input = new { @do = "listen" } };

    [Fact]
    public async Task Without_authentication_does_not_start_in_production()
    {
        await using var app = new Application(AddApi);

        (await Should.ThrowAsync<InvalidOperationException>(app.StartedAsync)).Message.ShouldContain("has no authentication");
    }

    [Fact]
    public async Task Without_authentication_serves_only_this_machine_in_development()
    {
        await using var app = await new Application(AddApi, Environments.Development).StartedAsync();
        var local = new ApiClient(app.Url, token: null);

        (await local.GetAsync("agents"))["agents/0/contract"].ShouldBe("clerk.v1");
        (await local.SendAsync("GET", "agents", null, ("Host", "rebound.example.org"))).ShouldBeRefused(403, "FORBIDDEN");
    }

    [Fact]
    public async Task Applies_its_policy_and_grants_only_the_default_tenant()
    {
        await using var app = await Application.WithTokens(api => api.Policy = "members").StartedAsync();
        var member = app.As("ann", "member");

        (await app.As("bob").GetAsync("agents")).ShouldHave(403);
        (await member.PostAsync("agents/clerk/runs", Listen, ("Coordination-Tenant", "acme"))).ShouldBeRefused(403, "FORBIDDEN");
        (await member.PostAsync("agents/clerk/runs", Listen)).ShouldHave(202);
        (await app.QueryAsync("SELECT tenant FROM coord_v1_runs")).ShouldBe(["default"]);
    }

    [Fact]
    public async Task Refuses_quickly_at_its_limits_and_ends_waits_at_shutdown()
    {
        await using var app = await Application.WithTokens(api => (api.MaxPerCaller, api.MaxStreams) = (1, 1)).StartedAsync();
        var (ann, key) = (app.As("ann"), ("Idempotency-Key", "k"));
        var waiting = ann.PostAsync("agents/clerk/runs?wait=25", Listen, key);
        await Eventually.Until(
            async () => (await app.QueryAsync("SELECT name FROM coord_v1_runs")).Count == 1,
            ApiApplication.Deadline,
            "the run"
        );

        (await ann.PostAsync("agents/clerk/runs", Listen)).ShouldBeRefused(429, "BUSY").Header("Retry-After").ShouldBe("1");
        var run = (await ann.PostAsync("agents/clerk/runs?wait=25", Listen, key)).ShouldHave(202)["id"];
        (await ann.GetAsync($"runs/{run}?wait=25")).ShouldHave(200);
        using (await ann.OpenAsync("GET", $"runs/{run}/events"))
            (await app.As("bob").GetAsync("agents/support/conversations/k/events")).ShouldBeRefused(429, "BUSY");
        await Eventually.Until(
            async () => (await ann.GetAsync($"runs/{run}/events?after=x")).Status == 400,
            ApiApplication.Deadline,
            "a free slot"
        );

        app.App.Lifetime.StopApplication();

        (await waiting).ShouldHave(202)["id"].ShouldBe(run);
    }

    [Fact]
    public async Task Refuses_runs_and_turns_beyond_an_admission_limit_but_no_repeat()
    {
        await using var app = await Application.WithTokens(_ => { }).StartedAsync();
        var (ann, key) = (app.As("ann"), ("Idempotency-Key", "k"));
        await app.App.Services.GetRequiredService<AdmissionClient>().SetAsync(AdmissionScope.Caller, "http:ann", "test", runs: 1);
        (await ann.PostAsync("agents/clerk/runs", Listen, key)).ShouldHave(202);

        (await ann.PostAsync("agents/clerk/runs", Listen)).ShouldBeRefused(429, "TOO_MANY_RUNS").Header("Retry-After").ShouldBe("5");
        (await ann.PostAsync("agents/support/conversations/k/turns", A_conversation.Say("1", "a"))).ShouldBeRefused(429, "TOO_MANY_RUNS");
        (await ann.PostAsync("agents/clerk/runs", Listen, key)).ShouldHave(202);
    }

    [Fact]
    public async Task Tells_a_caller_that_its_run_is_queued_and_names_no_limit_and_no_other_run()
    {
        await using var app = await Application.WithTokens(_ => { }).StartedAsync();
        await app
            .App.Services.GetRequiredService<AdmissionClient>()
            .SetAsync(AdmissionScope.Workflow, "clerk", new() { AtOnce = 1 }, "test");
        (await app.As("ann").PostAsync("agents/clerk/runs", Listen)).ShouldHave(202);

        var queued = (await app.As("bob").PostAsync("agents/clerk/runs", Listen)).ShouldHave(202);

        queued["waits"].ShouldBe("""[{"reason":"concurrency-limit","text":"a place under a concurrency limit","held":false}]""");
    }

    [Fact]
    public void Learns_every_fault_of_its_options()
    {
        var refusal = Should.Throw<ArgumentException>(() =>
            new ServiceCollection().AddCoordinationApi(api =>
            {
                api.AllowedOrigins.Add("*");
                api.Serve(Shop.Clerk, agent => agent.SharedKeys = true).Serve(Shop.Support, agent => agent.Chat = ("prompt", ""));
            })
        );

        foreach (
            var fault in (string[])
                ["AllowedOrigins has \"*\"", "sharedKeys applies only to a conversation", "chat.text must be a JSON pointer"]
        )
            refusal.Message.ShouldContain(fault);
    }

    private static void AddApi(WebApplicationBuilder builder)
    {
        builder.AddCoordinationApi(api => api.Serve(Shop.Clerk, agent => agent.CallerAnswers.Add("confirm")));
    }

    private sealed class Application(Action<WebApplicationBuilder> configure, string environment = "Production") : ApiApplication
    {
        protected override string Environment => environment;

        public static Application WithTokens(Action<CoordinationApiOptions> configure) =>
            new(builder =>
            {
                AddTokens(builder);
                builder.Services.AddAuthorizationBuilder().AddPolicy("members", policy => policy.RequireClaim("role", "member"));
                builder.AddCoordinationApi(api => configure(api.Serve(Shop.Clerk).Serve(Shop.Support, agent => agent.Conversation = true)));
            });

        public async Task<Application> StartedAsync()
        {
            await InitializeAsync();
            return this;
        }

        protected override void Configure(WebApplicationBuilder builder)
        {
            Shop.AddAgents(builder.Services);
            configure(builder);
        }
    }
}
