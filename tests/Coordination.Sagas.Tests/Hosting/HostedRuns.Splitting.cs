using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Sagas.Tests.Runs;
using Coordination.Testing;

namespace Coordination.Sagas.Tests.Hosting;

// Large runs, whose steps have rows of their own.
public abstract partial class HostedRuns
{
    private protected static readonly string LongText = new('x', 5_000);

    [Fact]
    public async Task A_large_run_is_split_and_shown_and_compensated_like_a_small_one_even_if_another_host_changed_it()
    {
        await using var host = await StartAsync(runs => runs.KeepEnded = TimeSpan.FromDays(1));
        host.Agent.Answer = step => step.StepId == "s3" ? null : LongResult(step);
        var steps = Chain(12).Steps.Select(step => step with { Compensation = new CompensationPlan { AgentType = "worker" } });
        var run = await host.SubmitAsync(Plans.Of([.. steps]));
        await Eventually.Until(() => Task.FromResult(host.Agent.Seen.Contains("s3")), MaxWait, "the fourth step");

        (await host.StepsAsync(run))
            .Select(step => step.Status)
            .ShouldBe(["done", "done", "done", "dispatched", .. Enumerable.Repeat("pending", 8)]);
        // Every release reads these columns as an array and an object.
        (await ReadAsync(host, "SELECT substr(steps, 1, 1) || content FROM coordination.run")).ShouldBe(["{[]"]);

        await ExecuteAsync(host, """UPDATE coordination.run SET steps = '{"run_step":"another host"}', version = version + 1""");
        host.Agent.Answer = step => step.StepId == "s11" ? ScriptedAgent.Failed(step) : LongResult(step);
        await host.SendAsync(run, LongResult(host.Agent.Orders.Last().Step));

        (await host.UntilAsync(run, "failed")).FailedStep.ShouldBe("s11");
        host.Agent.Orders.Last().Step.Input.GetRawText().ShouldBe("""{"first":"s0","previous":"s10"}""");
        host.Agent.Seen.Where(id => id[0] == '-').ShouldBe(Enumerable.Range(0, 11).Reverse().Select(n => $"-s{n}"));
        var content = (await ReadAsync(host, "SELECT content FROM coordination.whole_run")).Single();
        RunSaga
            .ReadSteps((await ReadAsync(host, "SELECT steps FROM coordination.whole_run")).Single(), content)
            .Select(step => step.Output?.GetProperty("of").GetString())
            .ShouldBe([.. Enumerable.Range(0, 11).Select(n => $"s{n}"), null]);

        var longAgo = host.Units.Dialect.NowPlus($"{-2 * 86_400_000}");
        await ExecuteAsync(host, $"UPDATE coordination.run SET accepted_at = {longAgo}, ended_at = {longAgo}");
        (await host.Retention.SweepAsync(TestContext.Current.CancellationToken)).ShouldBe(1);
        (await ReadAsync(host, "SELECT step_id FROM coordination.run_step")).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_run_keeps_the_final_outputs_that_do_not_fit_into_its_terminal_event()
    {
        await using var host = await StartAsync();
        host.Agent.Answer = step => ScriptedAgent.Done(step, $$"""{"text":"{{new string('x', 136_000)}}"}""");

        var end = await host.UntilAsync(await host.SubmitAsync(Plans.Of(Plans.Step("a"), Plans.Step("b"), Plans.Step("c"))), "completed");

        Plans.Json(end.Outputs!).EnumerateObject().Select(output => output.Name).ShouldBe(["a", "b", "c"]);
    }

    private protected static RunPlan Chain(int length) =>
        Plans.Of([
            Plans.Step("s0"),
            .. Enumerable
                .Range(1, length - 1)
                .Select(n =>
                    Plans.Step($"s{n}", $"s{n - 1}") with
                    {
                        InputFrom = new Dictionary<string, string> { ["first"] = "s0#/of", ["previous"] = $"s{n - 1}#/of" },
                    }
                ),
        ]);

    private protected static StepCompleted LongResult(ExecuteStep step) =>
        ScriptedAgent.Done(step, $$"""{"of":"{{step.StepId}}","text":"{{LongText}}"}""");

    private protected static Task<IReadOnlyList<string>> ReadAsync(RunHost host, string sql) =>
        host.Units.QueryAsync(ForStore(host, sql), row => row.GetString(0), TestContext.Current.CancellationToken);

    private protected static Task ExecuteAsync(RunHost host, string sql) =>
        host.Units.ExecuteAsync(ForStore(host, sql), TestContext.Current.CancellationToken);

    private static Statement ForStore(RunHost host, string sql) =>
        new(host.Units.Dialect.IsSqlite ? sql.Replace("coordination.", "", StringComparison.Ordinal) : sql);
}

public sealed partial class Runs_on_broker_and_database
{
    [Fact]
    public async Task Ten_times_the_steps_write_at_most_fifteen_times_the_bytes_in_fifteen_times_the_statements()
    {
        await using var host = await StartAsync();
        host.Agent.Answer = LongResult;
        await ExecuteAsync(
            host,
            """
            DO $$ DECLARE name text; BEGIN
                CREATE TABLE public.written (bytes bigint NOT NULL, statements bigint NOT NULL);
                CREATE FUNCTION public.count_write() RETURNS trigger LANGUAGE plpgsql AS $f$ BEGIN
                    IF TG_LEVEL = 'STATEMENT' THEN INSERT INTO public.written VALUES (0, 1);
                    ELSE INSERT INTO public.written SELECT coalesce(sum(length(n.value)), 0), 0
                        FROM jsonb_each_text(to_jsonb(NEW)) n WHERE n.value IS DISTINCT FROM to_jsonb(OLD) ->> n.key;
                    END IF;
                    RETURN NULL;
                END $f$;
                FOREACH name IN ARRAY ARRAY['run', 'run_step', 'run_history'] LOOP
                    EXECUTE format('CREATE TRIGGER bytes AFTER INSERT OR UPDATE ON coordination.%I FOR EACH ROW EXECUTE FUNCTION public.count_write()', name);
                    EXECUTE format('CREATE TRIGGER statements AFTER INSERT OR UPDATE ON coordination.%I EXECUTE FUNCTION public.count_write()', name);
                END LOOP;
            END $$
            """
        );

        var (small, large) = (await CostAsync(10), await CostAsync(100));

        large.Bytes.ShouldBeLessThanOrEqualTo(15 * small.Bytes);
        large.Statements.ShouldBeLessThanOrEqualTo(15 * small.Statements);
        large.Bytes.ShouldBeLessThan(2 * 100 * LongText.Length, "each result is written once");

        async Task<(long Bytes, long Statements)> CostAsync(int steps)
        {
            await ExecuteAsync(host, "DELETE FROM public.written");
            await host.UntilAsync(await host.SubmitAsync(Chain(steps)), "completed");
            var sums = await host.Units.QueryAsync(
                new Statement("SELECT sum(bytes)::bigint, sum(statements)::bigint FROM public.written"),
                row => (row.GetInt64(0), row.GetInt64(1)),
                TestContext.Current.CancellationToken
            );
            return sums[0];
        }
    }

    [Fact]
    public async Task No_run_is_split_until_the_upgrade_is_finished()
    {
        await using var host = await StartAsync();
        host.Agent.Answer = LongResult;
        await ExecuteAsync(host, "INSERT INTO coordination.pending_upgrade VALUES ('split-runs')");

        await host.UntilAsync(await host.SubmitAsync(Chain(50)), "completed");
        (await ReadAsync(host, "SELECT step_id FROM coordination.run_step")).ShouldBeEmpty();

        await ExecuteAsync(host, "DELETE FROM coordination.pending_upgrade");
        await host.UntilAsync(await host.SubmitAsync(Chain(50)), "completed");
        (await ReadAsync(host, "SELECT step_id FROM coordination.run_step WHERE content IS NOT NULL")).Count.ShouldBe(50);
    }
}
