using System.Data;
using System.Data.Common;
using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Coordination.Workers.Tests;

public sealed class When_many_wait_for_their_runs
{
    [Fact]
    public async Task The_database_is_asked_one_question_for_all_of_them()
    {
        var ct = TestContext.Current.CancellationToken;
        var database = new Answering();
        var self = new Sender
        {
            Type = "test",
            Instance = "1",
            Build = "1",
        };
        var client = new RunClient(database, new EnvelopeFactory(self, TimeProvider.System), TimeProvider.System);
        Guid[] runs = [.. Enumerable.Range(0, 500).Select(_ => Guid.CreateVersion7())];

        var waiting = runs.Select(run => client.WaitAsync(run, TimeSpan.FromMinutes(1), ct)).ToList();
        database.Over = [.. runs];
        var ends = await Task.WhenAll(waiting);

        ends.Select(end => end.RunId).ShouldBe(runs);
        ends.ShouldAllBe(end => end.Status == "completed");
        database.Questions.ShouldBeLessThan(runs.Length / 5);
    }

    [Fact]
    public async Task Nothing_is_asked_for_those_who_have_given_up()
    {
        var database = new Answering();
        var ends = new RunEnds(new RunQueries(database), TimeProvider.System);
        using var enough = new CancellationTokenSource(TimeSpan.FromMilliseconds(100));

        await Should.ThrowAsync<OperationCanceledException>(ends.WaitAsync(Guid.CreateVersion7(), TimeSpan.FromMinutes(1), enough.Token));

        // One question may be under way; then there is silence.
        var asked = database.Questions;
        await Task.Delay(TimeSpan.FromMilliseconds(500), TestContext.Current.CancellationToken);
        database.Questions.ShouldBeLessThanOrEqualTo(asked + 1);
    }

    [Fact]
    public async Task A_run_that_ends_in_this_process_is_told_at_once()
    {
        var ct = TestContext.Current.CancellationToken;
        var database = new Answering();
        var here = new EndsHere();
        // No time passes, so nobody asks again who has not been told.
        var ends = new RunEnds(new RunQueries(database), new FakeTimeProvider(), here);
        var run = Guid.CreateVersion7();
        var waiting = ends.WaitAsync(run, TimeSpan.FromMinutes(1), ct);
        await Eventually.Until(() => database.Questions == 1, TimeSpan.FromSeconds(20), "the first question", ct);

        database.Over = [run];
        here.Notify(run);

        (await waiting.WaitAsync(TimeSpan.FromSeconds(20), ct))!.RunId.ShouldBe(run);
    }

    /// <summary>Knows which runs are over, and counts what it is asked.</summary>
    private sealed class Answering : IUnitOfWorkFactory
    {
        private int questions;

        public HashSet<Guid> Over { get; set; } = [];

        public int Questions => questions;

        public SqlDialect Dialect { get; } = new PostgresDialect(isEmbedded: false);

        public Task<IReadOnlyList<T>> QueryAsync<T>(
            Statement statement,
            Func<DbDataReader, T> read,
            CancellationToken cancellationToken = default
        )
        {
            Interlocked.Increment(ref questions);
            using var table = new DataTable();
            foreach (var text in new[] { "status", "reason", "failed_step", "compensated", "outputs" })
                table.Columns.Add(text, typeof(string));
            table.Columns.Add("deadline_at", typeof(DateTimeOffset));
            table.Columns.Add("run_id", typeof(Guid));
            table.Columns.Add("joined_run_id", typeof(Guid));
            table.Columns.Add("detail", typeof(string));
            table.Columns.Add("not_compensated", typeof(string));
            table.Columns.Add("problems", typeof(string));
            table.Columns.Add("cost", typeof(string));
            table.Columns.Add("ended_at", typeof(DateTimeOffset));
            table.Columns.Add("missing", typeof(string));
            table.Columns.Add("erased_at", typeof(DateTimeOffset));
            table.Columns.Add("plan_hash", typeof(string));
            foreach (var run in statement.Parameters[0].Value is Guid[] many ? many.Where(Over.Contains) : [])
                table.Rows.Add("COMPLETED", null, null, null, null, DateTimeOffset.UnixEpoch, run);
            using var reader = table.CreateDataReader();
            var rows = new List<T>();
            while (reader.Read())
                rows.Add(read(reader));
            return Task.FromResult<IReadOnlyList<T>>(rows);
        }

        public IUnitOfWork Create(InboxKey? inbox = null, bool alone = false) => throw new NotSupportedException();

        public void Together<T>(IReadOnlyList<T> items, Action<T> start) => throw new NotSupportedException();

        public Task<int> ExecuteAsync(Statement statement, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();
    }
}
