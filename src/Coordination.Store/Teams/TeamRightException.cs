using System.Data.Common;
using Npgsql;

namespace Coordination.Persistence;

/// <summary>The database refused a statement of a team's role. The message says what the team lacks, and the SQL state stays that of the refusal.</summary>
internal sealed class TeamRightException(string login, PostgresException refusal) : DbException(Explain(login, refusal), refusal)
{
    public override string SqlState => PostgresErrorCodes.InsufficientPrivilege;

    private static readonly string[] ViewsForPeople =
    [
        "coord_v1_steps",
        "own_question",
        "own_answer",
        "own_child_run",
        "own_ballot_record",
    ];

    // The server's text may be translated, but it always holds the relation's name.
    private static string Explain(string login, PostgresException refusal)
    {
        bool Names(string relation) => refusal.MessageText.Contains(relation, StringComparison.Ordinal);
        if (ViewsForPeople.Any(Names))
        {
            return $"The login {login} may not read or decide questions and ballots, read steps, or compensate a finished run. Only a team for people may: use the login of a team that was created "
                + "with `coordination teams add NAME --for-people`. If this is such a team, run `coordination migrate` to renew its rights.";
        }

        return refusal.Routine == "ExecWithCheckOptions"
            ? $"The login {login} may not write this row, because the host did not assign the step or vote to one of the team's agent types in its tenant."
            : $"The login {login} belongs to a team, which may only submit runs, read their results and do the work of its own agent types. Use the host's "
                + "database settings for anything else. After an upgrade, `coordination migrate` renews the rights of teams.";
    }
}

/// <summary>Turns a refusal of a team's statement into a <see cref="TeamRightException"/>.</summary>
internal static class TeamRefusals
{
    public static Task OrExplained(this Task statement, SqlDialect sql) =>
        sql.TeamLogin is { } login ? ExplainAsync(statement, login) : statement;

    public static Task<T> OrExplained<T>(this Task<T> statement, SqlDialect sql)
    {
        return sql.TeamLogin is { } login ? ResultAsync() : statement;

        async Task<T> ResultAsync()
        {
            await ExplainAsync(statement, login).ConfigureAwait(false);
            return await statement.ConfigureAwait(false);
        }
    }

    private static async Task ExplainAsync(Task statement, string login)
    {
        try
        {
            await statement.ConfigureAwait(false);
        }
        catch (PostgresException refusal) when (refusal.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            throw new TeamRightException(login, refusal);
        }
    }
}
