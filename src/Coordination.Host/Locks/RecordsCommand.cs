using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;

namespace Coordination.Host.Locks;

/// <summary><c>records</c>: reads shared records, and writes them with a version check.</summary>
internal static class RecordsCommand
{
    private const long MaxVersion = 1L << 53;

    public static Command Build(Terminal terminal) =>
        new("records", "Show shared records and their history, and write them with a version check.")
        {
            List(terminal),
            Show(terminal),
            History(terminal),
            Put(terminal),
            Erase(terminal),
        };

    private static Command List(Terminal terminal)
    {
        var options = new NameOptions("record");
        return Invocation.Attach(
            new Command("list", "List the records with their current versions.")
            {
                options.Prefix,
                options.OnlyTenant,
                options.Limit,
            }.WithExamples("coordination records list --prefix account/"),
            terminal,
            async (invocation, cancellationToken) =>
            {
                var query = options.Query(invocation);
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                Print((await admin.Records.PageAsync(query, cancellationToken)).Rows, query.Size, invocation.Output);
            }
        );
    }

    private static Command Show(Terminal terminal)
    {
        var options = new NameOptions("record");
        var at = new Option<long?>("--at") { Description = "Show this version instead of the current one.", HelpName = "VERSION" }.Within(
            1,
            MaxVersion,
            "--at must be a version, from 1."
        );
        return Invocation.Attach(
            new Command("show", "Show a record's value and version.") { options.Name, options.Tenant, at }.WithExamples(
                "coordination records show account/17",
                "coordination records show account/17 --at 3 --json"
            ),
            terminal,
            async (invocation, cancellationToken) =>
            {
                var ((tenant, name), output) = (options.Key(invocation), invocation.Output);
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var (row, json) = await admin.Records.ContentAsync(tenant, name, invocation.Arguments.GetValue(at), cancellationToken);
                output.Show(
                    new
                    {
                        tenant,
                        name,
                        row.Version,
                        row.RunId,
                        row.StepId,
                        row.WrittenBy,
                        row.WrittenAt,
                        value = new RawJson(json),
                    },
                    _ =>
                    {
                        output.Line($"record       {name} of tenant {tenant}");
                        output.Line($"version      {row.Version}");
                        output.Line(
                            $"written      {Output.When(row.WrittenAt)} by {row.WrittenBy}{(row.RunId is { } run ? $" in run {run}, step {row.StepId}" : "")}"
                        );
                        output.Lines(json);
                    }
                );
            }
        );
    }

    private static Command History(Terminal terminal)
    {
        var options = new NameOptions("record");
        return Invocation.Attach(
            new Command("history", "List a record's versions, newest first, with the run that wrote each.")
            {
                options.Name,
                options.Tenant,
                options.Limit,
            }.WithExamples("coordination records history account/17"),
            terminal,
            async (invocation, cancellationToken) =>
            {
                var ((tenant, name), limit) = (options.Key(invocation), invocation.Arguments.GetValue(options.Limit));
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                Print(
                    (await admin.Records.HistoryAsync(tenant, name, after: null, limit, cancellationToken)).Rows,
                    limit,
                    invocation.Output
                );
            }
        );
    }

    private static Command Put(Terminal terminal)
    {
        var options = new NameOptions("record");
        var file = new Argument<string>("FILE") { Description = "The whole new value as JSON, up to 32 KB; - reads standard input." };
        var ifVersion = new Option<long>("--if-version")
        {
            Description = "The version that you read; 0 for a new record.",
            HelpName = "VERSION",
            Required = true,
        }.Within(0, MaxVersion, "--if-version must be the version that you read, or 0 for a new record.");
        return Invocation.Attach(
            new Command("put", "Replace a record's value, if it still has the given version and no run holds its lock.")
            {
                options.Name,
                file,
                ifVersion,
                options.Tenant,
                options.Note,
            }.WithExamples("coordination records put account/17 account.json --if-version 3 --note \"corrected the fee\""),
            terminal,
            async (invocation, cancellationToken) =>
            {
                var ((tenant, name), arguments) = (options.Key(invocation), invocation.Arguments);
                var value = await ReadAsync(arguments.GetValue(file)!, name, terminal, cancellationToken);
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var written = await admin.LockService.PutAsync(
                    AdminClient.User,
                    tenant,
                    name,
                    value,
                    arguments.GetValue(ifVersion),
                    arguments.GetValue(options.Note),
                    cancellationToken
                );
                invocation.Output.Show(
                    new
                    {
                        tenant,
                        name,
                        written.Version,
                    },
                    _ => invocation.Output.Line($"Wrote version {written.Version} of record '{name}'.")
                );
            }
        );
    }

    private static Command Erase(Terminal terminal)
    {
        var options = new NameOptions("record");
        return ErasureDialog.Attach(
            new Command("erase", "Erase the value of every version of a record permanently. Its name and version numbers remain.")
            {
                options.Name,
                options.Tenant,
            }.WithExamples("coordination records erase account/17 --note \"request 2041\""),
            terminal,
            (invocation, admin, given, cancellationToken) =>
            {
                var (tenant, name) = options.Key(invocation);
                return admin.Erasures.PlanRecordAsync(name, given with { Tenant = tenant }, cancellationToken);
            }
        );
    }

    private static async Task<JsonElement> ReadAsync(string file, string name, Terminal terminal, CancellationToken cancellationToken)
    {
        try
        {
            var text = await InputFile.ReadAsync(file, terminal, FileLimits.Record, cancellationToken);
            var value = string.IsNullOrWhiteSpace(text)
                ? throw new CommandFailure(
                    ExitCode.Usage,
                    $"{InputFile.NameOf(file)} is empty. Nothing was written. To clear the record, write null."
                )
                : JsonElement.Parse(text);
            return RecordTable.Fault(name, value) is { } fault
                ? throw new CommandFailure(ExitCode.Usage, $"Nothing was written: {fault}.")
                : value;
        }
        catch (JsonException fault)
        {
            throw new CommandFailure(ExitCode.Usage, JsonFault.In(InputFile.NameOf(file), fault));
        }
    }

    private static void Print(IReadOnlyList<RecordRow> rows, int limit, Output output)
    {
        var table = Output.Table("tenant", "record", "version", "written", "by", "run", "step");
        foreach (var row in rows)
            table.AddTextRow(row.Tenant, row.Name, $"{row.Version}", Output.When(row.WrittenAt), row.WrittenBy, $"{row.RunId}", row.StepId);
        output.Show(rows, _ => output.Table(table, rows.Count, limit, "record"));
    }

    /// <summary>JSON text that is written as it is, because a stored value may be deeper than a serializer allows.</summary>
    [JsonConverter(typeof(Writer))]
    private sealed record RawJson(string Text);

    private sealed class Writer : JsonConverter<RawJson>
    {
        public override RawJson Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, RawJson value, JsonSerializerOptions options) =>
            writer.WriteRawValue(value.Text.Replace("\n", "\n  ", StringComparison.Ordinal), skipInputValidation: true);
    }
}
