using System.CommandLine;
using System.Text.Json;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Coordination.Workers;

namespace Coordination.Host.Runs;

/// <summary><c>runs send</c>: sends a message to a running run.</summary>
internal static class SendCommand
{
    public static Command Build(Terminal terminal)
    {
        var run = RunsCommand.RunId();
        var name = new Argument<string>("NAME") { Description = "The name under which agents receive the message." };
        var payload = new Argument<string>("JSON") { Description = "The payload as JSON, or - to read it from standard input." };
        var id = new Option<string?>("--id")
        {
            Description = "The message's id, which makes it safe to repeat the command. Default: a new one.",
            HelpName = "ID",
        };
        var command = new Command("send", "Send a message to a run. It is stored until one of the run's steps reads it.")
        {
            run,
            name,
            payload,
            id,
        }.WithExamples("coordination runs send 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55 correction '{\"text\":\"Only sources since 2020.\"}'");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var (arguments, given) = (invocation.Arguments, invocation.Arguments.GetValue(payload)!);
                var json = Parse(
                    given == "-" ? await InputFile.ReadAsync(given, terminal, FileLimits.RunMessage, cancellationToken) : given
                );
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var runId = await IdKind.Run.FindAsync(admin, arguments.GetValue(run)!, cancellationToken);
                var messageId = arguments.GetValue(id) ?? $"{Guid.CreateVersion7()}";
                var receipt = await SendAsync(
                    admin,
                    runId,
                    arguments.GetValue(name)!,
                    json,
                    messageId,
                    invocation.Output,
                    cancellationToken
                );
                invocation.Output.Show(
                    new
                    {
                        runId,
                        receipt.Id,
                        receipt.IsRepeat,
                        receipt.ReadAt,
                        receipt.Problem,
                    },
                    _ => invocation.Output.Line(Describe(runId, receipt))
                );
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static async Task<MessageReceipt> SendAsync(
        AdminClient admin,
        Guid runId,
        string name,
        JsonElement payload,
        string id,
        Output output,
        CancellationToken cancellationToken
    )
    {
        var entry = new AuditEntry(AdminClient.User, AuditKind.RunMessage, $"run {runId}", null, "done", Detail: $"message {name} ({id})");
        try
        {
            return await admin.ChangeAsAnyLoginAsync(
                entry,
                line => admin.Runs.SendWithAsync(runId, name, payload, id, line, cancellationToken),
                output,
                cancellationToken
            );
        }
        catch (ArgumentException invalid)
        {
            throw CommandFailure.Of(ExitCode.Usage, invalid);
        }
        catch (RunMessageException refusal)
        {
            var code = refusal.Cause switch
            {
                MessageRefusal.UnknownRun => ExitCode.NotFound,
                MessageRefusal.TooLarge => ExitCode.Usage,
                _ => ExitCode.Failed,
            };
            throw new CommandFailure(code, refusal.Message, inner: refusal);
        }
    }

    private static string Describe(Guid runId, MessageReceipt receipt) =>
        receipt switch
        {
            { IsRepeat: false } => $"Sent message {receipt.Id}. `{PrintedCommand.Of("runs show", runId)}` shows whether it has been read.",
            { Problem: { } problem } => $"The run has message {receipt.Id} already, and skipped it: {problem}",
            { ReadAt: { } at } => $"The run has message {receipt.Id} already, and read it at {Output.When(at)}.",
            _ => $"The run has message {receipt.Id} already, and has not read it.",
        };

    private static JsonElement Parse(string text)
    {
        try
        {
            return JsonElement.Parse(text, new JsonDocumentOptions { AllowDuplicateProperties = false });
        }
        catch (Exception error) when (error is JsonException or ArgumentException or InvalidOperationException)
        {
            throw new CommandFailure(
                ExitCode.Usage,
                $"The payload is not JSON: {Text.Bounded(error.Message, 200)} Text needs quotes: '\"yes\"'."
            );
        }
    }
}
