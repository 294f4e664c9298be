using Coordination.Client;

namespace Coordination.Monitor;

/// <summary>Checks what a request says about a lock or a shared record.</summary>
internal static class NamedRequest
{
    /// <summary>Returns the tenant and the name, if both are valid and the viewer may see the tenant.</summary>
    /// <exception cref="Refusal">They are not.</exception>
    public static (string Tenant, string Name) Key(Viewer viewer, string? tenant, string? name)
    {
        if (LockNames.Fault(name) is { } fault)
            throw Bad("name", $"The name is invalid: {fault}.");
        try
        {
            tenant = CurrentStep.TenantOf(string.IsNullOrEmpty(tenant) ? Contracts.Envelope.DefaultTenant : tenant);
        }
        catch (ArgumentException)
        {
            throw Bad("tenant", "A tenant has 1 to 64 characters from a-z, 0-9 and '-'.");
        }
        return viewer.Tenants?.Contains(tenant) is false ? throw Refusal.NotFound("There is no such tenant") : (tenant, name!);
    }

    /// <exception cref="Refusal">The reason is missing or invalid.</exception>
    public static string Reason(string reason) =>
        string.IsNullOrWhiteSpace(reason) || reason.Length > OperationCheck.MaxReason
            ? throw Bad("reason", $"Give a reason of 1 to {OperationCheck.MaxReason} characters for the audit log.")
        : PlainText.Fault(reason) is { } fault ? throw Bad("reason", fault)
        : reason;

    public static Refusal Bad(string member, string message) =>
        Refusal.BadRequest("The request is invalid", new BodyProblem("BAD_REQUEST", member, message));
}
