using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Reads the overview. All viewers share a result for two seconds.</summary>
internal sealed class OverviewReads
{
    private const int Waits = 10;
    private static readonly Sql MaxVersions = $"50";
    private static readonly Sql MaxRefused = $"500";
    private static readonly Sql Needs = Sql.Raw(StepNeeds.Words);

    private readonly Reads reads;
    private readonly RunStatisticsReads runs;
    private readonly TypicalReads typical;
    private readonly BallotReads ballots;
    private readonly GroupReads letters;
    private readonly AgentReads agents;
    private readonly OutboxReads outbox;
    private readonly BrokerQueues broker;
    private readonly NotificationStore notices;
    private readonly SpendReads spend;
    private readonly BackendReads backends;
    private readonly LockReads locks;
    private readonly HostReads hosts;
    private readonly TimeProvider time;
    private readonly Shared<(Situation Situation, IReadOnlyList<Attention> Attention, NavCounts Nav)> situation;
    private readonly Shared<Overview> shared;
    private readonly Shared<IReadOnlyList<OutdatedProcess>?> outdated;

    public OverviewReads(
        Reads reads,
        RunStatisticsReads runs,
        TypicalReads typical,
        BallotReads ballots,
        GroupReads letters,
        AgentReads agents,
        OutboxReads outbox,
        BrokerQueues broker,
        NotificationStore notices,
        SpendReads spend,
        BackendReads backends,
        LockReads locks,
        HostReads hosts,
        TimeProvider time
    )
    {
        (
            this.reads,
            this.runs,
            this.typical,
            this.ballots,
            this.letters,
            this.agents,
            this.outbox,
            this.broker,
            this.notices,
            this.spend,
            this.backends,
            this.locks,
            this.hosts,
            this.time
        ) = (reads, runs, typical, ballots, letters, agents, outbox, broker, notices, spend, backends, locks, hosts, time);
        situation = new(time, TimeSpan.FromSeconds(2), ReadSituationAsync);
        shared = new(time, TimeSpan.FromSeconds(2), ReadAsync);
        outdated = new(time, TimeSpan.FromSeconds(5), cancellationToken => OutdatedReads.ReadAsync(reads, cancellationToken));
    }

    public Task<Overview> GetAsync(CancellationToken cancellationToken) => shared.GetAsync(cancellationToken);

    /// <summary>The items to send notifications about. Unlike the page's list, it has an item for every open breaker, and for every spend alert or its rule.</summary>
    public async Task<IReadOnlyList<Attention>> AttentionAsync(CancellationToken cancellationToken)
    {
        var (now, attention, _) = await situation.GetAsync(cancellationToken);
        return
        [
            .. attention.Where(item =>
                !AttentionKind.IsSpendAlert(item.Kind) && item.Kind is not (AttentionKind.Breaker or AttentionKind.Outdated)
            ),
            .. RuleAttention.Of(now.SpendAlerts),
            .. BreakerAttention.Of(now.Backends),
        ];
    }

    /// <summary>The same items with their teams. Neither the page's limits nor the questions for others hide a receiver's questions.</summary>
    public async Task<IReadOnlyList<Attention>> RoutedAsync(
        IEnumerable<string> assignees,
        IReadOnlyList<Team> teams,
        CancellationToken cancellationToken
    )
    {
        var (now, _, _) = await situation.GetAsync(cancellationToken);
        var responsible = new AgentTeams(teams, now.Agents.Select(type => (type.AgentType, type.Owner)));
        var questions = now.Questions.ToList();
        foreach (var assignee in assignees.Distinct(StringComparer.Ordinal))
            questions.AddRange(await runs.QuestionsAsync(assignee, cancellationToken));
        var others = (await AttentionAsync(cancellationToken)).Where(item => item.Kind != AttentionKind.Question);
        return
        [
            .. AttentionList
                .Questions([.. questions.DistinctBy(question => (question.RunId, question.StepId))])
                .Select(WithTeam)
                .GroupBy(item => (item.Assignee, item.Team))
                .SelectMany(route => AttentionList.SomeQuestions([.. route], $"more {route.Key.Assignee} {route.Key.Team}".TrimEnd()))
                .Select(item => AttentionList.Qualified(item, now)),
            .. others.Select(WithTeam),
        ];

        Attention WithTeam(Attention item) => item with { Team = item.Team ?? responsible.Of(item.AgentType) };
    }

    public async Task<NavCounts> NavAsync(CancellationToken cancellationToken) => (await situation.GetAsync(cancellationToken)).Nav;

    private async Task<Overview> ReadAsync(CancellationToken cancellationToken)
    {
        var (now, attention, nav) = await situation.GetAsync(cancellationToken);
        return new Overview(
            now.At,
            attention,
            await runs.CountsAsync(cancellationToken),
            await runs.RatesAsync(now.At, cancellationToken),
            await runs.WaitsAsync(Waits, cancellationToken),
            await typical.GetAsync(cancellationToken),
            nav
        );
    }

    private async Task<(Situation, IReadOnlyList<Attention>, NavCounts)> ReadSituationAsync(CancellationToken cancellationToken)
    {
        broker.Watch();
        var at = time.GetUtcNow();
        var types = (await agents.GetAsync(cancellationToken)).Rows;
        var now = new Situation
        {
            At = at,
            HostsDownSince = (await hosts.GetAsync(cancellationToken)).DownSince,
            Ballots = (await ballots.PageAsync("people", null, null, Situation.MaxBallots, cancellationToken)).Rows,
            Questions = await runs.QuestionsAsync(assignee: null, cancellationToken),
            Doubts = await DoubtsAsync(cancellationToken),
            Retried = await RetriedEffects.ReadAsync(reads, cancellationToken),
            Stuck = await runs.StuckAsync(cancellationToken),
            Letters = await letters.GetAsync(cancellationToken),
            Agents = types,
            Waiting = await WaitingRuns.ReadAsync(reads, types, cancellationToken),
            Outbox = (await outbox.GetAsync(cancellationToken)).Outbox,
            Failed = await runs.FailedAsync(at.AddHours(-1), cancellationToken),
            Versions = await VersionsAsync(cancellationToken),
            Unknown = await UnknownAsync(at.AddHours(-1), cancellationToken),
            Refusals = await reads.QueryAsync(RecentRefusals.Query, RecentRefusals.Read, cancellationToken),
            Deaf = await notices.DeafAsync(cancellationToken),
            SpendAlerts = await spend.AlertsAsync(cancellationToken),
            Backends = await backends.ActiveAsync(cancellationToken),
            Locks = await locks.OverdueAsync(at - LockAttention.After, cancellationToken),
            Blocker = reads.Dialect.IsSqlite
                ? null
                : (await reads.QueryAsync(VacuumBlocker.Query, VacuumBlocker.Read, cancellationToken)).SingleOrDefault(),
            Outdated = await outdated.GetAsync(cancellationToken) ?? [],
        };
        var attention = AttentionList.Of(now);
        return (now, attention, AttentionList.Counts(now, attention));
    }

    private Task<IReadOnlyList<VersionWait>> VersionsAsync(CancellationToken cancellationToken) =>
        reads.QueryAsync(
            $"""
            SELECT c.agent_type, c.needs_contract, {Needs} AS needs, count(*) AS steps, min(c.created_at) AS since FROM coordination.coord_v1_claims c
            WHERE c.state = 'open' AND c.owner IS NULL AND (c.needs_contract IS NOT NULL OR c.needs_definition IS NOT NULL)
            GROUP BY 1, 2, 3 ORDER BY 5 LIMIT {MaxVersions}
            """,
            row => new VersionWait(
                row.Text("agent_type"),
                row.TextOrNull("needs_contract"),
                row.Text("needs"),
                (int)row.Long("steps"),
                row.Time("since")
            ),
            cancellationToken
        );

    private async Task<IReadOnlyList<UnknownAgent>> UnknownAsync(DateTimeOffset since, CancellationToken cancellationToken) =>
        RefusedPlans.Unknown(
            await reads.QueryAsync(
                $"SELECT at, problems FROM coordination.coord_v1_rejections WHERE at > {since} ORDER BY at DESC LIMIT {MaxRefused}",
                row => (row.Time("at"), row.Text("problems")),
                cancellationToken
            )
        );

    private async Task<(int Count, DateTimeOffset? Since)> DoubtsAsync(CancellationToken cancellationToken) =>
        (
            await reads.QueryAsync(
                $"""
                SELECT count(*) AS effects, min(changed_at) AS since FROM (SELECT changed_at FROM coordination.coord_v1_effects WHERE status = 'indoubt'
                    ORDER BY changed_at LIMIT {Situation.MaxDoubts:literal}) AS doubted
                """,
                row => ((int)row.Long("effects"), row.TimeOrNull("since")),
                cancellationToken
            )
        )[0];
}

/// <summary>What the navigation shows, at most two seconds old; shared with the live feed.</summary>
internal sealed class NavReads(OverviewReads overview)
{
    public Task<NavCounts> GetAsync(CancellationToken cancellationToken) => overview.NavAsync(cancellationToken);
}
