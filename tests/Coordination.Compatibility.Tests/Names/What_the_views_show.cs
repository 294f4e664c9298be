using System.Data.Common;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>Queries and reports of others read the views <c>coord_v1_*</c> by column name.</summary>
internal static class What_the_views_show
{
    public static async Task ShouldStandAsync(DbConnection connection, string columns, string file)
    {
        var cancel = TestContext.Current.CancellationToken;
        await connection.OpenAsync(cancel);
        await using var command = connection.CreateCommand();
        command.CommandText = columns;
        await using var rows = await command.ExecuteReaderAsync(cancel);
        var items = new List<Item>();
        while (await rows.ReadAsync(cancel))
            items.Add(new Item($"{rows.GetString(0)}.{rows.GetString(1)}", rows.GetString(2) is { Length: > 0 } type ? type : "any"));
        Released.ShouldStand(file, items);
    }
}

[Trait("kind", "compatibility"), Collection(InOneProcess.Name)]
public sealed class What_the_views_show_on_sqlite(Embedded embedded)
{
    [Fact]
    public async Task Every_column_stands()
    {
        await using var connection = new SqliteConnection($"Data Source={embedded.Database};Mode=ReadOnly;Pooling=False");
        await What_the_views_show.ShouldStandAsync(
            connection,
            """
            select view.name, column.name, column.type from sqlite_master as view, pragma_table_info(view.name) as column
            where view.type = 'view' and view.name like 'coord_v1_%'
            """,
            "views-sqlite.txt"
        );
    }
}

[Trait("kind", "compatibility"), Trait("needs", "servers"), Collection(OnServers.Name)]
public sealed class What_the_views_show_on_postgres(Served served)
{
    [Fact]
    public async Task Every_column_stands()
    {
        await using var connection = new NpgsqlConnection(served.Database);
        await What_the_views_show.ShouldStandAsync(
            connection,
            """
            select view.relname, attname, format_type(atttypid, atttypmod) from pg_class as view join pg_attribute on attrelid = view.oid
            where view.relkind = 'v' and relnamespace = 'coordination'::regnamespace and view.relname like 'coord\_v1\_%' and attnum > 0
            """,
            "views-postgres.txt"
        );
    }

    /// <summary>The manual tells programs in other languages to call these functions.</summary>
    [Fact]
    public async Task Documented_functions_keep_their_arguments_and_result_columns()
    {
        await using var connection = new NpgsqlConnection(served.Database);
        await What_the_views_show.ShouldStandAsync(
            connection,
            """
            with parameter as (
              select routine_name, p.* from information_schema.routines join information_schema.parameters p using (specific_schema, specific_name)
              where routine_schema = 'coordination' and routine_name in ('message_send'))
            select routine_name, 'arguments', 'list' from parameter
            union select routine_name, 'arguments.' || ordinal_position, data_type || case when parameter_default is null then ', needed' else '' end
            from parameter where parameter_mode = 'IN'
            union select routine_name, 'result.' || parameter_name, data_type from parameter where parameter_mode = 'OUT'
            """,
            "functions-postgres.txt"
        );
    }
}
