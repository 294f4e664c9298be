using System.Text.RegularExpressions;

namespace Coordination.Compatibility.Tests.Rooms;

public sealed class A_stored_string
{
    /// <summary>Other vocabularies have these words too, so they count only as the value of a kind or a tool.</summary>
    private const string Words =
        "decision|signal|history|divergence|fallback|warning|undoes|clean-up|missing|quality|now|id|random|sleep|model";

    private static readonly string[] Kinds =
    [
        """["'](intent|fallback-revoked|turn-message|turn-command|turn-child|reversing-child|stopped-call|clean-up-input)["']""",
        $"""\b([kK]ind|[tT]ool)(:| =| ==| !=| <>| is| is not| (NOT )?IN) \(?["']({Words})["']""",
        """\b(j|o|i)\.kind = 'outcome'|\b[tT]ool(:| =| ==| is) ["']question["']|\.Decision\(\$?["]""",
        """["'](shown:|kept:|in time:|await:|model@|missing:|undo-["'{%])""",
        """\b[tT]ool\b.*["']message:|"key="|'until |"inside \{""",
        "The call was interrupted by a shutdown|The call had failed, and an operator|The call failed, and the compensation has acted",
        "The stream failed|A nested call failed with|[\"']JSON (does not restore|changes) |A replay loses state|The call of .* was refused",
        // A transcript shows the same sentence to people, so only a constant or a comparison counts.
        "(const .*|%|Contains[(].|== .)The answer is empty",
        "The answer was truncated[.]|The replay skipped a recorded answer|The cost is (a lower bound|approximate)",
        "\"returned (nothing|text|content|a list of contents)\"",
    ];

    [Fact]
    public void That_marks_a_definition_is_spelled_only_by_its_owner() =>
        LinesWith("~(history|defaults|contained|stopped-call)", owner: "DefinitionMarks").ShouldBeEmpty("Ask DefinitionMarks.");

    [Fact]
    public void That_encodes_the_kind_of_a_journal_record_is_spelled_only_by_its_owner() =>
        LinesWith(string.Join('|', Kinds), owner: "JournalKind").ShouldBeEmpty("Ask JournalKind.");

    /// <summary>Returns the matching lines of code outside the owner's files. A comment may quote a stored string.</summary>
    private static List<string> LinesWith(string pattern, string owner)
    {
        var spelling = new Regex(pattern, RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking);
        return
        [
            .. from file in Directory.EnumerateFiles(Source.Folder(), "*.cs", SearchOption.AllDirectories)
            let path = Path.GetRelativePath(Source.Folder(), file)
            where !path.Split(Path.DirectorySeparatorChar).Contains("obj") && Path.GetFileName(file).Split('.')[0] != owner
            from line in File.ReadLines(file).Index()
            where !line.Item.TrimStart().StartsWith("//", StringComparison.Ordinal) && spelling.IsMatch(line.Item)
            select $"{path}:{line.Index + 1}: {line.Item.Trim()}",
        ];
    }
}
