using System.Net;
using Coordination.AspNetCore;
using Coordination.Persistence;

namespace Coordination.Monitor;

/// <summary>What people do: one endpoint for every change, and what became of it.</summary>
internal static class OperationEndpoints
{
    public static void MapOperation(this RouteGroupBuilder api)
    {
        api.MapPost("/operations", (Delegate)SubmitAsync).Accepts<OperationRequest>("application/json").StaysWithinTenants();
        api.MapGet(
            "/operations",
            async (OperationStore store, string? after, int? limit, CancellationToken cancellationToken) =>
            {
                var before = Cursor.Read(after, 2, values => (values[0].GetDateTimeOffset(), values[1].GetGuid()));
                var size = Page.Size(limit);
                var rows = await store.ListAsync(before, size + 1, cancellationToken);
                var next = rows.Count > size ? Cursor.Write(rows[size - 1].CreatedAt, rows[size - 1].Id) : null;
                return Answer.Of(new OperationPage([.. rows.Take(size).Select(row => row.ToOperation([]))], next));
            }
        );
        api.MapGet(
                "/operations/{id:guid}",
                async (OperationService service, Guid id, HttpContext context, CancellationToken cancellationToken) =>
                    Answer.Of(await FindAsync(service, id, Admission.Of(context), cancellationToken))
            )
            .StaysWithinTenants();
        MapStatusChange(api, "suspend", "suspended");
        MapStatusChange(api, "resume", "running");
        MapStatusChange(api, "cancel", "cancelled");
    }

    private static void MapStatusChange(RouteGroupBuilder api, string verb, string status) =>
        api.MapPost(
                $"/operations/{{id:guid}}/{verb}",
                async (
                    OperationService service,
                    OperationRunner runner,
                    AuditTrail audit,
                    Guid id,
                    HttpContext context,
                    CancellationToken cancellationToken
                ) =>
                {
                    var viewer = Admission.Of(context);
                    var operation = await FindAsync(service, id, viewer, cancellationToken);
                    if (OperationKind.Find(operation.Kind)?.Missing(viewer) is { } role)
                    {
                        await audit.WriteAsync(
                            new AuditEntry(
                                viewer,
                                AuditKind.OfOperationStatus(status),
                                $"operation {id}",
                                null,
                                "forbidden",
                                Detail: $"lacks the role {MonitorRoles.NameOf(role)}"
                            )
                            {
                                OperationId = id,
                            },
                            cancellationToken
                        );
                        throw Refusal.Missing(role);
                    }
                    try
                    {
                        await runner.SetStatusAsync(id, status, viewer, cancellationToken);
                    }
                    catch (GuardFailedException)
                    {
                        throw Refusal.Of(HttpStatusCode.Conflict, "REFUSED", $"The operation is {operation.Status}");
                    }
                    return Answer.Of((await service.FindAsync(id, cancellationToken))!);
                }
            )
            .Requires(MonitorRole.Operator)
            .StaysWithinTenants();

    /// <summary>Whoever is kept to some tenants finds what they began themselves.</summary>
    private static async Task<Operation> FindAsync(OperationService service, Guid id, Viewer viewer, CancellationToken cancellationToken) =>
        await service.FindAsync(id, cancellationToken) is { } found && (viewer.Tenants is null || found.By == viewer.Name)
            ? found
            : throw Refusal.NotFound($"There is no operation {id}");

    private static async Task<Answer<Operation>> SubmitAsync(HttpContext context, OperationService service)
    {
        var request = await JsonBody.ReadAsync<OperationRequest>(context.Request, context.RequestAborted);
        var key = IdempotencyHeader.KeyOf(context.Request.Headers["Idempotency-Key"].ToString());
        if ((!Guid.TryParse(key, out var id) || id == Guid.Empty) && !request.DryRun)
        {
            throw Refusal.BadRequest(
                "The Idempotency-Key is missing",
                new BodyProblem(
                    "NO_KEY",
                    "Idempotency-Key",
                    "Send a new UUID in the header Idempotency-Key, and the same one when you send the same request again."
                )
            );
        }
        var operation = await service.SubmitAsync(id, request, Admission.Of(context), context.RequestAborted);
        return new Answer<Operation>(operation, operation.Status == "running" ? StatusCodes.Status202Accepted : StatusCodes.Status200OK);
    }
}
