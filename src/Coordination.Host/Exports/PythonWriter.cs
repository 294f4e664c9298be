using System.Text.Json;
using static Coordination.Host.Exports.SourceText;

namespace Coordination.Host.Exports;

/// <summary>Writes a module of Pydantic models and <c>Contract</c> constants. Pure.</summary>
internal sealed class PythonWriter
{
    private static readonly string[] Reserved = (
        "False None True and as assert async await break class continue def del elif else except finally for from global if import in is "
        + "lambda nonlocal not or pass raise return try while with yield annotations bool classmethod coordination dict float getattr int "
        + "isinstance list pydantic str tuple typing"
    ).Split(' ');

    private static readonly string[] OfBaseModel = (
        "construct copy from_orm json model_computed_fields model_config model_construct model_copy model_dump model_dump_json model_extra "
        + "model_fields model_fields_set model_json_schema model_parametrized_name model_post_init model_rebuild model_validate "
        + "model_validate_json model_validate_strings parse_file parse_obj parse_raw schema schema_json self update_forward_refs validate"
    ).Split(' ');

    private readonly ContractModule module;
    private readonly NameScope scope = new(Reserved);
    private readonly Dictionary<Definition, string> names;
    private readonly HashSet<(Definition Case, string? Tag)> tags;
    private readonly List<string> lines = [];

    private PythonWriter(ContractModule module)
    {
        (this.module, names) = (module, module.NameTypes(scope));
        tags = [.. module.Definitions.SelectMany(union => union.ObjectCases.Select(one => (one, union.Tag)))];
    }

    public static string Write(ContractModule module) => new PythonWriter(module).Write();

    private string Write()
    {
        lines.AddRange([$"# {Notice}", "# ruff: noqa", Preludes.Python]);
        if (module.Shapes.Any(shape => shape is Scalar { IsTime: true }))
            lines.AddRange(["", "", Preludes.PythonTimes]);
        var models = module.Definitions.Where(one => one.Cases is null).ToList();
        models.ForEach(WriteModel);
        lines.AddRange(["", ""]);

        var undefined = module.Definitions.Except(models).ToHashSet();
        foreach (var alias in module.Definitions.Except(models))
        {
            var (name, type) = (names[alias], string.Join(" | ", alias.Cases!.Select(TypeOf)));
            var isRecursive = alias.Shapes.SelectMany(shape => shape.References).Any(undefined.Contains);
            lines.Add(
                isRecursive ? $"{name} = _extensions.TypeAliasType({Quote(name)}, {Quote(type)})" : $"{name}: typing.TypeAlias = {type}"
            );
            undefined.Remove(alias);
        }
        lines.AddRange(models.Select(model => $"{names[model]}.model_rebuild()"));
        foreach (var contract in module.Contracts)
            WriteContract(contract);
        return File(lines);
    }

    private void WriteModel(Definition model)
    {
        lines.AddRange(["", "", $"class {names[model]}(_Model):"]);
        var start = lines.Count;
        if (model.Description is { } description)
            lines.AddRange([$"    {Quote(description)}", ""]);
        if (model.Rest is not null)
            lines.Add("    model_config = pydantic.ConfigDict(extra=\"allow\")");

        // A model also reads its fields by their Python names, so none may be the JSON name of another member.
        var fields = new NameScope([.. Reserved, .. OfBaseModel, .. names.Values]);
        var jsonNames = model.Members.Select(member => member.Name).ToHashSet(StringComparer.Ordinal);
        var absent = new List<string>();
        foreach (var member in model.Members)
        {
            var name = fields.Take(Snake(member.Name, "field"), name => name == member.Name || !jsonNames.Contains(name));
            var isTag = tags.Contains((model, member.Name));
            lines.Add($"    {name}: {Field(isTag ? AsTag(member) : member, name)}");
            if (member.MayBeAbsent && !isTag)
                absent.Add($"{Quote(name)}: {(member.Shape.AllowsNull ? "True" : "False")}");
        }
        if (absent.Count > 0)
            lines.Add($"    _optional: typing.ClassVar[dict[str, bool]] = {{{string.Join(", ", absent)}}}");
        if (lines.Count == start)
            lines.Add("    pass");
    }

    /// <summary>The class already says which case it is.</summary>
    private static Member AsTag(Member member) => member with { IsRequired = false, Default = ((Literals)member.Shape).Values[0] };

    private string Field(Member member, string name)
    {
        var arguments = new List<string>();
        var constant = member switch
        {
            { MayBeAbsent: true } => "None",
            { Default: { } value } when member.Shape.HasConstant(value) => Literal(value),
            _ => null,
        };
        if (constant is null && member.Default is not null)
            arguments.Add($"default_factory=lambda: _json.loads({QuoteJson(member.Default)}), validate_default=True");
        if (name != member.Name)
            arguments.Add($"validation_alias={Quote(member.Name)}, serialization_alias={Quote(member.Name)}");
        if (member.Description is { } description)
            arguments.Add($"description={Quote(description)}");

        var type = TypeOf(member.MayBeAbsent ? member.Shape.WithNull() : member.Shape);
        if (arguments.Count == 0)
            return constant is null ? type : $"{type} = {constant}";
        return $"{type} = pydantic.Field({(constant is null ? "" : $"default={constant}, ")}{string.Join(", ", arguments)})";
    }

    private void WriteContract(TypedContract contract)
    {
        var source = contract.Source;
        var type = $"coordination.Contract[{TypeOf(contract.Input)}, {TypeOf(contract.Output)}]";
        lines.AddRange([
            "",
            $"{scope.Take(Snake(source.ShortName, "contract"))}: {type} = coordination.Contract(",
            $"    {Quote(source.Name)},",
            $"    {Argument(contract.Input)},",
            $"    {Argument(contract.Output)},",
        ]);
        if (source.OwnAgentType is { } agentType)
            lines.Add($"    agent_type={Quote(agentType)},");
        lines.AddRange([
            $"    input_schema=_json.loads({QuoteJson(source.Input)}),",
            $"    output_schema=_json.loads({QuoteJson(source.Output)}),",
            ")",
        ]);

        // A type checker takes only a class for a `type`.
        string Argument(Shape shape) => shape is Named { Target.Cases: null } ? TypeOf(shape) : $"_untyped({TypeOf(shape)})";
    }

    private string TypeOf(Shape shape) =>
        shape switch
        {
            Named named => names[named.Target],
            OrNull nullable => $"{TypeOf(nullable.Inner)} | None",
            ListOf list => $"list[{TypeOf(list.Item)}]",
            MapOf map => $"dict[str, {TypeOf(map.Value)}]",
            TupleOf tuple => $"tuple[{List(tuple.Items, TypeOf)}]",
            Literals literals => $"typing.Literal[{List(literals.Values, Literal)}]",
            Limited limited => $"typing.Annotated[{TypeOf(limited.Inner)}, pydantic.Field({List(limited.Limits, Limit)})]",
            Scalar { IsInteger: true } => "int",
            Scalar { Kind: ScalarKind.Number or ScalarKind.Decimal } => "float",
            Scalar { Kind: ScalarKind.Null } => "None",
            Scalar { Kind: ScalarKind.Boolean } => "bool",
            Scalar { Kind: ScalarKind.Text } => "str",
            Scalar { Kind: ScalarKind.Uuid } => "_uuid.UUID",
            Scalar { Kind: ScalarKind.Date } => "_datetime.date",
            Scalar { IsTime: true } time => $"_{time.Kind}",
            _ => "typing.Any",
        };

    private static string Limit((string Keyword, JsonElement Value) limit) =>
        limit.Keyword switch
        {
            "minimum" => $"ge={Literal(limit.Value)}",
            "maximum" => $"le={Literal(limit.Value)}",
            "exclusiveMinimum" => $"gt={Literal(limit.Value)}",
            "exclusiveMaximum" => $"lt={Literal(limit.Value)}",
            "minLength" or "minItems" => $"min_length={Literal(limit.Value)}",
            "maxLength" or "maxItems" => $"max_length={Literal(limit.Value)}",
            _ => $"pattern=_re.compile({Literal(limit.Value)})",
        };

    private static string Literal(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Null => "None",
            JsonValueKind.True => "True",
            JsonValueKind.False => "False",
            _ => Constant(value),
        };
}
