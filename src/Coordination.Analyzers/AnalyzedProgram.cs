using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Coordination.Analyzers;

/// <summary>What is computed once for a whole compilation. A cancelled computation is repeated by the next caller.</summary>
internal sealed class AnalyzedProgram(Compilation compilation, AnalyzerOptions options)
{
    private readonly object gate = new();
    private ProgramDefaults? defaults;
    private ILookup<SyntaxTree?, Diagnostic>? findings;

    public ProgramDefaults Defaults(CancellationToken cancellation) =>
        LazyInitializer.EnsureInitialized(ref defaults, () => ProgramDefaults.Of(options, new SourceCode(compilation, cancellation)))!;

    public IEnumerable<Diagnostic> FindingsIn(SyntaxTree file, CancellationToken cancellation)
    {
        lock (gate)
        {
            findings ??= TracedRules
                .Check(new SourceCode(compilation, cancellation), Defaults(cancellation))
                .ToLookup(one => one.Location.SourceTree);
        }

        foreach (var finding in findings[file])
        {
            yield return finding;
        }
    }
}
