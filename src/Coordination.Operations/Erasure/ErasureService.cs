using System.Net;
using Coordination.Contracts;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>The trees and records that a caller is about to erase, with the concealed request and the expected result.</summary>
internal sealed record ErasurePlan(
    OperationRequest Request,
    IReadOnlyList<OperationTarget> Trees,
    IReadOnlyList<RecordName> Records,
    ErasureResult Preview
)
{
    public IReadOnlySet<string>? Tenants { get; init; }

    /// <summary>The erased runs and messages of a list of which the database has nothing, because the backup is older.</summary>
    public IReadOnlyList<(Guid Id, string Kind)> UnknownIds { get; init; } = [];

    /// <summary>A requester's daily spend can remain when none of its runs does.</summary>
    public bool ErasesRequester => Request.Original?.Select is { } select && new ErasureQuery(select).Requesters.Count > 0;
}

/// <summary>Plans erasures for the command line and for programs, and executes their operations in the calling process.</summary>
internal sealed class ErasureService(
    IUnitOfWorkFactory units,
    OperationService service,
    OperationRunner runner,
    OperationStore store,
    OperationSelection selection,
    AuditTrail audit
)
{
    private readonly EraseRunAction action = new(units, audit);

    public Task<ErasurePlan> PlanRunsAsync(IEnumerable<Guid> ids, ErasureOptions options, CancellationToken cancellationToken) =>
        PlanAsync(Checked(RequestOf(options, ids)), options, cancellationToken);

    public Task<ErasurePlan> PlanQueryAsync(string query, ErasureOptions options, CancellationToken cancellationToken) =>
        PlanAsync(Checked(RequestOf(options) with { Select = new() { Query = query } }), options, cancellationToken);

    public Task<ErasurePlan> PlanLabelAsync(string key, string value, ErasureOptions options, CancellationToken cancellationToken)
    {
        if (SubmitRules.LabelFault(key, value) is { } fault)
            throw Invalid($"The label {fault}.");
        return PlanQueryAsync($"label:\"{key}={value}\"", options, cancellationToken);
    }

    /// <summary>The operation names only runs, so neither it nor the audit log has the key.</summary>
    public async Task<ErasurePlan> PlanConversationAsync(
        string agentType,
        string key,
        ErasureOptions options,
        CancellationToken cancellationToken
    )
    {
        if (string.IsNullOrWhiteSpace(agentType) || string.IsNullOrWhiteSpace(key) || (agentType + key).Any(char.IsControl))
            throw Invalid("A conversation needs an agent type and a key, without control characters.");
        // No conversation may match, and a request must have a target.
        Checked(RequestOf(options, [Guid.Empty]));
        List<Guid> turns = [];
        foreach (var stored in (await CallerKeys.StoredAsync(units, agentType, key, cancellationToken)).Prepend(key))
            turns.AddRange(
                await units.QueryAsync(
                    ConversationErasure.FirstTurns(agentType, stored, options.Tenant),
                    row => row.Id("run_id"),
                    cancellationToken
                )
            );
        var reason = options.Reason is { } given ? SubjectKey.Redact(given, [key]) : null;
        return await PlanAsync(RequestOf(options, turns) with { Reason = reason }, options, cancellationToken);
    }

    public async Task<ErasurePlan> PlanRecordAsync(string name, ErasureOptions options, CancellationToken cancellationToken)
    {
        var record = new RecordName(CurrentStep.TenantOf(options.Tenant), name);
        var request = Checked(RequestOf(record, options.Reason));
        return await WithRecordsAsync(new(request, [], [record], new()), cancellationToken);
    }

    public Task<ErasureList> ExportAsync(CancellationToken cancellationToken)
    {
        RefuseTeam();
        return ErasureList.ReadAsync(units, cancellationToken);
    }

    /// <summary>Plans the erasures of a list that this database lacks.</summary>
    public async Task<ErasurePlan> PlanListAsync(ErasureList list, ErasureOptions options, CancellationToken cancellationToken)
    {
        if (options is not { IncludeDetached: false, IncludeRecords: false, Tenant: null })
            throw Invalid("A list is applied as it is. Omit IncludeDetached, IncludeRecords and Tenant.");
        // A list may be empty, or longer than a request may be.
        var request = Checked(RequestOf(options with { Force = true }) with { Targets = [new() { Run = Guid.Empty }] });
        list = list.Except(await ExportAsync(cancellationToken));
        var listed = list
            .Runs.Select(id => new OperationTarget { Run = id })
            .Concat(list.Ballots.Select(id => new OperationTarget { Ballot = id }));
        var isKnown = (await ErasureSurvey.ReadAsync(units, listed, request.Parameters, cancellationToken)).ToLookup(one =>
            one.Tree.Tenant is not null
        );
        var records = await list.FindRecordsAsync(units, cancellationToken);
        var preview = ErasureSurvey.Sum([.. isKnown[true]], request.Parameters);
        (preview.KeptDetachedRuns, preview.KeptRecords) = ([], []);
        preview.Unknown =
        [
            .. isKnown[false].Select(one => ErasureSurvey.IdOf(one.Target)),
            .. list.Records.Select(record => record.Id).Except(records.Keys),
        ];
        request = await action.ConcealAsync(request with { Targets = [.. isKnown[true].Select(one => one.Target)] }, cancellationToken);
        var plan = new ErasurePlan(request, request.Targets!, [.. records.Values], preview)
        {
            UnknownIds =
            [
                .. isKnown[false].Where(one => one.Target.Run is not null).Select(one => (one.Target.Run!.Value, "run")),
                .. (list.Messages ?? []).Select(id => (id, ConversationErasure.MessageKind)),
            ],
        };
        return await WithRecordsAsync(plan, cancellationToken);
    }

    /// <summary>Records the plan's unknown ids as erased, so that a repeated submission or message does not bring its content back.</summary>
    public async Task BlockIdsAsync(ErasurePlan plan, CancellationToken cancellationToken)
    {
        foreach (var page in plan.UnknownIds.Chunk(1_000))
        {
            await using var work = units.Create(alone: true);
            foreach (var (id, kind) in page)
            {
                work.Execute(
                    $"""
                    INSERT INTO coordination.erasure (id, kind, tenant, root_id, erased_at, sealed) SELECT {id}, {kind}, 'unknown', {id}, {Sql.Now}, TRUE
                    WHERE NOT EXISTS (SELECT 1 FROM coordination.erasure WHERE id = {id})
                    """
                );
            }
            await work.CommitAsync(cancellationToken);
        }
    }

    /// <summary>Executes a plan, and reports the number of processed trees after each one.</summary>
    public async Task<ErasureResult> ExecuteAsync(
        ErasurePlan plan,
        Viewer viewer,
        Action<int>? progress,
        CancellationToken cancellationToken
    )
    {
        var result = new ErasureResult
        {
            KeptDetachedRuns = plan.Preview.KeptDetachedRuns,
            KeptRecords = plan.Preview.KeptRecords,
            Unknown = plan.Preview.Unknown,
        };
        await action.BeginAsync(plan.Request, viewer with { Tenants = plan.Tenants }, cancellationToken);
        await BlockIdsAsync(plan, cancellationToken);
        List<string> refusals = [];
        foreach (var record in plan.Records)
        {
            var id = Guid.CreateVersion7();
            result.OperationId = id;
            try
            {
                await service.SubmitPartAsync(id, RequestOf(record, plan.Request.Reason), viewer, cancellationToken);
                result.Records++;
            }
            catch (Refusal refusal) when (refusal.Status == HttpStatusCode.Conflict)
            {
                refusals.Add($"record {record.Name}: {refusal.Message}");
            }
        }
        result.Refusals = refusals;
        // Without trees the files are purged too, because an earlier call may have been killed after its last commit.
        if (plan.Trees.Count == 0)
            await action.FinishAsync(cancellationToken);
        else
            await AddOutcomeAsync(result, await RunAsync(plan, viewer, progress, cancellationToken), cancellationToken);
        return result;
    }

    private async Task<Guid> RunAsync(ErasurePlan plan, Viewer viewer, Action<int>? progress, CancellationToken cancellationToken)
    {
        var (id, processed) = (Guid.CreateVersion7(), 0);
        var owner = $"{Environment.MachineName}-{Environment.ProcessId}-{id:N}";
        try
        {
            await service.BeginAsync(id, plan.Request, plan.Trees, viewer, owner, cancellationToken);
            await runner.RunAsync(id, owner, (_, _) => progress?.Invoke(++processed), cancellationToken);
            return id;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The caller wants to stop, so no monitor may continue the operation.
            if (await store.FindAsync(id, CancellationToken.None) is { IsOver: false })
                await runner.SetStatusAsync(id, "cancelled", viewer, CancellationToken.None);
            throw;
        }
    }

    private async Task AddOutcomeAsync(ErasureResult result, Guid id, CancellationToken cancellationToken)
    {
        var operation = (await store.FindAsync(id, cancellationToken))!;
        var items = await store.ItemsAsync(id, operation.Total, cancellationToken);
        var counts = await units.QueryAsync(
            $"SELECT kind, count(*) AS erased FROM coordination.erasure WHERE operation_id = {id} GROUP BY kind",
            row => (Kind: row.Text("kind"), Count: (int)row.Long("erased")),
            cancellationToken
        );
        result.OperationId = id;
        result.Runs = counts.Where(one => one.Kind is not ("ballot" or "record")).Sum(one => one.Count);
        result.Ballots = counts.Where(one => one.Kind == "ballot").Sum(one => one.Count);
        result.Records += counts.Where(one => one.Kind == "record").Sum(one => one.Count);
        result.Refusals = [.. result.Refusals, .. items.Where(item => item.Status is "failed" or "skipped").Select(Line)];
        result.Faults =
        [
            .. items.Where(item => item.Detail?.Contains(EraseRunAction.FaultsFound, StringComparison.Ordinal) is true).Select(Line),
        ];
        if (operation.Status is not ("done" or "failed"))
            result.Refusals =
            [
                .. result.Refusals,
                $"Operation {id} is {operation.Status} and has not finished. Erase again to complete it.",
            ];

        static string Line(StoredItem item) => $"{CommandLines.Name(item.Target)}: {item.Detail}";
    }

    private async Task<ErasurePlan> PlanAsync(OperationRequest request, ErasureOptions options, CancellationToken cancellationToken)
    {
        request = await action.ConcealAsync(request, cancellationToken);
        HashSet<string>? tenants = options.Tenant is { } tenant ? [tenant] : null;
        var targets = await action.TargetsAsync(request, tenants, await selection.NowAsync(cancellationToken), cancellationToken);
        var trees = await ErasureSurvey.ReadAsync(units, targets, request.Parameters, cancellationToken);
        return new(request, [.. trees.Select(one => one.Target)], [], ErasureSurvey.Sum(trees, request.Parameters)) { Tenants = tenants };
    }

    private async Task<ErasurePlan> WithRecordsAsync(ErasurePlan plan, CancellationToken cancellationToken)
    {
        var refusals = plan.Preview.Refusals.ToList();
        foreach (var record in plan.Records)
        {
            if (await RecordEraser.RefusalAsync(units, record, cancellationToken) is { } refusal)
                refusals.Add($"record {record.Name}: {refusal}");
            else
                plan.Preview.Records++;
        }
        plan.Preview.Refusals = refusals;
        return plan;
    }

    private OperationRequest Checked(OperationRequest request)
    {
        RefuseTeam();
        return OperationCheck.Faults(request, asksReason: false) is [var fault, ..] ? throw Invalid(fault.Message) : request;
    }

    private void RefuseTeam()
    {
        if (units.Dialect.TeamLogin is { } login)
            throw Refusal.Of(
                HttpStatusCode.Forbidden,
                ReasonCode.AdmissionDenied,
                "A team cannot erase",
                $"'{login}' is a team's login, and a team cannot erase. Use the database login of the host or of an operator."
            );
    }

    private static Refusal Invalid(string message) =>
        Refusal.BadRequest("The erasure is invalid", new BodyProblem("BAD_OPERATION", "", message));

    private static OperationRequest RequestOf(ErasureOptions options) =>
        new()
        {
            Kind = AuditKind.RunErase,
            Reason = options.Reason,
            Parameters = new()
            {
                Detached = options.IncludeDetached,
                Records = options.IncludeRecords,
                Force = options.Force ? true : null,
            },
        };

    private static OperationRequest RequestOf(ErasureOptions options, IEnumerable<Guid> runs) =>
        RequestOf(options) with
        {
            Targets = [.. runs.Select(id => new OperationTarget { Run = id })],
        };

    private static OperationRequest RequestOf(RecordName record, string? reason) =>
        new()
        {
            Kind = AuditKind.RecordErase,
            Reason = reason,
            Targets = [new() { Record = record.Name, Tenant = record.Tenant }],
        };
}
