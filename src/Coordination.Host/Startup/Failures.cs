using System.Net;
using System.Net.Sockets;
using Coordination.Host.CommandLine;
using Coordination.Persistence;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Options;
using Npgsql;

namespace Coordination.Host.Startup;

/// <summary>Says what a fault means for the person who started the command, and with which code it ends.</summary>
internal static class Failures
{
    public static CommandFailure Explain(Exception exception) =>
        exception switch
        {
            CommandFailure known => known,
            Monitor.Refusal refusal => new(
                refusal.Status == HttpStatusCode.NotFound ? ExitCode.NotFound
                    : refusal.Problems is null ? ExitCode.Failed
                    : ExitCode.Usage,
                refusal.Detail ?? $"{refusal.Title}.",
                inner: refusal
            ),
            Gateway.GatewayException refused => new(ExitCode.Usage, refused.Message),
            SchemaOutdatedException outdated => new(ExitCode.PendingMigrations, outdated.Message, [.. outdated.Pending]),
            OptionsValidationException options => new(ExitCode.Usage, string.Join('\n', options.Failures)),
            AggregateException { InnerExceptions: var several } when several.All(one => one is OptionsValidationException) => new(
                ExitCode.Usage,
                string.Join('\n', several.Cast<OptionsValidationException>().SelectMany(one => one.Failures))
            ),
            InvalidOperationException { InnerException: PostgresException inner } => Explain(inner),
            PostgresException
            {
                SqlState: PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.UndefinedFunction or PostgresErrorCodes.InvalidSchemaName
            } => new(
                ExitCode.PendingMigrations,
                "The database lacks tables or views this command reads. Run `coordination migrate` with a user that may create tables."
            ),
            TeamRightException refused => new(ExitCode.Failed, refused.Message),
            PostgresException { SqlState: PostgresErrorCodes.InsufficientPrivilege } refused => new(
                ExitCode.Failed,
                $"The database user lacks a privilege: {refused.MessageText}. Run `migrate` as the owner of the tables, and grant "
                    + "the tables that it adds to the other roles. If these are a team's settings, use the host's instead."
            ),
            PostgresException { SqlState: PostgresErrorCodes.DeadlockDetected or PostgresErrorCodes.LockNotAvailable } => new(
                ExitCode.Failed,
                "Running work has locked the rows that this command changes, so they were not changed. Run the same command again."
            ),
            PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction } => new(
                ExitCode.Unreachable,
                "The database is currently read-only, so nothing was changed. Try again when it accepts writes."
            ),
            NpgsqlException { InnerException: SocketException or TimeoutException or IOException } gone => new(
                ExitCode.Unreachable,
                $"The database stopped answering: {gone.InnerException!.Message}"
            ),
            SqliteException file => new(ExitCode.Failed, $"The database file cannot be used. {file.Message}"),
            IOException { InnerException: Microsoft.AspNetCore.Connections.AddressInUseException } taken => new(
                ExitCode.Failed,
                $"{taken.Message.TrimEnd('.')}. Give another one with --urls, for example --urls http://127.0.0.1:8090."
            ),
            IOException io => new(ExitCode.Failed, io.Message),
            TimeoutException late => new(ExitCode.Failed, late.Message),
            _ => new(
                ExitCode.Failed,
                $"Unexpected {exception.GetType().Name}: {exception.Message.TrimEnd('.')}. Add --verbose for details."
            ),
        };
}
