using System.Text.Json;

namespace Coordination.Monitor;

/// <summary>Replaces the whole value of a shared record.</summary>
internal sealed record PutRequest
{
    /// <summary>Null means <c>default</c>.</summary>
    public string? Tenant { get; init; }
    public required string Name { get; init; }

    /// <summary>The new value as JSON text: up to 32 KB.</summary>
    public required string Json { get; init; }

    /// <summary>The version that was read; 0 for a new record.</summary>
    public required long IfVersion { get; init; }

    /// <summary>For the audit log: up to 500 characters.</summary>
    public required string Reason { get; init; }
}

/// <summary>Shared records. Their values are payloads: reading one needs that role, and is audited.</summary>
internal static class RecordEndpoints
{
    public static void MapRecord(this RouteGroupBuilder api)
    {
        api.MapGet(
                "/records",
                async (
                    string? tenant,
                    string? prefix,
                    string? after,
                    int? limit,
                    HttpContext context,
                    RecordReads records,
                    CancellationToken ct
                ) =>
                    Answer.Of(
                        await records.PageAsync(
                            new NameQuery(NameQuery.Within(Admission.Of(context), tenant), prefix, after, Page.Size(limit)),
                            ct
                        )
                    )
            )
            .StaysWithinTenants();
        api.MapGet("/records/history", HistoryAsync).StaysWithinTenants();
        api.MapGet("/records/value", ValueAsync).Requires(MonitorRole.PayloadReader).StaysWithinTenants();
        api.MapPost("/records", PutAsync).Accepts<PutRequest>("application/json").Requires(MonitorRole.Operator).StaysWithinTenants();
    }

    private static async Task<Answer<RecordPage>> HistoryAsync(
        string? tenant,
        string? name,
        string? after,
        int? limit,
        HttpContext context,
        RecordReads records
    )
    {
        (tenant, name) = NamedRequest.Key(Admission.Of(context), tenant, name);
        return Answer.Of(await records.HistoryAsync(tenant, name, after, Page.Size(limit), context.RequestAborted));
    }

    private static async Task<Answer<RecordContent>> ValueAsync(
        string? tenant,
        string? name,
        long? version,
        HttpContext context,
        RecordReads records,
        AuditTrail audit
    )
    {
        var viewer = Admission.Of(context);
        (tenant, name) = NamedRequest.Key(viewer, tenant, name);
        var content = await records.ContentAsync(tenant, name, version, context.RequestAborted);
        await audit.WriteAsync(
            new AuditEntry(
                viewer,
                AuditKind.PayloadRead,
                LockService.Target("record", tenant, name),
                null,
                "done",
                Detail: $"version {content.Record.Version}"
            ),
            context.RequestAborted
        );
        return Answer.Of(content);
    }

    private static async Task<Answer<RecordWritten>> PutAsync(HttpContext context, LockService service, AuditTrail audit)
    {
        var (viewer, request) = (Admission.Of(context), await JsonBody.ReadAsync<PutRequest>(context.Request, context.RequestAborted));
        var (tenant, name) = NamedRequest.Key(viewer, request.Tenant, request.Name);
        // A write replaces the whole value, so the writer must be able to read it.
        if (!viewer.Is(MonitorRole.PayloadReader))
        {
            await audit.WriteAsync(
                new AuditEntry(
                    viewer,
                    AuditKind.RecordPut,
                    LockService.Target("record", tenant, name),
                    null,
                    "forbidden",
                    Detail: "lacks the role payload-reader"
                ),
                context.RequestAborted
            );
            throw Refusal.Missing(MonitorRole.PayloadReader);
        }
        if (request.IfVersion < 0)
            throw NamedRequest.Bad("ifVersion", "Give the version that you read, or 0 for a new record.");
        return Answer.Of(
            await service.PutAsync(
                viewer,
                tenant,
                name,
                Parse(request.Json),
                request.IfVersion,
                NamedRequest.Reason(request.Reason),
                context.RequestAborted
            )
        );
    }

    private static JsonElement Parse(string json)
    {
        try
        {
            return JsonElement.Parse(json);
        }
        catch (JsonException fault)
        {
            throw NamedRequest.Bad("json", $"The value is not JSON at line {fault.LineNumber + 1}, byte {fault.BytePositionInLine + 1}.");
        }
    }
}
