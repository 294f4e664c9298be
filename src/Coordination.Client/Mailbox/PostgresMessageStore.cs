using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Calls functions that check the login and apply the rules, because teams have no right to the table.</summary>
internal sealed class PostgresMessageStore : MessageStore
{
    public override Statement Take(SqlDialect sql, StepClaim claim, MessageTake take) =>
        sql.Statement($"SELECT coordination.message_take({claim.Id}, {take.Id}, {take.Problem})");

    protected override async Task<SendResult> StoreAsync(
        IUnitOfWork work,
        NewMessage message,
        bool early,
        CancellationToken cancellationToken
    )
    {
        var (runId, id, name, payload) = message;
        var results = await work.QueryAsync(
            $"SELECT * FROM coordination.message_send({runId}, {id}, {name}, {payload}, {early}, {message.SentBy}, {message.Tenant})",
            row => new SendResult(row.Text("outcome"))
            {
                IsRepeat = row.Bool("is_repeat"),
                ReadAt = row.TimeOrNull("was_read_at"),
                Problem = row.TextOrNull("was_problem"),
                Status = row.TextOrNull("run_status"),
            },
            cancellationToken
        );
        return results[0];
    }

    protected override Sql Next(StepClaim claim, string name) =>
        $"SELECT id, payload, sent_at FROM coordination.message_next({claim.Id}, {name})";
}
