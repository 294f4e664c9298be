using System.Net;
using Microsoft.AspNetCore.Http;
using ModelContextProtocol;

namespace Coordination.Mcp.Server;

/// <summary>Admits requests to the MCP endpoint: it checks host, origin, token, roles, tenant and body, in this order.</summary>
internal sealed class McpGate(McpToolServerOptions options, MonitorOptions monitor) : IEndpointFilter
{
    public const string Scheme = "Coordination.Mcp";
    public const string MetadataPath = "/.well-known/oauth-protected-resource";

    public async ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        var http = context.HttpContext;
        if (SiteFault(http) is { } fault)
            return Refuse(HttpStatusCode.Forbidden, fault);
        Viewer viewer;
        string? subject;
        System.Security.Claims.ClaimsPrincipal? principal = null;
        if (options.Authority is null)
        {
            (viewer, subject) = (new Viewer(LocalUser.Name, MonitorRoles.All.ToHashSet(), Caller.Mcp), LocalUser.Name);
        }
        else
        {
            var token = await BearerTokens.AuthenticateAsync(http, Scheme);
            if (token.Principal is not { } user)
                return Challenge(http, isInvalid: token.Failure is not null);
            viewer = CallerRules.ViewerOf(user, Caller.Mcp, monitor, options.RolesOf, options.TenantsOf);
            (subject, principal) = (BearerTokens.SubjectOf(user), user);
        }
        var caller = CallerRules.Of(http, viewer, subject ?? "") with { User = principal };
        if (AccessFault(caller, subject) is { } denied)
            return Refuse(HttpStatusCode.Forbidden, denied);
        http.Features.Set(caller);
        if (await BodyRefusalAsync(http.Request) is { } refusal)
            return refusal;
        return await next(context);
    }

    /// <summary>Guards against DNS rebinding, and against pages of other sites.</summary>
    private string? SiteFault(HttpContext http)
    {
        var (host, origin) = (http.Request.Host, http.Request.Headers.Origin.ToString());
        if (options.Authority is null)
        {
            if (!CallerRules.IsLocal(http))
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

    private static string? AccessFault(Caller caller, string? subject) =>
        string.IsNullOrEmpty(subject) ? "The token has no subject."
        : caller.Viewer.Roles.Count == 0 ? "The token has none of the monitor's roles."
        : CallerRules.TenantFault(caller);

    /// <summary>Checks the body, and leaves it for the SDK to read.</summary>
    private static async Task<IResult?> BodyRefusalAsync(HttpRequest request)
    {
        try
        {
            request.Body = new MemoryStream(await RequestBody.ReadBytesAsync(request));
            return null;
        }
        catch (ToolRefusal refusal)
        {
            var code = refusal.Code is RefusalCode.TooLarge or RefusalCode.Busy ? McpErrorCode.InvalidRequest : McpErrorCode.ParseError;
            return Refuse((HttpStatusCode)refusal.Status, refusal.Message, code);
        }
    }

    private static IResult Refuse(HttpStatusCode status, string message, McpErrorCode code = McpErrorCode.InvalidRequest) =>
        Results.Json(new { jsonrpc = "2.0", error = new { code = (int)code, message } }, ToolJson.Options, statusCode: (int)status);
}
