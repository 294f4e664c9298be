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
    private const int MaxTries = 1_200;
    private const int MaxReplacements = 40;
    private static readonly TimeSpan LockInterval = TimeSpan.FromMilliseconds(50);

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
            .WithNotes(
                "A host notices a changed file without a restart. To revoke a token, delete its entry. Parallel commands take turns by FILE.lock."
            )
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
                invocation.Output.Note($"Added its hash to {path}. The token is not stored.");
                return ExitCode.Ok;
            }
        );
        return command;
    }

    /// <summary>Writes a new file and renames it, so that a host never reads half of it, and a crash loses no token.</summary>
    private static async Task AppendAsync(string path, ListedToken added, CancellationToken cancellationToken)
    {
        ThrowIfAny([.. added.Faults().Select(fault => $"The {fault.Member} {fault.Rule}.")]);
        try
        {
            var file = File.Exists(path) ? File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path : path;
            await using var turn = await LockAsync($"{file}.lock", cancellationToken);
            var (tokens, faults) = File.Exists(file) ? TokenFile.Read(path) : ([], []);
            ThrowIfAny([.. faults]);
            var next = $"{file}.new";
            await File.WriteAllTextAsync(
                next,
                JsonSerializer.Serialize(new { tokens = tokens.Append(added) }, Json) + "\n",
                cancellationToken
            );
            if (File.Exists(file) && !OperatingSystem.IsWindows())
                File.SetUnixFileMode(next, File.GetUnixFileMode(file));
            await ReplaceAsync(file, next, cancellationToken);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailure(ExitCode.Usage, $"{path} cannot be written: {error.Message}");
        }
    }

    /// <summary>Windows does not replace a file while a host reads it.</summary>
    private static async Task ReplaceAsync(string file, string next, CancellationToken cancellationToken)
    {
        for (var tries = 0; ; tries++)
        {
            try
            {
                File.Move(next, file, overwrite: true);
                return;
            }
            catch (Exception error)
                when (error is IOException or UnauthorizedAccessException && OperatingSystem.IsWindows() && tries < MaxReplacements)
            {
                await Task.Delay(LockInterval, TimeProvider.System, cancellationToken);
            }
        }
    }

    /// <summary>The lock file stays, because a command that deleted it could let two others lock different files.</summary>
    private static async Task<FileStream> LockAsync(string path, CancellationToken cancellationToken)
    {
        for (var tries = 0; ; tries++)
        {
            try
            {
                return new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            }
            catch (IOException) when (tries < MaxTries && File.Exists(path))
            {
                await Task.Delay(LockInterval, TimeProvider.System, cancellationToken);
            }
        }
    }

    private static void ThrowIfAny(List<string> problems)
    {
        if (problems.Count > 0)
            throw new CommandFailure(ExitCode.Usage, string.Join('\n', problems), [.. problems]);
    }
}
