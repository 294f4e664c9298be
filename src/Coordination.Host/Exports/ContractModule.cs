using System.Text.Json;

namespace Coordination.Host.Exports;

internal sealed record TypedContract(ExportedContract Source, Shape Input, Shape Output);

/// <summary>Contracts with their types, each of which is defined once. Pure.</summary>
internal sealed class ContractModule
{
    private readonly List<Loss> losses = [];

    /// <exception cref="InvalidDataException">A schema is malformed or too large.</exception>
    public ContractModule(IEnumerable<ExportedContract> contracts)
    {
        Contracts = [.. contracts.Select(one => new TypedContract(one, Read(one, isOutput: false), Read(one, isOutput: true)))];
        Merge(Reachable());
        Definitions = Reachable();
    }

    public IReadOnlyList<TypedContract> Contracts { get; }

    /// <summary>Each comes after those that it refers to, except in a cycle.</summary>
    public IReadOnlyList<Definition> Definitions { get; }

    public IReadOnlyList<Loss> Losses => losses;

    public IEnumerable<Shape> Shapes => Roots.Concat(Definitions.SelectMany(one => one.Shapes)).SelectMany(shape => shape.Parts);

    private IEnumerable<Shape> Roots => Contracts.Select(one => one.Input).Concat(Contracts.Select(one => one.Output));

    /// <summary>Names the definitions. If several want one name, inputs come before outputs, and roots before their parts.</summary>
    public Dictionary<Definition, string> NameTypes(NameScope scope)
    {
        var names = new Dictionary<Definition, string>();
        foreach (var definition in Roots.SelectMany(root => root.References).Concat(Definitions).Distinct().OrderBy(one => one.IsOutput))
        {
            var name = SourceText.Pascal(definition.Title ?? definition.Place, "Type");
            names[definition] = scope.Take(definition.IsOutput && names.ContainsValue(name) ? $"{name}Output" : name);
        }
        return names;
    }

    private Shape Read(ExportedContract contract, bool isOutput)
    {
        var (side, titled, type) = isOutput
            ? ("output", contract.TitledOutput, contract.Declaration?.OutputType)
            : ("input", contract.TitledInput, contract.Declaration?.InputType);
        if (titled is not { } schema)
            return Shape.Any;
        try
        {
            var reader = new SchemaReader(type is null ? schema : DotNetSchema.Refine(schema, type), isOutput, losses);
            return reader.Read($"{contract.Name} {side}", $"{contract.ShortName} {side}");
        }
        catch (Exception error) when (error is ArgumentException or InvalidOperationException)
        {
            throw new InvalidDataException($"The {side} schema of {contract.Name} cannot be read. {error.Message}", error);
        }
    }

    private List<Definition> Reachable()
    {
        var (ordered, seen) = (new List<Definition>(), new HashSet<Definition>());
        Visit(Roots);
        return ordered;

        void Visit(IEnumerable<Shape> shapes)
        {
            foreach (var definition in shapes.SelectMany(shape => shape.References).Where(seen.Add))
            {
                Visit(definition.Shapes);
                ordered.Add(definition);
            }
        }
    }

    /// <summary>
    /// Schemas repeat their types. It starts with one group, and splits groups until their definitions are alike, also through cycles.
    /// </summary>
    private static void Merge(List<Definition> all)
    {
        List<Definition[]> groups =
        [
            [.. all],
        ];
        for (var count = 0; count != groups.Count; )
        {
            count = groups.Count;
            var numbers = groups.SelectMany((group, number) => group.Select(one => (one, number))).ToDictionary();
            groups = [.. all.GroupBy(one => Signature(one, numbers), StringComparer.Ordinal).Select(group => group.ToArray())];
        }

        foreach (var group in groups)
        {
            group[0].Title = group.Select(one => one.Title).FirstOrDefault(text => text is not null);
            group[0].Description = group.Select(one => one.Description).FirstOrDefault(text => text is not null);
            foreach (var copy in group.Skip(1))
                copy.MergedInto = group[0];
        }
    }

    private static string Signature(Definition definition, Dictionary<Definition, int> groups)
    {
        // Pydantic titles a union after the member that has it. Objects without titles stay apart, so that each keeps its name.
        var identity = definition.Cases switch
        {
            null => $"object {definition.Title ?? definition.Place}",
            [Literals] => $"enum {definition.Title}",
            _ => "union",
        };
        var members = definition.Members.Select(member => new object?[] { member.Name, member.IsRequired, member.Default?.GetRawText() });
        return JsonSerializer.Serialize<object[]>([identity, members, definition.Shapes.SelectMany(shape => shape.Parts).Select(Part)]);

        string Part(Shape shape) =>
            shape switch
            {
                Scalar scalar => $"{scalar.Kind}",
                Named named => $"#{groups[named.Target]}",
                Literals literals => JsonSerializer.Serialize(literals.Values),
                Limited limited => string.Join(' ', limited.Limits),
                TupleOf tuple => $"tuple {tuple.Items.Count}",
                _ => shape.GetType().Name,
            };
    }
}
