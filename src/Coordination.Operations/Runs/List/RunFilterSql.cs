using Coordination.Persistence;
using Coordination.Sagas.Runs;

namespace Coordination.Operations;

/// <summary>Translates conditions into SQL over the list's table. Every value is a parameter.</summary>
internal sealed class RunFilterSql(SqlDialect dialect, DateTimeOffset now)
{
    private static readonly Sql Failures = Sql.Raw(
        $"'{HistoryEvents.StepRetry}', '{HistoryEvents.StepFailed}', '{HistoryEvents.CompensationRetry}', '{HistoryEvents.CompensationFailed}'"
    );

    private readonly RunSearch search = RunSearch.Of(dialect);

    /// <summary>Whether a status is searched as a term, so that the index of terms serves the whole filter.</summary>
    public bool ByTerms { get; init; }

    /// <summary>Returns the conjunction of the conditions, which is true if there are none.</summary>
    public Sql All(IReadOnlyList<RunCondition> conditions) =>
        conditions.Count == 0 ? Sql.Raw("TRUE") : Sql.Join(" AND ", conditions.Select(Of));

    private Sql Of(RunCondition condition)
    {
        var test = condition switch
        {
            RunCondition.Terms terms => search.HasAnyTerm(terms.Any),
            RunCondition.Statuses statuses when ByTerms && search.HasIndexes => search.HasAnyTerm([
                .. statuses.Any.Select(status => RunSearchTerms.Term("status", status)),
            ]),
            RunCondition.Statuses { Any: [var status] } => (Sql)$"status = {status}",
            RunCondition.Statuses statuses => (Sql)$"status {statuses.Any:in}",
            RunCondition.Ids ids => Any(ids.Any, Id),
            RunCondition.Parents parents => Parents(parents.Any),
            RunCondition.Chains chains => Chains(chains.Any),
            RunCondition.Recorded recorded => Recorded(recorded),
            RunCondition.Labels labels => (Sql)$"run_id IN ({LabelTable.Having(labels.Any)})",
            RunCondition.Times times => Any(times.Any, span => Between(times.Column, span, Parameter)),
            RunCondition.Numbers numbers => Any(numbers.Any, span => Between(numbers.Column, span, Parameter)),
            RunCondition.Durations durations => Any(durations.Any, Duration),
            RunCondition.Phrase { Id: { } id } words => Sql.Join(" OR ", [search.HasWords(words), Id(id)]),
            RunCondition.Phrase words => search.HasWords(words),
            _ => throw new InvalidOperationException($"{condition.GetType().Name} has no SQL."),
        };
        // A comparison with null, such as the end time of a running run, counts as false.
        return condition.Negated ? (Sql)$"NOT coalesce(({test}), FALSE)" : (Sql)$"({test})";
    }

    private static Sql Any<T>(IReadOnlyList<T> alternatives, Func<T, Sql> of) => Sql.Join(" OR ", alternatives.Select(of));

    // The parent's id is renamed, so that the conditions on ids apply to it.
    private Sql Parents(IReadOnlyList<IdFragment> any)
    {
        var matches = Any(any, Id);
        return $"run_id IN (SELECT child FROM (SELECT run_id AS child, parent_run_id AS run_id FROM coordination.run_child) c WHERE {matches})";
    }

    private Sql Chains(IReadOnlyList<IdFragment> any)
    {
        var matches = Any(any, Id);
        return $"""
            run_id IN (SELECT caused FROM (SELECT run_id AS caused, chain_id AS run_id FROM coordination.run_chain
              UNION ALL SELECT run_id, run_id FROM coordination.monitor_run) c WHERE {matches})
            """;
    }

    // Reads the source instead of the list's terms, so that it finds runs of earlier releases and calls of running steps.
    private static Sql Recorded(RunCondition.Recorded condition)
    {
        var (value, source) = condition.Field switch
        {
            "model" => (Sql.Raw("model"), (Sql)$"coordination.coord_v1_journal"),
            "tool" => (Sql.Raw("tool"), (Sql)$"coordination.coord_v1_journal WHERE {JournalKind.InSql.IsIntentOrOutcome}"),
            _ => (SqlFragments.JsonMember($"detail", "reason"), (Sql)$"coordination.coord_v1_history WHERE event IN ({Failures})"),
        };
        var matches = Any(condition.Any, Matches);
        // The subquery has no column run_id, so that name means the listed run.
        return $"EXISTS (SELECT 1 FROM (SELECT run_id AS of_run, lower({value}) AS name FROM {source}) e WHERE of_run = run_id AND ({matches}))";

        Sql Matches(string name)
        {
            var prefix = RunSearch.Escaped(name) + "@%";
            var orPrefix = Sql.If(condition.Field == "tool", $" OR name LIKE lower({prefix}) ESCAPE '^'");
            return $"name = lower({name}){orPrefix}";
        }
    }

    private Sql Id(IdFragment id)
    {
        var ends = new List<Sql>(2);
        if (id.Begin.Length > 0)
            ends.Add($"run_id BETWEEN {id.Range.First} AND {id.Range.Last}");
        if (id.End.Length > 0)
            ends.Add(search.IdEndsWith(id.End));
        var test = Sql.Join(id.IsEither ? " OR " : " AND ", ends);
        return $"({test})";
    }

    private static Sql Between<T>(string column, Interval<T> span, Func<T, Sql> parameter)
        where T : struct
    {
        var ends = new List<Sql>(2);
        if (span.From is { } from)
            ends.Add(Sql.Join(span.FromIncluded ? " >= " : " > ", [Sql.Raw(column), parameter(from)]));
        if (span.To is { } to)
            ends.Add(Sql.Join(span.ToIncluded ? " <= " : " < ", [Sql.Raw(column), parameter(to)]));
        var test = Sql.Join(" AND ", ends);
        return $"({test})";
    }

    private static Sql Parameter(long number) => $"{number}";

    private static Sql Parameter(DateTimeOffset time) => $"{time}";

    // An ended run has a stored duration. That of a running run follows from its start time.
    private Sql Duration(Interval<long> span)
    {
        var began = new Interval<DateTimeOffset>(
            span.To is { } to ? now - TimeSpan.FromMilliseconds(to) : null,
            span.From is { } from ? now - TimeSpan.FromMilliseconds(from) : null,
            span.ToIncluded,
            span.FromIncluded
        );
        var (ended, running) = (Between("duration_ms", span, Parameter), Between("accepted_at", began, Parameter));
        return $"(ended_at IS NOT NULL AND {ended}) OR (ended_at IS NULL AND {running})";
    }
}
