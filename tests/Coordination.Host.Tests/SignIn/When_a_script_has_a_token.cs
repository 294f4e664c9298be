using System.Net;
using System.Text;
using Coordination.Host.CommandLine;
using Coordination.Host.Tests.Databases;
using Coordination.Testing;
using Microsoft.IdentityModel.Tokens;

namespace Coordination.Host.Tests.SignIn;

[Trait("needs", "servers")]
[Trait("kind", "security")]
public sealed class When_a_script_has_a_token(PostgresApplication application) : IClassFixture<PostgresApplication>
{
    private const string Audience = "coordination-api";
    private const string Retry = """
        { "kind": "dead-letter.retry", "select": { "reason": "RETRY_BUDGET_EXHAUSTED" }, "reason": "the provider is back", "dryRun": true }
        """;
    private readonly string url = $"http://127.0.0.1:{FreePort.Next()}";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact, Trait("req", "OPS-02")]
    public async Task The_API_checks_its_validity_audience_role_and_tenant()
    {
        await using var provider = await Provider.StartAsync();
        using var stop = new CancellationTokenSource();
        var run = await application.WaitingAsync("asker");
        var monitor = Task.Run(() => ServeAsync(provider, Audience, stop.Token), Cancel);
        try
        {
            await Eventually.Until(
                async () => (await Typed.RunAsync("health", "--url", url)).ExitCode == ExitCode.Ok,
                TimeSpan.FromSeconds(60),
                "the monitor to be ready",
                Cancel
            );
            var (path, cancel) = (
                $"api/v1/runs/{run}",
                $$"""{ "kind": "run.cancel", "targets": [{ "run": "{{run}}" }], "reason": "test" }"""
            );

            (await SendAsync(Token("operator", "*"), "api/v1/operations", Retry)).ShouldBe(HttpStatusCode.OK);
            (await SendAsync(Token("viewer", "default"), path)).ShouldBe(HttpStatusCode.OK);
            (await SendAsync(Token("viewer", "blue"), path)).ShouldBe(HttpStatusCode.NotFound);
            (await SendAsync(Token("guest", "*"), path)).ShouldBe(HttpStatusCode.Forbidden);
            (await SendAsync(Token("viewer", "*"), "api/v1/operations", cancel)).ShouldBe(HttpStatusCode.Forbidden);
            (await SendAsync(Token("admin", "*"), "runs")).ShouldBe(HttpStatusCode.Redirect);
            using (var visitor = new Visitor(url))
            {
                using var page = await visitor.OpenAsync("/coordination/");
                (await visitor.MeAsync()).GetProperty("user").GetString().ShouldBe("ann");
            }

            Action<SecurityTokenDescriptor>[] faults =
            [
                token => token.Audience = Provider.Client,
                token => token.Issuer = "another",
                token => token.Expires -= TimeSpan.FromHours(1),
                token => token.SigningCredentials = null,
                token => token.Claims.Remove("sub"),
            ];
            foreach (var fault in faults)
            {
                provider.Spoil = fault;
                (await SendAsync(Token("admin", "*"), path)).ShouldBe(HttpStatusCode.Unauthorized);
            }
            await Eventually.Until(
                async () => (await application.TypeAsync("runs list --query agent:asker")).Out.Contains($"{run}", StringComparison.Ordinal),
                TimeSpan.FromSeconds(60),
                "the command line to find the run in the monitor's list",
                Cancel
            );
        }
        finally
        {
            await stop.CancelAsync();
            await monitor;
        }

        string Token(string role, string tenant)
        {
            (provider.Claims["roles"], provider.Claims["tenants"]) = (role, tenant);
            return provider.AccessToken(Audience);
        }
    }

    [Fact]
    public async Task The_audience_of_ID_tokens_is_refused_as_a_setting()
    {
        await using var provider = await Provider.StartAsync();
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(30));

        (await ServeAsync(provider, Provider.Client, deadline.Token)).Error.ShouldContain("ApiAudience equals ClientId");
    }

    private async Task<Typed> ServeAsync(Provider provider, string audience, CancellationToken stop)
    {
        var secret = Path.GetTempFileName();
        await File.WriteAllTextAsync(secret, Provider.Secret, stop);
        var environment = new Dictionary<string, string?>(StringComparer.Ordinal)
        {
            ["Coordination__Monitor__Oidc__Authority"] = provider.Address,
            ["Coordination__Monitor__Oidc__ClientId"] = Provider.Client,
            ["Coordination__Monitor__Oidc__ClientSecretFile"] = secret,
            ["Coordination__Monitor__Oidc__TenantClaim"] = "tenants",
            ["Coordination__Monitor__Oidc__ApiAudience"] = audience,
        };
        var ended = await Typed.RunAsync(
            environment,
            ["monitor", "--urls", url, "--database", application.Database],
            cancellationToken: stop
        );
        File.Delete(secret);
        return ended;
    }

    private async Task<HttpStatusCode> SendAsync(string token, string path, string? body = null)
    {
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false });
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, $"{url}/coordination/{path}");
        request.Headers.Authorization = new("Bearer", token);
        request.Headers.Add("X-Coordination", "1");
        request.Headers.Add("Idempotency-Key", $"{Guid.NewGuid()}");
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        using var answer = await http.SendAsync(request, Cancel);
        return answer.StatusCode;
    }
}
