using System.IO.Enumeration;
using System.Text.RegularExpressions;
using Coordination.Testing;

namespace Coordination.Host.Tests.Manual;

/// <summary>
/// Commands and code of docs/ and the README are run or compiled by a test, and a new block is by itself: or it turns one of these red, with its page and line.
/// CONTRIBUTING.md has the rule.
/// </summary>
public sealed partial class Every_block_of_the_manual
{
    private static readonly string[] Commands =
    [
        ManualBlock.Commands,
        ManualBlock.LongCommands,
        ManualBlock.LongSession,
        ManualBlock.SdkCommands,
        ManualBlock.YourCommands,
        ManualBlock.PowerShell,
    ];

    private static readonly string[] Tutorials =
    [
        "README.md",
        "docs/start/first-agent.md",
        "docs/guides/python.md",
        "docs/guides/typescript.md",
    ];

    // What these show is held against the product by tests of their pages, or is no code.
    private static readonly string[] Others =
    [
        "csharp",
        "sql",
        "json",
        "json plan",
        "json vote",
        "json question",
        "json reference",
        "js",
        "ts",
        "python",
        "xml",
        "yaml",
        "dockerfile",
        "diff",
        "text",
        "mermaid",
        "pem",
        "signed",
        "headers",
    ];

    [Fact]
    public void Says_who_runs_it() =>
        ManualBlock
            .All.Where(block => !Commands.Contains(block.Mark) && !Others.Contains(block.Mark))
            .Select(block => $"{block.Place} is marked '{block.Mark}'")
            .ShouldBeEmpty();

    [Fact]
    public void Of_code_fits_the_column_of_the_site() =>
        ManualBlock
            .All.Where(block => block.Mark is "csharp" or "python" or "ts" or "diff")
            .Where(block => block.Text.Split('\n').Any(line => line.Length > 88))
            .Select(block => $"{block.Place} has a line of more than 88 characters")
            .ShouldBeEmpty();

    /// <summary>A block that nothing runs names a place that no test can have.</summary>
    [Fact]
    public void That_nobody_runs_is_about_places_of_the_reader_s_own() =>
        ManualBlock
            .All.Where(block => block.Mark == ManualBlock.YourCommands && !Elsewhere().IsMatch(block.Text))
            .Select(block => $"{block.Place} could be run")
            .ShouldBeEmpty();

    [Fact]
    public void That_takes_long_is_typed_by_a_test_of_its_page()
    {
        var tests = string.Concat(
            Directory.EnumerateFiles(Path.Combine(ManualBlock.Root, "tests/Coordination.Packages.Tests"), "*.cs").Select(File.ReadAllText)
        );

        ManualBlock
            .All.Where(block => block.Mark is ManualBlock.LongCommands or ManualBlock.LongSession)
            .Where(block => !tests.Contains($"new PageInHand(\"{block.Page}\"", StringComparison.Ordinal))
            .Select(block => $"{block.Place} is typed by no test")
            .ShouldBeEmpty();
    }

    [Fact]
    public void For_an_SDK_is_typed_by_a_test_of_its_guide()
    {
        var folder = Path.Combine(ManualBlock.Root, "tests/Coordination.Host.Tests/Manual");
        var ofServe = Path.Combine(ManualBlock.Root, "tests/Coordination.Gateway.Tests/Supervision/One_process_on_a_file.cs");
        var tests = string.Concat(Directory.EnumerateFiles(folder, "The_guide_to_*.cs").Append(ofServe).Select(File.ReadAllText));

        ManualBlock
            .All.Where(block => block.Mark == ManualBlock.SdkCommands && !tests.Contains($"\"{block.Page}\"", StringComparison.Ordinal))
            .Select(block => $"{block.Place} is typed by no test")
            .ShouldBeEmpty();
    }

    /// <summary>An interactive zsh passes a comment to the command as arguments.</summary>
    [Fact]
    public void Of_commands_has_no_comment() =>
        ManualBlock
            .All.Concat(Readmes("samples", "sdks", "src", "bench", "tests"))
            .Concat(ManualBlock.Of("CONTRIBUTING.md"))
            .Where(block => IsForShell(block) && Comment().IsMatch(Quoted().Replace(block.Text, "_")))
            .Select(block => $"{block.Place} has a comment: move it into the text")
            .ShouldBeEmpty();

    /// <summary>The tests run PowerShell 7 on Linux, which has <c>&amp;&amp;</c> and <c>curl</c> and expands patterns. Windows PowerShell does not.</summary>
    [Fact]
    public void Of_a_tutorial_or_a_new_project_suits_Windows_PowerShell() =>
        Tutorials
            .SelectMany(ManualBlock.Of)
            .Concat(Readmes("src/Coordination.Host/Projects", "sdks"))
            .Where(IsForShell)
            .Select(block => (block.Place, Found: NotOnWindows().Match(Quoted().Replace(block.For(ShellKind.PowerShell), "_"))))
            .Where(block => block.Found.Success)
            .Select(block => $"{block.Place} has '{block.Found.Value}': avoid it, or add a form for PowerShell")
            .ShouldBeEmpty();

    [Fact]
    public void For_PowerShell_says_so_and_follows_commands_that_a_test_types_there()
    {
        var forms = Tutorials
            .Append("docs/operating/packages.md")
            .SelectMany(ManualBlock.Of)
            .Where(IsForShell)
            .Select(block => block.PowerShellForm)
            .ToList();

        ManualBlock
            .All.Where(block => block.Mark == ManualBlock.PowerShell)
            .Where(block => !forms.Contains(block.Text) || !block.Text.StartsWith("# PowerShell\n", StringComparison.Ordinal))
            .Select(block => block.Place)
            .ShouldBeEmpty();
    }

    [Fact]
    public void Of_Csharp_is_a_program_that_is_built_or_stands_in_one() =>
        ManualBlock
            .All.Where(block => block is { Mark: "csharp", IsProgram: false, IsGlobalUsings: false })
            .Where(block => block.Text.Split("\n\n").Any(part => !Compiled.Value.Contains(Bare(part), StringComparison.Ordinal)))
            .Select(block => $"{block.Place} is in no test: put it into {nameof(Code_of_the_manual)}, or into one that runs it")
            .ShouldBeEmpty();

    [Fact]
    public void Of_an_SDK_stands_in_a_test()
    {
        // The tests of the tutorials save and run their files.
        string[] tutorials = ["docs/guides/python.md", "docs/guides/typescript.md"];
        string[] folders = ["sdks/python/tests", "sdks/typescript/tests", "tests/Coordination.Gateway.Tests/programs"];
        var files = folders.SelectMany(folder =>
            Directory.EnumerateFiles(Path.Combine(ManualBlock.Root, folder), "*", SearchOption.AllDirectories)
        );
        var tested = Bare(string.Concat(files.Where(file => Path.GetExtension(file) is ".py" or ".ts").Select(File.ReadAllText)));

        ManualBlock
            .All.Concat(ManualBlock.Of("sdks/python/README.md"))
            .Concat(ManualBlock.Of("sdks/typescript/README.md"))
            .Where(block => block.Mark is "python" or "ts" && !(tutorials.Contains(block.Page) && block.FileName is not null))
            .Where(block => block.Text.Split("\n\n").Any(part => !tested.Contains(Bare(part), StringComparison.Ordinal)))
            .Select(block => $"{block.Place} is in no test")
            .ShouldBeEmpty();
    }

    private static readonly Lazy<string> Compiled = new(() =>
        string.Join(
            '\n',
            new[] { "tests", "samples" }
                .SelectMany(folder => Directory.EnumerateFiles(Path.Combine(ManualBlock.Root, folder), "*.cs", SearchOption.AllDirectories))
                .Select(file => Bare(File.ReadAllText(file)))
        )
    );

    private static bool IsForShell(ManualBlock block) => block.Mark.Split(' ')[0] is "" or "sh" or "bash" or "console";

    private static IEnumerable<ManualBlock> Readmes(params string[] folders) =>
        folders
            .SelectMany(folder => new FileSystemEnumerable<string>(
                Path.Combine(ManualBlock.Root, folder),
                (ref entry) => entry.ToFullPath(),
                new() { RecurseSubdirectories = true }
            )
            {
                ShouldIncludePredicate = (ref entry) => entry.FileName.StartsWith("README.md"),
                ShouldRecursePredicate = (ref entry) => entry.FileName is not "node_modules",
            })
            .SelectMany(file => ManualBlock.Of(Path.GetRelativePath(ManualBlock.Root, file)));

    [GeneratedRegex("'[^'\n]*'|\"[^\"\n]*\"", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Quoted();

    [GeneratedRegex(@"(^|\s)#", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Comment();

    [GeneratedRegex(
        @"&&|\|\||[<*]|>>|\\$|^(export |curl |python3 |\. |\w+=)",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1_000
    )]
    private static partial Regex NotOnWindows();

    /// <summary>Code without what a formatter changes.</summary>
    private static string Bare(string code) => LastComma().Replace(Blank().Replace(code, ""), "");

    [GeneratedRegex(@"\s+", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Blank();

    [GeneratedRegex(@",(?=[}\])])", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex LastComma();

    // rabbit-1, https://HOST, hooks.example.org, http://collector:4317
    [GeneratedRegex(@"\b(HOST|[a-z]+-\d|[a-z.]+\.example\.org|collector)\b", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Elsewhere();
}
