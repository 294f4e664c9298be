using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Spectre.Console;

namespace Coordination.Host.CommandLine;

/// <summary>Writes a command's result: one JSON document for machines, else tables and lines for people.</summary>
internal sealed class Output
{
    private static readonly JsonSerializerOptions JsonOptions = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        NewLine = "\n",
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private static readonly JsonSerializerOptions OneLine = new(JsonOptions) { WriteIndented = false };

    private readonly Terminal terminal;

    public Output(Terminal terminal, bool json)
    {
        this.terminal = terminal;
        Json = json;
        Console = AnsiConsole.Create(
            new AnsiConsoleSettings
            {
                Ansi = terminal.IsInteractive ? AnsiSupport.Detect : AnsiSupport.No,
                ColorSystem = terminal.IsInteractive ? ColorSystemSupport.Detect : ColorSystemSupport.NoColors,
                Interactive = terminal.IsInteractive ? InteractionSupport.Detect : InteractionSupport.No,
                Out = new AnsiConsoleOutput(terminal.Out),
            }
        );
        // Piped into a file or another program there is no width to keep to: nothing is wrapped.
        if (!terminal.IsInteractive)
            Console.Profile.Width = 1_000;
    }

    public bool Json { get; }

    /// <summary>The command prints JSON Lines, so a failure must be one line too.</summary>
    public bool IsJsonLines { get; set; }

    public bool IsInteractive => terminal.IsInteractive && !Json;

    public IAnsiConsole Console { get; }

    /// <summary>Shows a result, once per command.</summary>
    public void Show<T>(T value, Action<T> human)
    {
        if (Json)
            terminal.WriteJson(JsonSerializer.Serialize(value, JsonOptions));
        else
            human(value);
    }

    /// <summary>One line for a person on standard output; nothing with <c>--json</c>. Line breaks become spaces, so no text in it passes for another line.</summary>
    public void Line(string text) => Lines(Harmless.OneLine(text));

    /// <summary>Prints a stranger's text with its line breaks, and marks each of its lines.</summary>
    public void Quote(string text) => Lines(Harmless.Quoted(text));

    /// <summary>Like <see cref="Line"/>, for a text whose line breaks are the command's own.</summary>
    public void Lines(string text)
    {
        if (!Json)
            terminal.Out.WriteLine(Harmless.Of(text));
    }

    public void JsonLine(string json) => terminal.WriteJson(json);

    /// <summary>A line about what is going on, on standard error, so that standard output keeps the result alone.</summary>
    public void Note(string text) => Notes(Harmless.OneLine(text));

    /// <summary>Like <see cref="Note"/>, for a text whose line breaks are the command's own.</summary>
    public void Notes(string text) => terminal.Error.WriteLine(Harmless.Of(text));

    public void Failure(CommandFailure failure)
    {
        terminal.Error.WriteLine(Harmless.Of(failure.Message));
        if (Json)
        {
            var error = new
            {
                error = new
                {
                    exitCode = failure.Code,
                    message = failure.Message,
                    details = failure.Details,
                },
            };
            terminal.WriteJson(JsonSerializer.Serialize(error, IsJsonLines ? OneLine : JsonOptions));
        }
    }

    /// <summary>Shows a table and says so when it is empty or cut.</summary>
    public void Table(TextTable table, int rows, int limit, string what)
    {
        if (rows == 0)
            Line($"No {what}.");
        else
            Write(table);
        if (rows == limit)
            Note($"The first {limit} are shown; --limit shows more.");
    }

    public void Write(TextTable table)
    {
        if (terminal.IsInteractive)
            Console.Write(table.Drawn());
        else
        {
            foreach (var line in table.Lines())
                terminal.Out.WriteLine(line);
        }
    }

    public static TextTable Table(params string[] columns) => new(columns);

    public static string When(DateTimeOffset? time) =>
        time is { } moment ? moment.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss'Z'", System.Globalization.CultureInfo.InvariantCulture) : "";
}
