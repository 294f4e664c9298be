using System.Text.RegularExpressions;
using Mono.Cecil;

namespace Coordination.Compatibility.Tests.Rooms;

/// <summary>A project's assembly, read for what mentions what. A type is in the folder that its source is in.</summary>
internal sealed partial class CompiledProject
{
    private readonly Dictionary<string, string> folders = new(StringComparer.Ordinal);
    private readonly ModuleDefinition module;

    /// <param name="sources">The project's folder.</param>
    /// <param name="assembly">The assembly made of it.</param>
    /// <param name="listed">The folders in docs/code.md. A subfolder that is not listed belongs to its parent.</param>
    public CompiledProject(string sources, string assembly, string[] listed)
    {
        module = ModuleDefinition.ReadModule(assembly);
        foreach (var file in Directory.EnumerateFiles(sources, "*.cs", SearchOption.AllDirectories))
        {
            var place = Path.GetRelativePath(sources, file).Split(Path.DirectorySeparatorChar);
            if (place[0] is "obj" or "web")
                continue;
            var folder = listed.Contains(string.Join('/', place[..^1])) ? string.Join('/', place[..^1]) : place[0];
            foreach (Match type in Declaration().Matches(File.ReadAllText(file)))
                folders.TryAdd(type.Groups["name"].Value, place.Length == 1 ? "(top)" : folder);
        }
    }

    public IReadOnlyCollection<Reference> References() =>
        [
            .. from type in module.Types
            let name = NameOf(type)
            where folders.ContainsKey(name)
            from mentioned in Everything(type).SelectMany(Mentioned).Select(NameOf).Distinct(StringComparer.Ordinal)
            where mentioned != name && folders.ContainsKey(mentioned)
            select new Reference(folders[name], name, folders[mentioned], mentioned),
        ];

    private static IEnumerable<TypeDefinition> Everything(TypeDefinition type) => type.NestedTypes.SelectMany(Everything).Prepend(type);

    private IEnumerable<TypeReference> Mentioned(TypeDefinition type) =>
        type
            .Interfaces.Select(one => one.InterfaceType)
            .Append(type.BaseType)
            .Concat(type.Fields.Select(field => field.FieldType))
            .Concat(type.CustomAttributes.Select(attribute => attribute.AttributeType))
            .Concat(type.Methods.SelectMany(Mentioned))
            .OfType<TypeReference>()
            .SelectMany(Parts)
            .Where(one => one.Scope == module || one is TypeDefinition);

    private static IEnumerable<TypeReference> Mentioned(MethodDefinition method)
    {
        var signature = method.Parameters.Select(parameter => parameter.ParameterType).Append(method.ReturnType);
        if (!method.HasBody)
            return signature;
        return signature
            .Concat(method.Body.Variables.Select(variable => variable.VariableType))
            .Concat(
                method.Body.Instructions.SelectMany(instruction =>
                    instruction.Operand switch
                    {
                        TypeReference type => [type],
                        GenericInstanceMethod call => [call.DeclaringType, .. call.GenericArguments],
                        MethodReference call => [call.DeclaringType],
                        FieldReference field => [field.DeclaringType, field.FieldType],
                        _ => Array.Empty<TypeReference>(),
                    }
                )
            );
    }

    // List<A<B>[]> is List, A and B.
    private static IEnumerable<TypeReference> Parts(TypeReference type) =>
        type switch
        {
            GenericInstanceType generic => generic.GenericArguments.SelectMany(Parts).Append(generic.ElementType),
            TypeSpecification made => Parts(made.ElementType),
            GenericParameter => [],
            _ => [type],
        };

    private static string NameOf(TypeReference type)
    {
        while (type.DeclaringType is { } outer)
            type = outer;
        return type.Name.Split('`')[0];
    }

    [GeneratedRegex(
        @"^(?:\[.*\]\s*)?(?:(?:public|internal|file|sealed|static|abstract|partial|readonly|ref)\s+)*(?:class|record struct|record|struct|interface|enum|delegate \S+)\s+(?<name>\w+)",
        RegexOptions.Multiline | RegexOptions.NonBacktracking
    )]
    private static partial Regex Declaration();
}
