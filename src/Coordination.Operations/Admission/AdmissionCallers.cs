using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>A caller that uses up an admission limit.</summary>
/// <param name="Limit">The limit's id.</param>
/// <param name="Covered">What the limit counts separately, such as <c>agent:triage</c>.</param>
/// <param name="Tenant">The caller's tenant.</param>
/// <param name="Requester">The caller's name.</param>
/// <param name="Runs">Its unfinished runs that count against the limit; null in a row about spending.</param>
/// <param name="UsdToday">What it has spent in this UTC day; null in a row about runs.</param>
/// <param name="IsFull">Whether the limit refuses the caller's next run.</param>
internal sealed record AdmissionCaller(
    string Limit,
    string Covered,
    string Tenant,
    string Requester,
    long? Runs,
    decimal? UsdToday,
    bool IsFull
);

/// <summary>Finds who uses up the limits, from the slots and the day's spending. A refusal stores no caller, because erasure could not find it.</summary>
internal sealed class AdmissionCallers(IQueries queries, IReadOnlyList<AdmissionLimit> limits, ReleaseDefaults? defaults = null)
{
    private const int MaxRows = 5_000;
    private const int MaxPerLimit = 5;
    private const string CallerPrefix = "caller:";

    /// <summary>Returns the heaviest callers of each limit, those at a full one first.</summary>
    public async Task<IReadOnlyList<AdmissionCaller>> ReadAsync(CancellationToken cancellationToken)
    {
        IEnumerable<AdmissionCaller?>[] lists =
        [
            await ByRunsAsync(cancellationToken),
            await BySpendingAsync(await ErasedAsync(cancellationToken), cancellationToken),
        ];
        return
        [
            .. lists
                .SelectMany(list => list.OfType<AdmissionCaller>().GroupBy(caller => caller.Limit, StringComparer.Ordinal))
                .SelectMany(ofLimit => ofLimit.OrderByDescending(caller => caller.IsFull).Take(MaxPerLimit))
                .OrderByDescending(caller => caller.IsFull),
        ];
    }

    private Task<IReadOnlyList<AdmissionCaller?>> ByRunsAsync(CancellationToken cancellationToken) =>
        queries.QueryAsync(
            $"""
            SELECT s.bucket, r.tenant, r.requester, min(r.name) AS name, min(r.fairness_key) AS fairness_key,
              count(*) AS runs, CAST(sum(count(*)) OVER (PARTITION BY s.bucket) AS bigint) AS taken
            FROM (SELECT DISTINCT run_id, bucket FROM coordination.admission_slot) AS s LEFT JOIN coordination.run r ON r.run_id = s.run_id
            GROUP BY s.bucket, r.tenant, r.requester ORDER BY runs DESC, 1, 2, 3 LIMIT {MaxRows:literal}
            """,
            row =>
            {
                // A submission has no run, and so no caller, until a host accepts it.
                if (row.TextOrNull("requester") is not { } requester)
                    return null;
                var covered = Covered(row, requester);
                return LimitsOf(covered).FirstOrDefault(one => one.MaxRuns is not null) is { } limit
                    ? new AdmissionCaller(
                        limit.Id,
                        covered,
                        row.Text("tenant"),
                        requester,
                        row.Long("runs"),
                        UsdToday: null,
                        row.Long("taken") >= limit.MaxRuns
                    )
                    : null;
            },
            cancellationToken
        );

    /// <summary>Returns today's spending of erased runs, which still counts, by tenant and the digest of the caller.</summary>
    private async Task<Dictionary<(string Tenant, string Digest), long>> ErasedAsync(CancellationToken cancellationToken) =>
        new(
            await queries.QueryAsync(
                $"""
                SELECT tenant, caller, CAST(sum(usd) AS bigint) AS spent FROM coordination.admission_erased_spend
                WHERE day > (SELECT {TimeSpan.FromDays(-1):fromNow})
                GROUP BY tenant, caller ORDER BY spent DESC, 1, 2 LIMIT {MaxRows:literal}
                """,
                row => KeyValuePair.Create((row.Text("tenant"), row.Text("caller")), row.Long("spent")),
                cancellationToken
            )
        );

    private Task<IReadOnlyList<AdmissionCaller?>> BySpendingAsync(
        Dictionary<(string Tenant, string Digest), long> erased,
        CancellationToken cancellationToken
    ) =>
        queries.QueryAsync(
            $"""
            SELECT tenant, requester, CAST(sum(usd) AS bigint) AS spent FROM coordination.spend_day
            WHERE day > (SELECT {TimeSpan.FromDays(-1):fromNow}) AND requester IS NOT NULL AND usd > 0
            GROUP BY tenant, requester ORDER BY spent DESC, 1, 2 LIMIT {MaxRows:literal}
            """,
            row =>
            {
                var requester = row.Text("requester");
                var spent = row.Long("spent") + erased.GetValueOrDefault((row.Text("tenant"), AdmissionRules.DigestOf(requester)));
                return LimitsOf(CallerPrefix + requester).FirstOrDefault(one => one.MaxMicroUsd is not null) is { } limit
                    ? new AdmissionCaller(
                        limit.Id,
                        CallerPrefix + requester,
                        row.Text("tenant"),
                        requester,
                        Runs: null,
                        Money.Usd(spent),
                        spent >= limit.MaxMicroUsd
                    )
                    : null;
            },
            cancellationToken
        );

    /// <summary>Returns the name that limits are matched against. The runs of a key's or a workflow's bucket all have the same one.</summary>
    private static string Covered(Row row, string requester)
    {
        var bucket = row.Text("bucket");
        return bucket.Split(':')[0] switch
        {
            "caller" => CallerPrefix + requester,
            "key" => Of(AdmissionScope.Key),
            "workflow" => Of(AdmissionScope.Workflow),
            // The API's default for an agent type has a bucket for each tenant.
            "agent" => bucket.Split(' ')[0],
            _ => bucket,
        };

        string Of(AdmissionScope scope) =>
            AdmissionRules.IdOf(scope, QueueNames.Of(scope, row.Text("name"), row.Text("tenant"), row.TextOrNull("fairness_key")));
    }

    private IEnumerable<AdmissionLimit> LimitsOf(string covered) =>
        AdmissionRules
            .Covering(covered, limits)
            .Concat(
                covered.StartsWith("agent:", StringComparison.Ordinal) ? [AdmissionRules.AgentDefault]
                : covered.StartsWith($"{CallerPrefix}http:", StringComparison.Ordinal) ? [AdmissionRules.CallerDefault(defaults)]
                : []
            );
}
