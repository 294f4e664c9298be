using System.Reflection;
using Coordination.Workers;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Coordination.TestHost.Tests.Differential;

/// <summary>One source text, compiled for the engine's context and for the plain one.</summary>
internal sealed record CompiledProgram(
    Func<AgentContext, World, BankDb, Task<string>> OnEngine,
    Func<PlainContext, World, BankDb, Task<string>> Plain
)
{
    private const string Library = """
        using System;
        using System.Collections.Generic;
        using System.Linq;
        using System.Net.Http;
        using System.Threading.Tasks;
        using Coordination.TestHost.Tests.Differential;
        using Coordination.Workers;
        using Microsoft.EntityFrameworkCore;

        sealed class Sanctioned(string message) : Exception(message);

        sealed record Line(string Item, int Count);

        sealed record Product { public int Id { get; init; } [System.Text.Json.Serialization.JsonIgnore] public string? Brand { get; init; } }

        readonly struct Cents(int amount) { public override string ToString() => $"{amount} cents"; }

        sealed class Release(Func<Task> release) : IAsyncDisposable { public async ValueTask DisposeAsync() => await release(); }

        static class Quietly { public static async Task Await(Task task) { try { await task; } catch { } } }
        """;

    private static readonly MetadataReference[] References =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
            .Split(Path.PathSeparator)
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    public static CompiledProgram[] Of(IReadOnlyList<Statement[]> programs)
    {
        var classes = programs
            .Select(SourceText.Of)
            .Select((body, index) => $"static class P{index} {{\n{Method("Agent", body)}\n{Method("Plain", body)}\n}}");
        var compilation = CSharpCompilation.Create(
            $"Programs{Guid.NewGuid():N}",
            [CSharpSyntaxTree.ParseText(string.Join('\n', classes.Prepend(Library)))],
            References,
            new(OutputKind.DynamicallyLinkedLibrary)
        );
        using var image = new MemoryStream();
        compilation.Emit(image).Diagnostics.Where(one => one.Severity == DiagnosticSeverity.Error).Take(3).ShouldBeEmpty();
        var assembly = Assembly.Load(image.ToArray());
        return
        [
            .. programs.Select((_, index) => new CompiledProgram(Load<AgentContext>(index, "Agent"), Load<PlainContext>(index, "Plain"))),
        ];

        static string Method(string kind, string body) =>
            $"public static async Task<string> {kind}({kind}Context context, World world, BankDb db) {{\n{body}\n}}";

        Func<T, World, BankDb, Task<string>> Load<T>(int index, string kind) =>
            assembly.GetType($"P{index}")!.GetMethod(kind)!.CreateDelegate<Func<T, World, BankDb, Task<string>>>();
    }
}
