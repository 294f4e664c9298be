using System.Data.Common;

namespace Coordination.Host.Tests.SchemaFiles;

/// <summary>The statements that create a table, sequence, view or function.</summary>
internal sealed record Definition(string Name, string Text)
{
    /// <summary>Runs a query whose columns are a name and a text.</summary>
    public static async Task<List<Definition>> QueryAsync(DbConnection connection, string query)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = query;
        await using var reader = await command.ExecuteReaderAsync(TestContext.Current.CancellationToken);
        List<Definition> definitions = [];
        while (await reader.ReadAsync(TestContext.Current.CancellationToken))
            definitions.Add(new(reader.GetString(0), reader.GetString(1)));
        return definitions;
    }
}
