using System.Net;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using ModelContextProtocol;

namespace Coordination.Mcp.Server;

/// <summary>Admits requests to the MCP endpoint: it checks host, origin, token, roles, tenant and body, in this order.</summary>
internal sealed class McpGate(McpToolServerOptions options, MonitorOptions monitor) : IEndpointFilter
{
    public const string Scheme = "Coordination.Mcp";
    public const string MetadataPath = "/.well-known/oauth-protected-resource";
    private const int MaxRequestBytes = 1024 * 1024;
    private const string Via = "mcp";

    public async ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        var http = context.HttpContext;
        if (SiteFault(http) is { } fault)
            return Refuse(HttpStatusCode.Forbidden, fault);
        Viewer viewer;
        string? subject;
        if (options.Authority is null)
        {
            (viewer, subject) = (new Viewer(Environment.UserName, MonitorRoles.All.ToHashSet(), Via), Environment.UserName);
        }
        else
        {
            var token = await AuthenticateAsync(http);
            if (token.Principal is not { } user)
                return Challenge(http, isInvalid: token.Failure is not null);
            (viewer, subject) = (ViewerOf(user), BearerTokens.SubjectOf(user));
        }
        var tenant = http.Request.Headers[Caller.TenantHeader].ToString() is { Length: > 0 } chosen ? chosen : null;
        var caller = new Caller(viewer with { From = http.Connection.RemoteIpAddress?.ToString() }, RequesterOf(subject ?? ""), tenant);
        if (AccessFault(caller, subject) is { } denied)
            return Refuse(HttpStatusCode.Forbidden, denied);
        if (await BodyRefusalAsync(http.Request) is { } refusal)
            return refusal;
        http.Features.Set(caller);
        return await next(context);
    }

    /// <summary>Guards against DNS rebinding, and against pages of other sites.</summary>
    private string? SiteFault(HttpContext http)
    {
        var (host, origin) = (http.Request.Host, http.Request.Headers.Origin.ToString());
        if (options.Authority is null)
        {
            var isLocalName =
                string.Equals(host.Host, "localhost", StringComparison.OrdinalIgnoreCase)
                || (IPAddress.TryParse(host.Host, out var named) && IPAddress.IsLoopback(named));
            if (
                !isLocalName
                || http.Connection.RemoteIpAddress is not { } from
                || !IPAddress.IsLoopback(from.IsIPv4MappedToIPv6 ? from.MapToIPv4() : from)
            )
                return "This server accepts only local requests, because no identity provider is configured.";
        }
        else if (!HostString.MatchesAny(host.Value, [options.Address!.Host, options.Address.IdnHost, .. options.AllowedHosts]))
        {
            return "The Host header does not name this server.";
        }
        var own = options.Address?.GetLeftPart(UriPartial.Authority) ?? $"{http.Request.Scheme}://{host}";
        return origin.Length == 0 || string.Equals(origin, own, StringComparison.OrdinalIgnoreCase)
            ? null
            : "Cross-site requests are refused.";
    }

    /// <summary>
    /// Runs the bearer handler without registering it as a scheme. A registered scheme would change the application's default scheme, so that it could lose its own
    /// sign-in, or accept these tokens on its other endpoints.
    /// </summary>
    private static async Task<AuthenticateResult> AuthenticateAsync(HttpContext http)
    {
        var handler = ActivatorUtilities.CreateInstance<JwtBearerHandler>(http.RequestServices);
        await handler.InitializeAsync(new AuthenticationScheme(Scheme, displayName: null, typeof(JwtBearerHandler)), http);
        return await handler.AuthenticateAsync();
    }

    private IResult Challenge(HttpContext http, bool isInvalid)
    {
        var metadata = $"{options.Address!.GetLeftPart(UriPartial.Authority)}{MetadataPath}{options.Address.AbsolutePath.TrimEnd('/')}";
        var scope = options.Scopes.Count == 0 ? "" : $", scope=\"{string.Join(' ', options.Scopes)}\"";
        http.Response.Headers.WWWAuthenticate =
            $"Bearer {(isInvalid ? "error=\"invalid_token\", " : "")}resource_metadata=\"{metadata}\"{scope}";
        return Refuse(
            HttpStatusCode.Unauthorized,
            isInvalid ? "The token is invalid, expired, or meant for another audience." : "A bearer token is required."
        );
    }

    private Viewer ViewerOf(ClaimsPrincipal user)
    {
        var roles = (options.RolesOf ?? monitor.RolesOf)(user).ToHashSet();
        if (roles.Count > 0)
            roles.Add(MonitorRole.Viewer);
        var tenants = (options.TenantsOf ?? monitor.TenantsOf)?.Invoke(user).ToHashSet(StringComparer.Ordinal);
        return new Viewer(Text.Bounded(monitor.UserName(user) is { Length: > 0 } name ? name : "anonymous", 200), roles, Via)
        {
            Tenants = tenants?.Contains(MonitorOptions.AllTenants) is true ? null : tenants,
        };
    }

    private static string? AccessFault(Caller caller, string? subject) =>
        string.IsNullOrEmpty(subject) ? "The token has no subject."
        : caller.Viewer.Roles.Count == 0 ? "The token has none of the monitor's roles."
        : caller.Viewer.Tenants is { Count: 0 } ? "The token has no tenant."
        : caller.ChosenTenant is { } chosen && caller.Viewer.Tenants?.Contains(chosen) is false
            ? $"The token does not have the tenant that {Caller.TenantHeader} names."
        : caller.Tenant is { } tenant
        && (tenant.Length is 0 or > 64 || !tenant.All(letter => letter is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-'))
            ? "A tenant's name must have 1 to 64 of the characters a-z 0-9 -."
        : null;

    /// <summary>A name can change or pass to another person, so runs belong to the token's subject. One that does not fit a requester is hashed.</summary>
    private static string RequesterOf(string subject) =>
        Text.Bounded(subject, 190) == subject
            ? $"mcp:{subject}"
            : $"mcp#{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(subject)))}";

    /// <summary>Buffers the body up to the limit, and refuses JSON that different readers would read differently.</summary>
    private static async Task<IResult?> BodyRefusalAsync(HttpRequest request)
    {
        var (body, block) = (new MemoryStream(), new byte[16 * 1024]);
        while (
            !(request.ContentLength > MaxRequestBytes)
            && body.Length <= MaxRequestBytes
            && await request.Body.ReadAsync(block, request.HttpContext.RequestAborted) is > 0 and var read
        )
            await body.WriteAsync(block.AsMemory(0, read), request.HttpContext.RequestAborted);
        if (request.ContentLength > MaxRequestBytes || body.Length > MaxRequestBytes)
            return Refuse(HttpStatusCode.RequestEntityTooLarge, "The request is larger than the limit of 1 MB.");
        var json = body.ToArray();
        request.Body = new MemoryStream(json);
        return IsStrictJson(json)
            ? null
            : Refuse(
                HttpStatusCode.BadRequest,
                "The request must be JSON in UTF-8, at most 32 levels deep, without repeated members or unpaired surrogates.",
                McpErrorCode.ParseError
            );
    }

    private static bool IsStrictJson(byte[] json)
    {
        if (UntrustedJson.Parse(json) is null)
            return false;
        try
        {
            JsonDocument.Parse(json, new JsonDocumentOptions { AllowDuplicateProperties = false, MaxDepth = 32 }).Dispose();
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static IResult Refuse(HttpStatusCode status, string message, McpErrorCode code = McpErrorCode.InvalidRequest) =>
        Results.Json(new { jsonrpc = "2.0", error = new { code = (int)code, message } }, ToolJson.Options, statusCode: (int)status);
}
