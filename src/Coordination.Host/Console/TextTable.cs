using Spectre.Console;
using Text = Spectre.Console.Text;

namespace Coordination.Host.CommandLine;

/// <summary>A list for people: on a terminal a table, piped a line for each row with a tab between cells. Cells are text, never markup.</summary>
internal sealed class TextTable(params string[] columns)
{
    private readonly List<string[]> rows = [];

    public void AddTextRow(params string?[] cells) => rows.Add([.. cells.Select(cell => Harmless.Of(cell ?? ""))]);

    public Table Drawn()
    {
        var table = new Table { Border = TableBorder.Simple };
        foreach (var column in columns)
            table.AddColumn(new TableColumn(new Text(column, new Style(decoration: Decoration.Bold))) { NoWrap = true });
        table.Columns[^1].NoWrap = false;
        foreach (var row in rows)
            table.AddRow(row.Select(cell => new Text(cell)));
        return table;
    }

    public IEnumerable<string> Lines() => rows.Prepend(columns).Select(row => string.Join('\t', row.Select(OneLine)));

    private static string OneLine(string cell) => cell.ReplaceLineEndings(" ").Replace('\t', ' ');
}
