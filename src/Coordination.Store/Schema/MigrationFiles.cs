using System.Reflection;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Store;

/// <summary>
/// Reads the embedded <c>.sql</c> files of migrations. Lines that start with three hyphens are not sent to the database. They are comments, except
/// for <c>--- commit</c>, which commits the statements since the previous such line in a transaction of their own.
/// </summary>
internal static class MigrationFiles
{
    private const string Comment = "---";
    private const string Commit = "--- commit";

    /// <summary>Gives EF Core the statements of a migration's file. The classes that <c>eng/Migrations.targets</c> generates call this.</summary>
    public static void Apply(Migration migration, MigrationBuilder builder)
    {
        var context = migration.GetType().GetCustomAttribute<DbContextAttribute>()!.ContextType;
        foreach (var part in Read(context, migration.GetType().GetCustomAttribute<MigrationAttribute>()!.Id)!)
        {
            builder.Sql(part.Statements, suppressTransaction: part.CommitsAlone);
        }
    }

    /// <summary>Returns the parts of a migration's file, or null if the migration is an application's own class.</summary>
    public static IReadOnlyList<Part>? Read(Type context, string id)
    {
        using var resource = context.Assembly.GetManifestResourceStream($"{context.Name}.{id}.sql");
        if (resource is null)
        {
            return null;
        }

        using var reader = new StreamReader(resource);
        var parts = new List<Part>();
        var lines = new List<string>();
        while (reader.ReadLine() is { } line)
        {
            if (line.Trim() == Commit)
            {
                EndPart(commitsAlone: true);
            }
            else if (!line.StartsWith(Comment, StringComparison.Ordinal))
            {
                lines.Add(line);
            }
        }

        EndPart(commitsAlone: false);
        return parts;

        void EndPart(bool commitsAlone)
        {
            if (string.Join('\n', lines).Trim() is { Length: > 0 } statements)
            {
                parts.Add(new Part(statements, commitsAlone));
            }

            lines.Clear();
        }
    }

    /// <param name="Statements">The SQL.</param>
    /// <param name="CommitsAlone">False for the last part, which commits together with the migration's row in the history table.</param>
    public sealed record Part(string Statements, bool CommitsAlone);
}
