using System.CommandLine;
using System.Text.Encodings.Web;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Host.CommandLine;
using Coordination.Host.Settings;

namespace Coordination.Host.Tokens;

/// <summary><c>tokens</c>: credentials for the HTTP API of a host without an identity provider.</summary>
internal static class TokensCommand
{
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        NewLine = "\n",
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static Command Build(Terminal terminal) => new("tokens", "Create tokens for the HTTP API.") { Add(terminal) };

    private static Command Add(Terminal terminal)
    {
        var name = new Argument<string>("NAME") { Description = "The caller. Tokens with the same name share their runs." };
        var file = new Option<string>("--file")
        {
            Description = $"The file that {SettingNames.Api}:TokensFile names. It is created if it is missing.",
            HelpName = "FILE",
            DefaultValueFactory = _ => "tokens.json",
        };
        var roles = new Option<string[]>("--role") { Description = "A role of the caller; repeat it for several.", HelpName = "ROLE" };
        var tenant = new Option<string>("--tenant")
        {
            Description = "The tenant of the caller's runs.",
            HelpName = "TENANT",
            DefaultValueFactory = _ => Envelope.DefaultTenant,
        };
        var command = new Command("add", "Print a new token, and add its hash to a file. Needs no server.") { name, file, roles, tenant }
            .WithNotes("A host reads the file at startup. To revoke a token, delete its entry and restart the hosts.")
            .WithExamples("coordination tokens add shop --role operator", "coordination tokens add portal --tenant acme --json");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var (given, token) = (invocation.Arguments, TokenFile.NewToken());
                var path = Path.Combine(terminal.Folder ?? "", given.GetValue(file)!);
                var added = new ListedToken(
                    given.GetValue(name)!,
                    TokenFile.HashOf(token),
                    given.GetValue(roles) ?? [],
                    given.GetValue(tenant)!
                );
                await AppendAsync(path, added, cancellationToken);
                invocation.Output.Show(new { added.Name, token }, _ => invocation.Output.Line(token));
                invocation.Output.Note($"Added its hash to {path}. The token is not stored. Restart the hosts so that they accept it.");
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static async Task AppendAsync(string path, ListedToken added, CancellationToken cancellationToken)
    {
        var (tokens, faults) = File.Exists(path) ? TokenFile.Read(path) : ([], []);
        List<string> problems = [.. added.Faults().Select(fault => $"The {fault.Member} {fault.Rule}."), .. faults];
        if (problems.Count > 0)
            throw new CommandFailure(ExitCode.Usage, string.Join('\n', problems), [.. problems]);
        try
        {
            await File.WriteAllTextAsync(
                path,
                JsonSerializer.Serialize(new { tokens = tokens.Append(added) }, Json) + "\n",
                cancellationToken
            );
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailure(ExitCode.Usage, $"{path} cannot be written: {error.Message}");
        }
    }
}
