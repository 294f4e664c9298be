using System.Data.Common;
using Npgsql;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>Plain SQL for what the product's own code must not have a part in.</summary>
internal static class Sql
{
    public static async Task ExecuteAsync(this DbConnection connection, string sql, params (string Name, object Value)[] parameters)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        command.CommandTimeout = 60;
        foreach (var (name, value) in parameters)
        {
            var parameter = command.CreateParameter();
            (parameter.ParameterName, parameter.Value) = (name, value);
            command.Parameters.Add(parameter);
        }
        await command.ExecuteNonQueryAsync();
    }

    /// <summary>Returns the reasons of the waiting steps, by run.</summary>
    public static async Task<ILookup<Guid, string>> WaitReasonsAsync(this DbConnection connection)
    {
        var schema = connection is NpgsqlConnection ? "coordination" : "main";
        var rows = await connection.QueryAsync(
            $"SELECT run_id, reason FROM {schema}.coord_v1_waits",
            row => (Run: row.GetGuid(0), Reason: row.GetString(1))
        );
        return rows.ToLookup(row => row.Run, row => row.Reason);
    }

    public static async Task<IReadOnlyList<T>> QueryAsync<T>(this DbConnection connection, string sql, Func<DbDataReader, T> read)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new List<T>();
        while (await reader.ReadAsync())
            rows.Add(read(reader));
        return rows;
    }
}
