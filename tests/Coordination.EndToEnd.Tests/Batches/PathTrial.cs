using System.Text.RegularExpressions;
using Coordination.Contracts.V1;
using Coordination.EndToEnd.Tests.CommonDay;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.EndToEnd.Tests.Batches;

/// <summary>Drives a fleet through a seeded history, and describes every row and message of each run without times and random ids.</summary>
internal sealed partial class PathTrial(Fleet fleet, int seed)
{
    private const int Waves = 2;
    private const int RunsInWave = 16;
    private const int MessagesOfEachFault = 3;

    private const string MessageColumns = "created_at, ordered, message_type, destination, endpoint, content_type, mandatory, attempts";

    /// <summary>Each query returns the rows of the run <c>@run</c> in one table. The inbox has no run, so its rows are found through the messages.</summary>
    private static readonly string[] Descriptions =
    [
        "SELECT to_jsonb(r) FROM coordination.run r WHERE run_id = @run",
        "SELECT to_jsonb(h) - 'tx' FROM coordination.run_history h WHERE run_id = @run ORDER BY seq",
        """
            SELECT to_jsonb(s) - 'id' || jsonb_build_object('body', convert_from(body, 'UTF8'),
              'inbox', (SELECT string_agg(replace(consumer_id::text, '-', '/'), ',') FROM coordination.inbox i WHERE i.message_id = s.message_id))
            FROM public.sent s WHERE group_id = @run ORDER BY s.id
            """,
        """
            SELECT to_jsonb(c) - 'owner' || jsonb_build_object('message', convert_from(message, 'UTF8'))
            FROM coordination.step_claim c WHERE run_id = @run ORDER BY step_id, attempt
            """,
        """
            SELECT to_jsonb(j) - '{worker,hash,duration_ms}'::text[]
              || jsonb_build_object('args', convert_from(args, 'UTF8'), 'result', convert_from(result, 'UTF8'))
            FROM coordination.effect_journal j WHERE run_id = @run ORDER BY seq
            """,
        "SELECT to_jsonb(message_type) FROM coordination.outbox WHERE group_id = @run ORDER BY id",
        """
            SELECT jsonb_build_array(endpoint, reason, message_type, attempts) FROM coordination.dead_letter WHERE group_id = @run
            ORDER BY endpoint, reason, message_type
            """,
    ];

    private readonly Random dice = new(seed);
    private readonly List<(Guid Id, bool IsParallel)> runs = [];

    /// <summary>Keeps a copy of each message, apart from those that the trial forges.</summary>
    public static Task RecordMessagesAsync(Fleet fleet) =>
        fleet.Units.ExecuteAsync(
            new Statement(
                """
                DO $do$ BEGIN
                CREATE TABLE public.sent (LIKE coordination.outbox);
                CREATE FUNCTION record() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO public.sent SELECT NEW.*; RETURN NULL; END $$;
                CREATE TRIGGER record AFTER INSERT ON coordination.outbox FOR EACH ROW WHEN (NEW.last_error IS NULL) EXECUTE FUNCTION record();
                END $do$
                """
            )
        );

    public async Task<IReadOnlyList<string>> RunAsync()
    {
        for (var wave = 0; wave < Waves; wave++)
        {
            var faults = wave == 0 ? Task.CompletedTask : InjectFaultsAsync([.. runs.Where(run => !run.IsParallel).Select(run => run.Id)]);
            await Task.WhenAll(Enumerable.Range(0, RunsInWave).Select(_ => SubmitAsync()).ToList().Append(faults));
            await fleet.EndsAsync(runs.Select(run => run.Id));
        }

        await fleet.UntilAsync(0, "outbox", "token IS NULL");
        List<string> descriptions = [];
        foreach (var (id, isParallel) in runs)
            descriptions.Add(await DescribeAsync(id, isParallel));
        return descriptions;
    }

    private Task<Guid> SubmitAsync()
    {
        var (id, isParallel) = (new Guid(seed, (short)runs.Count, 0, new byte[8]), dice.Next(4) == 0);
        var plan = Plan.Named("trial");
        for (int step = 1, steps = dice.Next(1, 6); step <= steps; step++)
        {
            // A failure would cancel parallel steps at an arbitrary point, and their journal records would interleave.
            var errand = new Errand(new string('é', One(0, 10, 300, isParallel ? 1 : 20_000)));
            if (!isParallel)
                errand = errand with { Effects = One(0, 0, 1, 3), FailedAttempts = One(0, 0, 0, 1), IsRefused = dice.Next(8) == 0 };
            plan.Step(
                $"s{step}",
                Courier.Type,
                errand,
                after: step == 1 || isParallel ? [] : [$"s{step - 1}"],
                retry: new RetryPolicy
                {
                    MaxAttempts = 2,
                    BaseDelayMs = 1,
                    MaxDelayMs = 1,
                },
                compensateWith: One(null, Courier.Type)
            );
        }

        runs.Add((id, isParallel));
        return fleet.Runs.SubmitAsync(plan.Build(), new SubmitOptions { RunId = id });
    }

    /// <summary>Sends earlier messages again: unchanged, under a new id, truncated, and from another tenant.</summary>
    private async Task InjectFaultsAsync(Guid[] ended)
    {
        const string Results = "message_type LIKE 'step.completed.%'";
        const string Any = $"(message_type IN ('run.submit.v1', 'step.execute.v1') OR {Results})";
        string[] copies =
        [
            Copy(Any, "message_id", "body", "meta"),
            Copy("message_type = 'step.execute.v1'", "gen_random_uuid()", "body", "meta"),
            Copy(Any, "gen_random_uuid()", "substring(body FOR 20)", "meta"),
            Copy(Results, "gen_random_uuid()", "body", "replace(meta, '\"default\"', '\"other\"')"),
        ];
        var (duplicates, parked) = (Duplicates, await fleet.CountAsync("dead_letter", "TRUE"));
        await fleet.Units.ExecuteAsync(
            new Statement(
                $"INSERT INTO coordination.outbox (message_id, body, meta, group_id, last_error, due_at, {MessageColumns}) {string.Join(" UNION ALL ", copies)}",
                ("runs", ended, ColumnKind.Uuid)
            )
        );
        await Eventually.Until(() => Duplicates >= duplicates + MessagesOfEachFault, Fleet.Soon, "the duplicates to be dropped");
        await fleet.UntilAsync(parked + 2 * MessagesOfEachFault, "dead_letter", "TRUE");

        // The position of a message within its run is the same on both paths, but its id is not.
        string Copy(string condition, string id, string body, string meta) =>
            $"""
                (SELECT {id}, {body}, {meta}, group_id, 'forged', now(), {MessageColumns}
                 FROM (SELECT *, row_number() OVER (PARTITION BY group_id ORDER BY id) AS n FROM public.sent WHERE group_id = ANY (@runs)) AS s
                 WHERE {condition} ORDER BY md5(group_id::text || n || '{dice.Next()}') LIMIT {MessagesOfEachFault})
                """;
    }

    private long Duplicates => fleet.All<PersistenceMetrics>().Sum(metrics => metrics.DuplicateTotal);

    /// <summary>Numbers the ids in their order of appearance. Parallel steps end in any order, so their rows are sorted, and lose all numbers.</summary>
    private async Task<string> DescribeAsync(Guid run, bool isParallel)
    {
        List<string> rows = [];
        foreach (var query in Descriptions)
            rows.AddRange(await fleet.Units.QueryAsync(new Statement(query, ("run", run, ColumnKind.Uuid)), row => row.GetString(0)));
        var numbers = new Dictionary<string, int>(StringComparer.Ordinal);
        var stable = rows.Select(row => Id().Replace(Volatile().Replace(row, "*"), id => $"#{NumberOf(id.Value)}"));
        return string.Join('\n', isParallel ? stable.Select(row => Digits().Replace(row, "")).Order(StringComparer.Ordinal) : stable);

        int NumberOf(string id) => numbers.TryAdd(id, numbers.Count) ? numbers.Count - 1 : numbers[id];
    }

    private T One<T>(params T[] choices) => choices[dice.Next(choices.Length)];

    [GeneratedRegex("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Id();

    /// <summary>Matches times, durations, random tokens and the names of virtual hosts and processes.</summary>
    [GeneratedRegex(
        """\d{4}-\d\d-\d\dT[\d:.]+(Z|(\+|\\+u002B)00:00)|(?<=Ms\\*": ?\\*"?)\d+|(?<=(incident(Id)?|run_step)\\*": ?\\*")[0-9a-f]{32}|00-[0-9a-f]{32}-[0-9a-f]{16}-0\d|rabbitmq://[^"\\]+|(?<=[iI]nstance\\*":\\*")[^"\\]+""",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000
    )]
    private static partial Regex Volatile();

    [GeneratedRegex(@"\d+", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Digits();
}
