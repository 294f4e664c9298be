using System.Data.Common;

namespace Coordination.Workers;

/// <summary>
/// Faults of a database that pass only when somebody mends them. One place tells of them, once and in words; whoever else meets them tries again in silence.
/// </summary>
internal static class DatabaseSetup
{
    /// <summary>The state of a statement that the user has no right to.</summary>
    public const string NotAllowed = "42501";

    /// <summary>What is wrong and what to do about it; null where the fault is another one.</summary>
    public static string? FaultOf(Exception exception) =>
        (exception as DbException ?? exception.InnerException as DbException)?.SqlState switch
        {
            "42P01" or "3F000" or "42703" or "42883" =>
                "the database lacks tables that this program needs: run `coordination migrate` with a user that may create them",
            "28P01" or "28000" => "the database refuses the user or the password of the connection string",
            "3D000" => "the connection string names a database that does not exist",
            NotAllowed => "the database's user may not read or write the tables: see the required privileges in the host's settings",
            _ => null,
        };
}
