namespace Coordination.Host.Exports;

/// <summary>A language for which a module can be written.</summary>
/// <param name="Name">Its name on the command line.</param>
/// <param name="File">The module's file.</param>
/// <param name="Inexact">The kinds of numbers that it cannot hold.</param>
/// <param name="Write">Writes the module for a folder of the given name.</param>
internal sealed record ModuleLanguage(string Name, string File, ScalarKind[] Inexact, Func<ContractModule, string, string> Write)
{
    public static IReadOnlyList<ModuleLanguage> All { get; } =
    [
        new("python", "__init__.py", [ScalarKind.Decimal], (module, _) => PythonWriter.Write(module)) { Marker = "py.typed" },
        new("typescript", "index.ts", [ScalarKind.Decimal, ScalarKind.Int64], (module, _) => TypeScriptWriter.Write(module))
        {
            OwnLosses = TypeScriptWriter.LossesOf,
        },
        new("csharp", "Contracts.g.cs", [], CSharpWriter.Write),
    ];

    /// <summary>An empty file that tells type checkers to read the module.</summary>
    public string? Marker { get; private init; }

    private Func<ContractModule, IEnumerable<Loss>> OwnLosses { get; init; } = _ => [];

    public List<string> LossesOf(ContractModule module) =>
        [
            .. module
                .Losses.Where(loss => loss.Kind is not { } kind || Inexact.Contains(kind))
                .Concat(OwnLosses(module))
                .Select(loss => $"{SourceText.OneLine(loss.Place)} {loss.Reason}")
                .Distinct(StringComparer.Ordinal),
        ];
}
