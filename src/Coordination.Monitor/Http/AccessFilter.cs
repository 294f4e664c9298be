using System.Net;

namespace Coordination.Monitor;

/// <summary>Before every endpoint of the API: admission, same site, role.</summary>
internal sealed class AccessFilter(Admission admission, AuditTrail audit) : IEndpointFilter
{
    public async ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        var http = context.HttpContext;
        if (admission.Admit(http) is not { } viewer)
            return new RefusalAnswer(
                Refusal.Of(
                    HttpStatusCode.Forbidden,
                    "LOCAL_ONLY",
                    "This monitor accepts only local requests",
                    "No authorization policy is set."
                )
            );
        if (SameSite.Fault(http.Request) is { } fault)
        {
            await RefusedAsync(http, viewer, fault);
            return new RefusalAnswer(Refusal.Of(HttpStatusCode.Forbidden, "OTHER_SITE", "Cross-site requests are refused", fault));
        }
        var needed = http.GetEndpoint()?.Metadata.GetMetadata<RoleRequirement>() ?? RoleRequirement.Default;
        if (viewer.Is(needed.Role))
        {
            if (TenantWall.Closed(http, viewer) is not { } closed)
                return await next(context);
            await RefusedAsync(http, viewer, "is restricted to other tenants");
            return new RefusalAnswer(closed);
        }
        await RefusedAsync(http, viewer, $"lacks the role {MonitorRoles.NameOf(needed.Role)}");
        return new RefusalAnswer(Refusal.Missing(needed.Role));
    }

    /// <summary>What somebody tried to change is in the audit; what they tried to look at is not.</summary>
    private Task RefusedAsync(HttpContext http, Viewer viewer, string why) =>
        HttpMethods.IsGet(http.Request.Method) || HttpMethods.IsHead(http.Request.Method)
            ? Task.CompletedTask
            : audit.WriteAsync(
                new AuditEntry(
                    viewer,
                    AuditKind.Request,
                    $"{http.Request.Method} {http.Request.Path}"[
                        ..Math.Min(200, http.Request.Path.Value!.Length + http.Request.Method.Length + 1)
                    ],
                    null,
                    "forbidden",
                    Detail: why
                ),
                http.RequestAborted
            );
}
