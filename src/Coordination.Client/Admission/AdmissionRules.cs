using System.Globalization;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>A row of <c>admission_limit</c>. Its id is <c>SCOPE:NAME</c>, and a final <c>*</c> covers each name with that prefix separately.</summary>
internal sealed record AdmissionLimit(string Id, int? MaxRuns, long? MaxMicroUsd)
{
    /// <summary>The most runs that have started and not ended. Further runs are queued.</summary>
    public int? AtOnce { get; init; }
}

/// <summary>A submission as admission sees it.</summary>
/// <param name="Submission">The submission.</param>
/// <param name="Tenant">Its tenant.</param>
/// <param name="TeamLogin">The team that sends it; null for any other login.</param>
internal sealed record AdmissionRequest(SubmitRun Submission, string Tenant, string? TeamLogin)
{
    /// <summary>Whether the HTTP API's defaults apply where an operator has set no limit.</summary>
    public bool HasDefaultLimits { get; init; }

    /// <summary>The defaults of the HTTP API's process, on which its default for a caller depends.</summary>
    public ReleaseDefaults? Defaults { get; init; }
}

/// <summary>The limits of one name in one scope.</summary>
/// <param name="Scope">What is limited.</param>
/// <param name="Name">Its name.</param>
/// <param name="Bucket">The key under which its slots are counted.</param>
/// <param name="Runs">The limit that bounds its unfinished runs, if any.</param>
/// <param name="Spending">The limit that bounds its spending, if any.</param>
internal sealed record AdmissionBound(AdmissionScope Scope, string Name, string Bucket, AdmissionLimit? Runs, AdmissionLimit? Spending);

/// <summary>Decides which limits cover a submission, and words the refusals. Pure.</summary>
internal static class AdmissionRules
{
    /// <summary>A check counts the taken slots, so this also bounds its cost.</summary>
    public const int MaxRuns = 100_000;

    public static readonly AdmissionLimit AgentDefault = new("api-default:agent", 10_000, null);
    private static readonly AdmissionLimit OlderCallerDefault = new("api-default:caller", 100, Money.Micro(100m));
    private static readonly AdmissionLimit NewerCallerDefault = OlderCallerDefault with { MaxRuns = 250 };

    /// <summary>Extends the order of <see cref="BoundsOf"/> to the bounds of several submissions: the agent types come last.</summary>
    public static readonly IComparer<AdmissionBound> LockOrder = Comparer<AdmissionBound>.Create(
        (one, other) =>
            (one.Scope == AdmissionScope.Agent).CompareTo(other.Scope == AdmissionScope.Agent) is not 0 and var order
                ? order
                : string.CompareOrdinal(one.Bucket, other.Bucket)
    );

    public static AdmissionLimit CallerDefault(ReleaseDefaults? defaults) =>
        defaults?.ServesCrowds is true ? NewerCallerDefault : OlderCallerDefault;

    public static string IdOf(AdmissionScope scope, string name) => $"{EnumNames.Of(scope)}:{name}";

    /// <summary>Returns the bounds in the order in which every process locks them.</summary>
    public static IReadOnlyList<AdmissionBound> BoundsOf(AdmissionRequest request, IReadOnlyList<AdmissionLimit> limits)
    {
        if (limits.Count == 0 && !request.HasDefaultLimits)
        {
            return [];
        }

        var (submission, tenant, login) = request;
        var types = submission.Plan.Steps.SelectMany(step => (step.Electorate ?? []).Append(step.AgentType));
        List<AdmissionBound> bounds =
        [
            // A team chooses its requesters' names, so it must not use up the slots of another login's caller.
            Bound(AdmissionScope.Caller, submission.Requester, CallerDefault(request.Defaults), $"{tenant} {login} {submission.Requester}"),
            OfQueue(AdmissionScope.Key),
            .. login is null ? [] : new[] { Bound(AdmissionScope.Team, Team.NameOf(login), byDefault: null) },
            OfQueue(AdmissionScope.Tenant),
            OfQueue(AdmissionScope.Workflow),
            .. types
                .Distinct(StringComparer.Ordinal)
                .Order(StringComparer.Ordinal)
                .Select(type => ForEachTenant(Bound(AdmissionScope.Agent, type, AgentDefault), tenant)),
        ];
        return bounds.FindAll(bound => (bound.Runs ?? bound.Spending) is not null);

        AdmissionBound OfQueue(AdmissionScope scope)
        {
            var name = QueueNames.Of(scope, submission.Plan.Name, tenant, submission.FairnessKey);
            var bound = Bound(scope, name, byDefault: null);
            return bound.Runs is null ? bound : bound with { Bucket = BucketOf(scope, name, login) };
        }

        AdmissionBound Bound(AdmissionScope scope, string name, AdmissionLimit? byDefault, string? key = null)
        {
            var covering = Covering(IdOf(scope, name), limits).Append(request.HasDefaultLimits ? byDefault : null).ToList();
            return new(
                scope,
                name,
                IdOf(scope, key ?? name),
                covering.Find(limit => limit?.MaxRuns is not null),
                covering.Find(limit => limit?.MaxMicroUsd is not null)
            );
        }
    }

    /// <summary>
    /// Returns the bucket of a key, a tenant or a workflow. A team chooses its keys and the names of its plans, so it must not use up those of another
    /// login. The function <c>admission_take</c> checks this form.
    /// </summary>
    public static string BucketOf(AdmissionScope scope, string name, string? login) =>
        IdOf(scope, scope == AdmissionScope.Tenant ? name : $"{login} {InputIdentity.HashOf(name)}");

    /// <summary>Returns the limit that says how many runs of a name such as <c>tenant:shop</c> may run at once, if any.</summary>
    public static AdmissionLimit? ConcurrencyLimit(string id, IReadOnlyList<AdmissionLimit> limits) =>
        Covering(id, limits).FirstOrDefault(limit => limit.AtOnce is not null);

    /// <summary>
    /// Counts the API's default for an agent type separately for each tenant. The default tenant keeps the agent type's own bucket, so that a limit which
    /// an operator sets later counts the unfinished runs of an installation without tenants.
    /// </summary>
    private static AdmissionBound ForEachTenant(AdmissionBound bound, string tenant) =>
        bound.Runs == AgentDefault && tenant != Envelope.DefaultTenant ? bound with { Bucket = $"{bound.Bucket} {tenant}" } : bound;

    /// <summary>Returns the limits that cover an id such as <c>agent:triage</c>, the most specific first.</summary>
    public static IEnumerable<AdmissionLimit> Covering(string id, IReadOnlyList<AdmissionLimit> limits) =>
        limits
            .Where(limit => limit.Id == id || (limit.Id is [.. var prefix, '*'] && id.StartsWith(prefix, StringComparison.Ordinal)))
            .OrderByDescending(limit => limit.Id.EndsWith('*') ? limit.Id.Length : int.MaxValue);

    /// <summary>Returns the bounds of a message that interrupts a turn. It takes that turn's place, so it is counted and never refused.</summary>
    public static IReadOnlyList<AdmissionBound> WithoutLimits(IReadOnlyList<AdmissionBound> bounds) =>
        [.. bounds.Select(bound => bound with { Runs = null, Spending = null })];

    /// <summary>Names a caller whose runs were erased. The function <c>admission_take</c> has the same formula.</summary>
    public static string DigestOf(string requester) => InputIdentity.HashOf(requester);

    public static AdmissionException TooManyRuns(AdmissionBound bound)
    {
        var (cause, subject) = bound.Scope switch
        {
            AdmissionScope.Agent => (AdmissionRefusal.AgentRuns, $"Agent type '{bound.Name}'"),
            AdmissionScope.Team => (AdmissionRefusal.TeamRuns, $"Team '{bound.Name}'"),
            AdmissionScope.Key => (AdmissionRefusal.KeyRuns, "The run's fairness key"),
            AdmissionScope.Tenant => (AdmissionRefusal.TenantRuns, $"Tenant '{bound.Name}'"),
            AdmissionScope.Workflow => (AdmissionRefusal.WorkflowRuns, $"Workflow '{bound.Name}'"),
            _ => (AdmissionRefusal.CallerRuns, "The caller"),
        };
        var limit = bound.Runs!.MaxRuns!.Value.ToString("N0", CultureInfo.InvariantCulture);
        return new(
            cause,
            $"{subject} has reached its limit of {limit} unfinished run(s). Nothing was started; send the request again later. "
                + HowToRaise(bound, "--runs N")
        )
        {
            LimitId = bound.Runs.Id,
        };
    }

    public static AdmissionException TooMuchSpent(AdmissionBound bound, DateTimeOffset now) =>
        new(
            AdmissionRefusal.CallerSpending,
            $"The caller has spent its limit of {Money.Format(Money.Usd(bound.Spending!.MaxMicroUsd!.Value))} a day. "
                + "Nothing was started; send the request again after 00:00 UTC. "
                + HowToRaise(bound, "--usd-per-day AMOUNT")
        )
        {
            LimitId = bound.Spending.Id,
            RetryAfter = TimeSpan.FromSeconds(Math.Ceiling((BudgetRules.PeriodAt(BudgetPeriod.Day, now).End - now).TotalSeconds)),
        };

    /// <summary>Leaves out the name, because a host stores a refusal where the erasure of a caller cannot find it.</summary>
    private static string HowToRaise(AdmissionBound bound, string option) =>
        $"An operator can raise the limit with `coordination admission set {EnumNames.Of(bound.Scope)} NAME {option}`.";
}
