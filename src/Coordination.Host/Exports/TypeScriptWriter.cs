using System.Text.Json;
using static Coordination.Host.Exports.SourceText;

namespace Coordination.Host.Exports;

/// <summary>
/// Writes a module of types, Zod schemas and <c>Contract</c> constants. The types are explicit, because Zod cannot infer every recursive
/// one. Pure.
/// </summary>
internal sealed class TypeScriptWriter
{
    private static readonly string[] Reserved = (
        "JSON Object RegExp arguments await break case catch class const continue debugger default delete do else enum eval export exports "
        + "extends false finally for function if implements import in instanceof interface let new null package private protected public "
        + "require return static super switch this throw true try typeof undefined var void while with yield z"
    ).Split(' ');

    private readonly ContractModule module;
    private readonly NameScope scope = new(Reserved);
    private readonly Dictionary<Definition, string> names;
    private readonly HashSet<Definition> withDefaults;
    private readonly HashSet<Definition> defined = [];
    private readonly List<string> lines = [];

    private TypeScriptWriter(ContractModule module)
    {
        (this.module, names) = (module, module.NameTypes(scope));
        withDefaults = [.. module.Definitions.Where(one => one.Members.Any(member => member.Default is not null))];
        for (var count = 0; count != withDefaults.Count; )
        {
            count = withDefaults.Count;
            withDefaults.UnionWith(
                module.Definitions.Where(one => one.Shapes.SelectMany(part => part.References).Any(withDefaults.Contains))
            );
        }
    }

    public static string Write(ContractModule module) => new TypeScriptWriter(module).Write();

    /// <summary>Zod drops a member of this name.</summary>
    public static IEnumerable<Loss> LossesOf(ContractModule module) =>
        module
            .Definitions.Where(one => !one.Members.All(IsWritten))
            .Select(one => new Loss(Pascal(one.Title ?? one.Place, "Type"), "has a member named __proto__"));

    private static bool IsWritten(Member member) => member.Name != "__proto__";

    private string Write()
    {
        lines.AddRange([$"// {Notice}", "import type * as _sdk from \"coordination-agents\"", "import { z } from \"zod\""]);
        if (module.Shapes.Any(shape => shape is Scalar { Kind: ScalarKind.OffsetTime }))
            lines.AddRange(["", Preludes.TypeScriptTimes]);
        foreach (var definition in module.Definitions)
        {
            lines.Add("");
            WriteType(definition, isGiven: false);
            if (withDefaults.Contains(definition))
                WriteType(definition, isGiven: true);
            var type = $"z.ZodType<{names[definition]}, {NameOf(definition, isGiven: true)}>";
            lines.Add($"export const {names[definition]}: {type} = {SchemaOf(definition)}{Described(definition.Description)}");
            defined.Add(definition);
        }
        foreach (var contract in module.Contracts)
            WriteContract(contract);
        return File(lines);
    }

    /// <summary>A value is given without the members that have defaults, and read with them.</summary>
    private void WriteType(Definition definition, bool isGiven)
    {
        var name = NameOf(definition, isGiven);
        WriteComment("", isGiven ? $"{names[definition]} before its defaults are applied." : definition.Description);
        if (definition.Cases is { } cases)
        {
            lines.Add($"export type {name} = {string.Join(" | ", cases.Select(one => TypeOf(one, isGiven)))}");
            return;
        }

        lines.Add($"export type {name} = {{");
        foreach (var member in definition.Members.Where(IsWritten))
        {
            var (key, type) = (Key(member.Name), TypeOf(member.Shape, isGiven));
            WriteComment("  ", member.Description);
            lines.Add(member.MayBeAbsent || (isGiven && !member.IsRequired) ? $"  {key}?: {type} | undefined" : $"  {key}: {type}");
        }
        if (definition.Rest is not null)
            lines.Add("  [name: string]: unknown");
        lines.Add("}");
    }

    private void WriteComment(string indent, string? text)
    {
        if (text is not null)
            lines.Add($"{indent}/** {OneLine(text).Replace("*/", "*\\/", StringComparison.Ordinal)} */");
    }

    private void WriteContract(TypedContract contract)
    {
        var (source, input, output) = contract;
        var type = $"_sdk.Contract<{TypeOf(input, isGiven: false)}, {TypeOf(output, isGiven: false)}, {TypeOf(input, isGiven: true)}>";
        lines.AddRange([
            "",
            $"export const {scope.Take(Camel(source.ShortName, "contract"))}: {type} = {{",
            $"  name: {Quote(source.Name)},",
        ]);
        if (source.OwnAgentType is { } agentType)
            lines.Add($"  agentType: {Quote(agentType)},");
        if (source.TitledInput is not null)
            lines.Add($"  input: {SchemaOf(input)},");
        if (source.TitledOutput is not null)
            lines.Add($"  output: {SchemaOf(output)},");
        lines.AddRange([
            "  announced: {",
            $"    input: JSON.parse({QuoteJson(source.Input)}),",
            $"    output: JSON.parse({QuoteJson(source.Output)}),",
            "  },",
            "}",
        ]);
    }

    private string NameOf(Definition definition, bool isGiven) =>
        isGiven && withDefaults.Contains(definition) ? $"{names[definition]}_Given" : names[definition];

    private string TypeOf(Shape shape, bool isGiven) =>
        shape switch
        {
            Named named => NameOf(named.Target, isGiven),
            OrNull nullable => $"{TypeOf(nullable.Inner, isGiven)} | null",
            ListOf { Item: OrNull or Literals } list => $"({TypeOf(list.Item, isGiven)})[]",
            ListOf list => $"{TypeOf(list.Item, isGiven)}[]",
            MapOf map => $"{{ [key: string]: {TypeOf(map.Value, isGiven)} }}",
            TupleOf tuple => $"[{List(tuple.Items, item => TypeOf(item, isGiven))}]",
            Literals literals => string.Join(" | ", literals.Values.Select(Constant)),
            Limited limited => TypeOf(limited.Inner, isGiven),
            Scalar { IsInteger: true } or Scalar { Kind: ScalarKind.Number or ScalarKind.Decimal } => "number",
            Scalar { Kind: ScalarKind.Any } => "unknown",
            Scalar { Kind: ScalarKind.Null } => "null",
            Scalar { Kind: ScalarKind.Boolean } => "boolean",
            _ => "string",
        };

    private string SchemaOf(Definition definition)
    {
        if (definition.Cases is not { } cases)
            return ObjectOf(definition, "object");
        if (cases is [var only])
            return SchemaOf(only);
        // Zod takes the first case that fits, and drops the members that it lacks. So a case that has all of them comes first.
        var exact = definition is { Tag: null, ObjectCases.Count: > 1 } ? definition.ObjectCases : [];
        return $"z.union([{string.Join(", ", exact.Select(one => ObjectOf(one, "strictObject")).Concat(cases.Select(SchemaOf)))}])";
    }

    private string ObjectOf(Definition definition, string function)
    {
        var members = definition.Members.Where(IsWritten).Select(member => $"  {Key(member.Name)}: {SchemaOf(member)},\n");
        return $"z.{(definition.Rest is null ? function : "looseObject")}({{\n{string.Concat(members)}}})";
    }

    private string SchemaOf(Member member) =>
        SchemaOf(member.Shape)
        + member switch
        {
            { MayBeAbsent: true } => ".optional()",
            { Default: { } value } when member.Shape.HasConstant(value) => $".default({Constant(value)})",
            { Default: { } value } => $".prefault(() => JSON.parse({QuoteJson(value)}))",
            _ => "",
        }
        + Described(member.Description);

    private string SchemaOf(Shape shape) =>
        shape switch
        {
            Named named => defined.Contains(named.Target) ? names[named.Target] : $"z.lazy(() => {names[named.Target]})",
            OrNull nullable => $"{SchemaOf(nullable.Inner)}.nullable()",
            ListOf list => $"z.array({SchemaOf(list.Item)})",
            MapOf map => $"z.record(z.string(), {SchemaOf(map.Value)})",
            TupleOf tuple => $"z.tuple([{List(tuple.Items, SchemaOf)}])",
            Literals literals => $"z.literal([{List(literals.Values, Constant)}])",
            Limited limited => SchemaOf(limited.Inner) + string.Concat(limited.Limits.Select(Limit)),
            Scalar { Kind: ScalarKind.Int32 } => "z.int32()",
            Scalar { IsInteger: true } => "z.int()",
            Scalar { Kind: ScalarKind.Number or ScalarKind.Decimal } => "z.number()",
            Scalar { Kind: ScalarKind.Null } => "z.null()",
            Scalar { Kind: ScalarKind.Boolean } => "z.boolean()",
            Scalar { Kind: ScalarKind.Text } => "z.string()",
            Scalar { Kind: ScalarKind.Uuid } => "z.guid()",
            Scalar { Kind: ScalarKind.Date } => "z.iso.date()",
            Scalar { Kind: ScalarKind.Time } => "z.iso.datetime({ offset: true, local: true })",
            Scalar { Kind: ScalarKind.UtcTime } => "z.iso.datetime()",
            Scalar { Kind: ScalarKind.OffsetTime } => "_offsetTime",
            _ => "z.unknown()",
        };

    private static string Limit((string Keyword, JsonElement Value) limit) =>
        limit.Keyword switch
        {
            "minimum" or "minLength" or "minItems" => $".min({Constant(limit.Value)})",
            "maximum" or "maxLength" or "maxItems" => $".max({Constant(limit.Value)})",
            "exclusiveMinimum" => $".gt({Constant(limit.Value)})",
            "exclusiveMaximum" => $".lt({Constant(limit.Value)})",
            _ => $".regex(new RegExp({Constant(limit.Value)}))",
        };

    private static string Described(string? text) => text is null ? "" : $".describe({Quote(text)})";

    private static string Key(string name) =>
        name is [var first, ..] && char.IsAsciiLetter(first) && name.All(one => char.IsAsciiLetterOrDigit(one) || one == '_')
            ? name
            : Quote(name);
}
