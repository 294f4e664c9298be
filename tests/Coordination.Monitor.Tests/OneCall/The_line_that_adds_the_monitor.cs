using System.Net;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Monitor.Tests.OneCall;

public sealed class The_line_that_adds_the_monitor
{
    private const string Me = "/coordination/api/v1/me";

    [Theory]
    [InlineData("no endpoints")]
    [InlineData("a fallback route")]
    [InlineData("its own middleware")]
    public async Task Applies_the_policy_in_an_application_with(string pipeline)
    {
        await using var application = new Application();
        application.Builder.AddCoordinationMonitor(monitor => monitor.Policy = "staff");
        application
            .Builder.Services.AddAuthentication(TestUsers.Scheme)
            .AddScheme<AuthenticationSchemeOptions, TestUsers>(TestUsers.Scheme, null);
        application.Builder.Services.AddAuthorizationBuilder().AddPolicy("staff", policy => policy.RequireUserName("ada"));
        var app = application.WithGreeter().App;
        if (pipeline == "its own middleware")
            app.UseRouting().UseAuthentication().UseAuthorization();
        if (pipeline != "no endpoints")
            app.MapFallback(() => "shop");
        await application.StartAsync();

        (await GetAsync(application, Me)).Status.ShouldBe(HttpStatusCode.Unauthorized);
        (await GetAsync(application, Me, user: "eve")).Status.ShouldBe(HttpStatusCode.Forbidden);
        (await GetAsync(application, Me, user: "ada")).Body.ShouldContain("\"ada\"");
        (await GetAsync(application, "/orders")).Body.ShouldBe(pipeline == "no endpoints" ? "" : "shop");
    }

    [Theory]
    [InlineData(null, Me)]
    [InlineData("/runs", "/runs/api/v1/me")]
    public async Task Serves_this_machine_in_Development_at_one_path(string? mapped, string served)
    {
        await using var application = new Application().WithGreeter();
        application.Builder.AddCoordinationMonitor();
        if (mapped is not null)
            application.App.MapCoordinationMonitor(mapped);
        await application.StartAsync();

        foreach (var path in (string[])[Me, "/runs/api/v1/me"])
            (await GetAsync(application, path)).Status.ShouldBe(path == served ? HttpStatusCode.OK : HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Stops_the_program_without_a_policy_outside_Development()
    {
        await using var application = new Application();
        application.Builder.Environment.EnvironmentName = Environments.Production;

        Should
            .Throw<InvalidOperationException>(() => application.Builder.AddCoordinationMonitor())
            .Message.ShouldContain("no authorization policy");
    }

    private static async Task<(HttpStatusCode Status, string Body)> GetAsync(Application application, string path, string? user = null)
    {
        using var client = new HttpClient { Timeout = Application.MaxWait };
        if (user is not null)
        {
            client.DefaultRequestHeaders.Add(TestUsers.UserHeader, user);
            client.DefaultRequestHeaders.Add(TestUsers.RolesHeader, "viewer");
        }
        using var response = await client.GetAsync(application.App.Urls.Single() + path);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
