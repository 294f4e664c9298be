using System.Text.RegularExpressions;

namespace Coordination.Testing;

/// <summary>A block of code of the manual: of docs/ and the README.</summary>
/// <param name="Page">The page, from the repository's root.</param>
/// <param name="Line">Where the block begins there.</param>
/// <param name="Mark">What stands behind its opening fence: a language, and after <c>sh</c> who runs the commands.</param>
/// <param name="Text">The code.</param>
public sealed partial record ManualBlock(string Page, int Line, string Mark, string Text)
{
    /// <summary>Commands that an ordinary test runs as they are typed.</summary>
    public const string Commands = "";

    /// <summary>Commands that need Docker Compose or minutes: <c>./test.sh --full compose</c> runs them.</summary>
    public const string LongCommands = "sh compose";

    /// <summary>The same, each after a <c>$</c> and with what it prints.</summary>
    public const string LongSession = "console compose";

    /// <summary>Commands of an SDK's guide: <c>./test.sh --full models</c> runs them.</summary>
    public const string SdkCommands = "sh sdk";

    /// <summary>Commands about things that only the reader's site has. Nothing runs them.</summary>
    public const string YourCommands = "sh yours";

    /// <summary>The form for PowerShell of the block directly above. The test of that block runs it.</summary>
    public const string PowerShell = "powershell";

    /// <summary>The repository that this program was built from.</summary>
    public static string Root { get; } = FindRoot();

    public static IReadOnlyList<ManualBlock> All { get; } =
    [
        .. Directory
            .EnumerateFiles(Path.Combine(Root, "docs"), "*.md", SearchOption.AllDirectories)
            .Order(StringComparer.Ordinal)
            .Prepend(Path.Combine(Root, "README.md"))
            .SelectMany(file => Of(Path.GetRelativePath(Root, file))),
    ];

    public string Place => $"{Page}:{Line}";

    public bool IsForTests => Mark == Commands;

    /// <summary>A whole program of C#, not a part of one.</summary>
    public bool IsProgram => Mark == "csharp" && (FileName == "Program.cs" || Text.Split('\n')[0].Split(' ') is ["using", [.., ';']]);

    /// <summary>Global usings, which are built together with the program of their page.</summary>
    public bool IsGlobalUsings => FileName == "GlobalUsings.cs";

    /// <summary>The file that the block is the content of, if the line above names one first.</summary>
    public string? FileName { get; private init; }

    /// <summary>The text of the <see cref="PowerShell"/> block that directly follows, if there is one.</summary>
    public string? PowerShellForm { get; private init; }

    /// <summary>The commands, each with the lines it goes on in, and without comments of their own.</summary>
    public IEnumerable<string> Lines =>
        Text.Replace("\\\n", " ", StringComparison.Ordinal)
            .Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Where(line => line[0] != '#');

    public static IEnumerable<ManualBlock> Of(string page) => Of(page, File.ReadAllText(Path.Combine(Root, page)));

    public static IEnumerable<ManualBlock> Of(string page, string text)
    {
        return Fenced()
            .Matches(text)
            .Select(block => new ManualBlock(
                page,
                text.AsSpan(0, block.Index).Count('\n') + 1,
                block.Groups["mark"].Value.Trim(),
                block.Groups["text"].Value
            )
            {
                FileName = Named().Match(text[..block.Index].TrimEnd().Split("\n\n")[^1]) is { Success: true } named
                    ? named.Groups["file"].Value
                    : null,
                PowerShellForm =
                    block.NextMatch() is var next && next.Index == block.Index + block.Length + 2 && next.Groups["mark"].Value == PowerShell
                        ? next.Groups["text"].Value
                        : null,
            });
    }

    /// <summary>What a reader types into this shell. The forms for PowerShell are written for Windows, whose virtual environments have another folder.</summary>
    public string For(ShellKind shell) =>
        shell == ShellKind.PowerShell && PowerShellForm is { } form
            ? form.Replace("# PowerShell\n", "", StringComparison.Ordinal).Replace(".venv/Scripts/", ".venv/bin/", StringComparison.Ordinal)
            : Text;

    public override string ToString() => Place;

    private static string FindRoot()
    {
        var folder = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(folder, "Coordination.sln")))
            folder = Path.GetDirectoryName(folder) ?? throw new InvalidOperationException("This program is not in its repository.");
        return folder;
    }

    // "`sums.json` is a plan for it:", "A file `nuget.config` in `Greetings` adds ...:"
    [GeneratedRegex(
        @"^[^`]*`(?<file>Dockerfile|[\w.-]+\.(json|cs|py|ts|config|yml))`.*:$",
        RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1_000
    )]
    private static partial Regex Named();

    // Within a list a block is indented.
    [GeneratedRegex(
        "^(?<indent> *)```(?<mark>[^\n]*)\n(?<text>.*?)^\\k<indent>```$",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1_000
    )]
    private static partial Regex Fenced();
}
