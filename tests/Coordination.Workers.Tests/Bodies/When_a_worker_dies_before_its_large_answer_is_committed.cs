using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Workers.Tests.Bodies;

[Trait("needs", "servers")]
public sealed class When_a_worker_dies_before_its_large_answer_is_committed
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact, Trait("req", "BKP-13")]
    public async Task Another_one_answers_and_what_was_stored_is_there_once()
    {
        var connection = await (await TestServers.Postgres(Token)).NewDatabaseAsync(ct: Token);
        void UseStore(IServiceCollection services) => services.AddPostgresStore(options => options.ConnectionString = connection);
        await using var dying = await WorkerNode.CreateAsync(UseStore, "a");
        await using var heir = await WorkerNode.CreateAsync(UseStore, "b");
        dying.Script.Node = heir.Script.Node = string.Concat(Enumerable.Range(0, 100_000).Select(word => $"{word:D7} "));
        var order = WorkerNode.Order("one");

        // The pieces can be written, and the claim not be closed.
        await using var holder = heir.Units.Create();
        dying.Script.Execute = async (_, _, _) =>
            await holder.QueryAsync(
                new Statement(
                    "SELECT 1 FROM coordination.step_claim WHERE run_id = @run FOR UPDATE",
                    ("run", order.RunId, ColumnKind.Uuid)
                ),
                row => row.GetInt32(0),
                Token
            );
        await dying.DeliverAsync(order);
        await Eventually.Until(async () => (await PiecesAsync(heir, order.RunId)).Count == 4, WorkerNode.MaxWait, "the pieces", Token);
        dying.Get<RunningAttempts>().All.Single().Stop(StopCause.LeaseLost);
        await Eventually.Until(
            async () =>
            {
                await heir.Units.QueryAsync(new Statement(EndWhoWaits), row => row.GetBoolean(0), Token);
                return dying.Get<RunningAttempts>().Count == 0;
            },
            WorkerNode.MaxWait,
            "the end of the first worker",
            Token
        );
        (await heir.AnswersAsync(order.RunId)).ShouldBeEmpty();
        await holder.CommitAsync(Token);

        await heir.ExpireLeasesAsync();
        await heir.StartAsync();
        var answer = await heir.AnswerAsync<StepCompleted>(order.RunId);
        (await PiecesAsync(heir, order.RunId)).ShouldBe([262_144, 262_144, 262_144, 13_570]);
        var output = await heir.Get<BodyStore>().Reader.WholeAsync(order.RunId, answer.Output, "output", Token);
        output.GetProperty("by").GetString().ShouldBe(heir.Script.Node);
    }

    private const string EndWhoWaits =
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'";

    private static Task<IReadOnlyList<int>> PiecesAsync(WorkerNode node, Guid runId) =>
        node.Units.QueryAsync(
            new Statement(
                "SELECT length(bytes) FROM coordination.stored_body WHERE run_id = @run ORDER BY hash, piece",
                ("run", runId, ColumnKind.Uuid)
            ),
            row => row.GetInt32(0)
        );
}
