using System.ComponentModel;
using System.Xml.Linq;
using Coordination.Analyzers;
using Coordination.EndToEnd.Tests.Analysis;
using Coordination.Testing;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Text;

namespace Coordination.EndToEnd.Tests.Typed;

/// <summary>
/// The manual's fragments, analyzed where they stand in the tests, whose other code makes mistakes on purpose. A call into a package that this project does not
/// reference is not analyzed. The samples and the manual's whole programs are built with the analyzer.
/// </summary>
[Trait("tier", "wide")]
public sealed class The_code_of_the_manual
{
    // No rule applies to a file that has none of these names.
    private static readonly string[] Examined = ["AgentContext", "AddAgent", "AddStep", "Plan.Named", "AddCoordination"];

    private static readonly string[] Usings =
    [
        "System",
        "System.Collections.Generic",
        "System.IO",
        "System.Linq",
        "System.Net.Http",
        "System.Threading",
        "System.Threading.Tasks",
        "Shouldly",
        "Xunit",
    ];

    private static List<string> Fragments =>
        [
            .. ManualBlock
                .All.Where(block => block is { Mark: "csharp", IsProgram: false, IsGlobalUsings: false })
                .SelectMany(block => block.Text.Split("\n\n"))
                .Select(Bare),
        ];

    [Fact]
    public async Task Breaks_no_rule_of_the_analyzer_and_uses_no_hidden_name()
    {
        var (analyzed, reported, hidden) = await AnalyzeAsync(Fragments, "0.7");

        reported.ShouldBeEmpty();
        hidden.ShouldBeEmpty();
        analyzed.ShouldBeGreaterThan(Fragments.Count / 2);
    }

    /// <summary>Shows that the analysis reaches the fragments.</summary>
    [Fact]
    public async Task Polls_in_a_way_that_older_defaults_forbid()
    {
        var polls = Fragments.FindAll(fragment => fragment.Contains("HasShippedAsync", StringComparison.Ordinal));

        (await AnalyzeAsync(polls, "0.6")).Reported.ShouldContain(one => one.Id == "COORD017");
    }

    [Fact]
    public async Task And_the_samples_break_no_rule_and_use_no_hidden_name()
    {
        var ofPackage = UsingsOf(Path.Combine(ManualBlock.Root, "src/Coordination.Hosting/buildTransitive/Coordination.props"));
        var samples = Directory
            .GetFiles(Path.Combine(ManualBlock.Root, "samples"), "*.csproj", SearchOption.AllDirectories)
            .Select(project => Path.GetDirectoryName(project)!)
            .Select(folder => Compile(folder, Sources(folder), [.. ofPackage, "Microsoft.AspNetCore.Builder"]))
            .ToList();
        var models = samples.SelectMany(sample => sample.SyntaxTrees.Select(tree => sample.GetSemanticModel(tree))).ToList();

        foreach (var sample in samples)
            (await sample.WithAnalyzers([new AgentAnalyzer()]).GetAnalyzerDiagnosticsAsync(CancellationToken.None)).ShouldBeEmpty();
        models.ShouldNotBeEmpty();
        models.SelectMany(model => HiddenNames(model, model.SyntaxTree.GetRoot().Span)).ShouldBeEmpty();
    }

    private static async Task<(int Analyzed, List<Diagnostic> Reported, List<string> Hidden)> AnalyzeAsync(
        List<string> fragments,
        string defaults
    )
    {
        var (analyzed, reported, hidden) = (0, new List<Diagnostic>(), new List<string>());

        foreach (var project in Directory.GetDirectories(Path.Combine(ManualBlock.Root, "tests")))
        {
            var files = Sources(project);
            var places = files
                .Where(file => Examined.Any(name => file.Value.Contains(name, StringComparison.Ordinal)))
                .SelectMany(file => Find(fragments, file.Value).Select(span => (File: file.Key, Span: span)))
                .ToLookup(place => place.File, place => place.Span);
            if (places.Count == 0)
                continue;

            var analysis = Compile(project, files).WithAnalyzers([new AgentAnalyzer()], AnalyzedAgent.OptionsWith(defaults));
            foreach (var spans in places)
            {
                var model = analysis.Compilation.GetSemanticModel(
                    analysis.Compilation.SyntaxTrees.Single(tree => tree.FilePath == spans.Key)
                );
                var all = TextSpan.FromBounds(spans.Min(span => span.Start), spans.Max(span => span.End));
                var found = await analysis.GetAnalyzerSemanticDiagnosticsAsync(model, all, CancellationToken.None);
                reported.AddRange(found.Where(one => spans.Any(one.Location.SourceSpan.OverlapsWith)));
                hidden.AddRange(spans.SelectMany(span => HiddenNames(model, span)));
                analyzed += spans.Count();
            }
        }

        return (analyzed, reported, hidden);
    }

    private static Dictionary<string, string> Sources(string project) =>
        Directory.GetFiles(project, "*.cs", SearchOption.AllDirectories).ToDictionary(file => file, File.ReadAllText);

    /// <summary>The uses of our types and members that code completion does not offer.</summary>
    private static IEnumerable<string> HiddenNames(SemanticModel model, TextSpan span) =>
        from name in model.SyntaxTree.GetRoot().DescendantNodes(span).OfType<SimpleNameSyntax>()
        where !name.IsVar
        let symbol = model.GetSymbolInfo(name).Symbol
        where
            symbol?.ContainingAssembly?.Name.StartsWith("Coordination.", StringComparison.Ordinal) == true
            && symbol.GetAttributes().Any(one => one.AttributeClass?.Name == nameof(EditorBrowsableAttribute))
        select $"{name.GetLocation().GetLineSpan()}: {name}";

    private static CSharpCompilation Compile(string project, Dictionary<string, string> files, params string[] imported)
    {
        var name = Path.GetFileName(project);
        var usings = UsingsOf(Path.Combine(project, $"{name}.csproj")).Concat(imported);
        return The_compiler
            .Empty.WithAssemblyName(name)
            .RemoveReferences(The_compiler.Empty.References.Where(one => Path.GetFileNameWithoutExtension(one.Display) == name))
            .AddSyntaxTrees(files.AsParallel().Select(file => CSharpSyntaxTree.ParseText(file.Value, path: file.Key)))
            .AddSyntaxTrees(CSharpSyntaxTree.ParseText(string.Concat(Usings.Concat(usings).Select(one => $"global using {one};"))));
    }

    private static IEnumerable<string> UsingsOf(string projectFile) =>
        XDocument.Load(projectFile).Descendants("Using").Select(one => one.Attribute("Include")?.Value).OfType<string>();

    private static IEnumerable<TextSpan> Find(List<string> fragments, string source)
    {
        var bare = Bare(source);
        int[]? offsets = null;
        foreach (var fragment in fragments)
        {
            if (bare.IndexOf(fragment, StringComparison.Ordinal) is >= 0 and var start)
            {
                offsets ??= [.. Enumerable.Range(0, source.Length).Where(offset => source[offset] is not (' ' or '\n' or ','))];
                yield return TextSpan.FromBounds(offsets[start], offsets[start + fragment.Length - 1] + 1);
            }
        }
    }

    /// <summary>Code without what a formatter changes.</summary>
    private static string Bare(string code) => string.Concat(code.Split(' ', '\n', ','));
}
