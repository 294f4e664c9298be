using System.CommandLine;
using System.Text;
using Coordination.Host.CommandLine;
using Coordination.Testing;

namespace Coordination.Host.Tests;

/// <summary>Generates docs/reference/commands.md. <c>COORDINATION_ACCEPT=1</c> writes the page.</summary>
public sealed class The_page_about_commands
{
    private const string Introduction = """
        # Commands

        This page is generated from `--help`; do not edit it. [The command line](command-line.md) explains installation, output and
        exit codes. The options in the first block apply to every command.

        """;

    [Fact]
    public async Task Is_the_help_of_every_command()
    {
        var root = CoordinationCommand.Build(new Terminal(TextReader.Null, TextWriter.Null, TextWriter.Null));
        var common = root.Options.Select(option => option.Description!).ToList();
        var page = new StringBuilder(Introduction).Append(Block(await HelpAsync([])));

        foreach (var (command, path) in Leaves(root, []))
        {
            var own = (await HelpAsync(path)).Where(line => !common.Exists(text => line.EndsWith(text, StringComparison.Ordinal)));
            page.Append("\n## ").AppendJoin(' ', path).Append("\n\n").Append(command.Description).Append('\n').Append(Block(own));
        }

        SnapshotFile.ShouldMatch(page.ToString(), Path.Combine(ManualBlock.Root, "docs/reference/commands.md"));
    }

    private static IEnumerable<(Command Command, string[] Path)> Leaves(Command command, string[] path) =>
        command.Subcommands.Count == 0 ? [(command, path)] : command.Subcommands.SelectMany(child => Leaves(child, [.. path, child.Name]));

    /// <summary>Returns the lines of a command's help that follow its description.</summary>
    private static async Task<IEnumerable<string>> HelpAsync(string[] path) =>
        (await Typed.RunAsync([.. path, "--help"]))
            .Out.Split('\n')
            .Select(line => WithoutUserName(line.TrimEnd()))
            .SkipWhile(line => line != "Usage:");

    // The page must be the same for every user who runs this test.
    private static string WithoutUserName(string line) =>
        line.Contains(" <NAME> ", StringComparison.Ordinal) && line.TrimStart().Split(' ')[0] is "--by" or "--requester"
            ? line.Replace($"[default: {Environment.UserName}]", "[default: $USER]", StringComparison.Ordinal)
            : line;

    private static string Block(IEnumerable<string> lines) =>
        $"\n```text\n{string.Join('\n', lines).Replace("Options:\n\n", "", StringComparison.Ordinal).TrimEnd()}\n```\n";
}
