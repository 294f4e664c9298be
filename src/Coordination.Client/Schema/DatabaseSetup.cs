using System.Data.Common;

namespace Coordination.Client;

/// <summary>Recognizes database errors that persist until an operator fixes them. One component reports them once; the others retry silently.</summary>
internal static class DatabaseSetup
{
    /// <summary>The SQLSTATE for insufficient privileges.</summary>
    public const string NotAllowed = "42501";

    /// <summary>Describes the setup error and its remedy; returns null for any other error.</summary>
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
