using System.Globalization;
using System.Linq.Expressions;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client;

/// <summary>A place in the output of a step, as an expression such as <c>pay.Output.Lines[0].Id</c> names it.</summary>
/// <param name="Step">The step.</param>
/// <param name="Pointer">The JSON pointer into its output.</param>
/// <param name="Type">The type that the value is written as.</param>
/// <param name="Converter">The type of the member's own JSON converter, if it has one.</param>
internal sealed record OutputPath(IStepHandle Step, string Pointer, Type Type, Type? Converter = null)
{
    /// <summary>Whether the expression uses the output of a step anywhere.</summary>
    public static bool IsIn(Expression expression)
    {
        var search = new OutputSearch();
        search.Visit(expression);
        return search.IsFound;
    }

    /// <exception cref="NotSupportedException">The expression computes something, or names a member that the JSON of the output may lack.</exception>
    public static OutputPath Of(Expression expression) =>
        expression switch
        {
            MemberExpression { Expression: { } handle } access when IsOutput(access) && !IsIn(handle) => new(
                ValueOf(handle) as IStepHandle ?? throw new NotSupportedException("the step is null"),
                "",
                access.Type
            ),
            MemberExpression { Expression: { } owner, Member.Name: "Value" } when Nullable.GetUnderlyingType(owner.Type) is not null => Of(
                owner
            ),
            MemberExpression { Expression: { } owner } access => Of(owner).Member(access.Member),
            BinaryExpression { NodeType: ExpressionType.ArrayIndex } item when !IsIn(item.Right) => Of(item.Left).Item(ValueOf(item.Right)),
            MethodCallExpression { Method.Name: "get_Item", Object: { } owner, Arguments: [var key] } when !IsIn(key) => Of(owner)
                .Item(ValueOf(key)),
            UnaryExpression { NodeType: ExpressionType.Convert or ExpressionType.ConvertChecked } cast
                when Of(cast.Operand) is var operand && operand.Fits(cast.Type) => operand,
            _ => throw new NotSupportedException("a plan can copy a member of an output, but cannot compute with it or nest it"),
        };

    /// <summary>Evaluates an expression that uses no output.</summary>
    public static object? ValueOf(Expression expression) =>
        Expression.Lambda<Func<object?>>(Expression.Convert(expression, typeof(object))).Compile(preferInterpretation: true)();

    public static JsonTypeInfo ContractOf(Type type) => AgentJson.Options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);

    /// <summary>The value of <c>inputFrom</c>.</summary>
    public string Source => Pointer.Length == 0 ? Step.Id : $"{Step.Id}#{Pointer}";

    public OutputPath Member(MemberInfo member)
    {
        var written = Converter is null
            ? ContractOf(Type).Properties.FirstOrDefault(one => (one.AttributeProvider as MemberInfo)?.Name == member.Name)
            : null;
        return written is { Get: not null, ShouldSerialize: null, IsExtensionData: false }
            ? new(Step, JsonPointer.Append(Pointer, written.Name), written.PropertyType, written.CustomConverter?.GetType())
            : throw new NotSupportedException($"{member.Name} is not always a member of the output's JSON");
    }

    /// <summary>Whether the agent reads the same value if the JSON at this place fills a member of the given type.</summary>
    public bool Fits(Type target)
    {
        var (from, to) = (ContractOf(Type), ContractOf(target));
        return from.Type == to.Type
            || IsWidening(from.Type, to.Type)
            || (
                from.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary
                && (from.Kind, from.KeyType, from.ElementType) == (to.Kind, to.KeyType, to.ElementType)
            );
    }

    private OutputPath Item(object? key) =>
        (Converter is null ? ContractOf(Type) : null, key) switch
        {
            ({ Kind: JsonTypeInfoKind.Enumerable, ElementType: { } item }, int index and >= 0) => new(
                Step,
                JsonPointer.Append(Pointer, index.ToString(CultureInfo.InvariantCulture)),
                item
            ),
            ({ Kind: JsonTypeInfoKind.Dictionary, ElementType: { } item }, string name) => new(
                Step,
                JsonPointer.Append(Pointer, name),
                item
            ),
            _ => throw new NotSupportedException("only an index of a list, or a string key of a dictionary, can select an item"),
        };

    private static bool IsWidening(Type from, Type to) =>
        (from == typeof(byte) || from == typeof(short) || from == typeof(int))
            ? to == typeof(int) || to == typeof(long) || to == typeof(double) || to == typeof(decimal)
            : from == typeof(long) && to == typeof(decimal);

    private static bool IsOutput(MemberExpression access) =>
        access.Member is { Name: nameof(StepHandle<>.Output), DeclaringType: { } owner } && owner.IsAssignableTo(typeof(IStepHandle));

    private sealed class OutputSearch : ExpressionVisitor
    {
        public bool IsFound { get; private set; }

        protected override Expression VisitMember(MemberExpression node)
        {
            IsFound |= IsOutput(node);
            return base.VisitMember(node);
        }
    }
}
