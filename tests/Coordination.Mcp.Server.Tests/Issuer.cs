using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Coordination.Mcp.Server.Tests;

/// <summary>An identity provider on loopback that publishes its key and signs access tokens.</summary>
internal sealed class Issuer : IAsyncDisposable
{
    private readonly RSA key = RSA.Create(2048);
    private readonly WebApplication app;

    public Issuer()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls(Url);
        app = builder.Build();
        var parameters = key.ExportParameters(includePrivateParameters: false);
        var published = new
        {
            kty = "RSA",
            kid = "1",
            n = Base64UrlEncoder.Encode(parameters.Modulus),
            e = Base64UrlEncoder.Encode(parameters.Exponent),
        };
        app.MapGet("/.well-known/openid-configuration", () => new { issuer = Url, jwks_uri = $"{Url}/keys" });
        app.MapGet("/keys", () => new { keys = new[] { published } });
    }

    public string Url { get; } = $"http://127.0.0.1:{FreePort.Next()}";

    public Task StartAsync() => app.StartAsync();

    /// <summary>Roles and tenants are separated by blanks.</summary>
    public string Token(string audience, string subject, string roles, string tenants, Action<SecurityTokenDescriptor>? change = null)
    {
        var token = new SecurityTokenDescriptor
        {
            Issuer = Url,
            Audience = audience,
            SigningCredentials = new SigningCredentials(new RsaSecurityKey(key) { KeyId = "1" }, SecurityAlgorithms.RsaSha256),
            Claims = new Dictionary<string, object>(StringComparer.Ordinal)
            {
                ["sub"] = subject,
                ["preferred_username"] = $"{subject}@example.org",
                ["roles"] = roles.Split(' ', StringSplitOptions.RemoveEmptyEntries),
                ["tenants"] = tenants.Split(' ', StringSplitOptions.RemoveEmptyEntries),
            },
        };
        change?.Invoke(token);
        return new JsonWebTokenHandler().CreateToken(token);
    }

    // The key stays: the token library caches signers that refer to it.
    public ValueTask DisposeAsync() => app.DisposeAsync();
}
