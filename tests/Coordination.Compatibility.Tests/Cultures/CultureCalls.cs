using System.Globalization;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using System.Text;

namespace Coordination.Compatibility.Tests.Cultures;

/// <summary>Finds, in compiled code, the calls that format, parse, compare or sort by the current culture.</summary>
internal static class CultureCalls
{
    private const BindingFlags Declared =
        BindingFlags.DeclaredOnly | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;

    private static readonly Dictionary<short, OpCode> Codes = typeof(OpCodes)
        .GetFields()
        .Select(f => (OpCode)f.GetValue(null)!)
        .ToDictionary(c => c.Value);

    private static readonly Type[] Localized =
    [
        typeof(short),
        typeof(int),
        typeof(long),
        typeof(float),
        typeof(double),
        typeof(decimal),
        typeof(System.Numerics.BigInteger),
        typeof(DateTime),
        typeof(DateTimeOffset),
        typeof(DateOnly),
        typeof(TimeOnly),
    ];

    /// <summary>Skips generated code, which includes the text of records and anonymous types.</summary>
    public static IEnumerable<(MethodBase Caller, MethodBase Called)> In(Assembly assembly) =>
        from type in assembly.GetTypes()
        where !type.Name.Contains("AnonymousType", StringComparison.Ordinal) && !IsGenerated(type)
        from caller in type.GetMethods(Declared).Concat<MethodBase>(type.GetConstructors(Declared))
        where !(caller.Name == "PrintMembers" && caller.IsDefined(typeof(CompilerGeneratedAttribute)))
        from call in Calls(caller)
        where call.Target.Namespace?.StartsWith("System", StringComparison.Ordinal) == true && UsesCulture(call.Target, call.Method)
        select (caller, call.Method);

    private static bool UsesCulture(Type target, MethodBase method)
    {
        var parameters = method.GetParameters().Select(p => p.ParameterType).ToArray();
        if (parameters.Any(ChoosesCulture))
            return false;
        var first = parameters.FirstOrDefault();
        var item = (method.IsGenericMethod ? method.GetGenericArguments() : target.GenericTypeArguments).LastOrDefault();
        return method.Name switch
        {
            "ToString" when target == typeof(Convert) => parameters.Length == 1,
            _ when target == typeof(Convert) => first == typeof(string)
                && parameters.Length == 1
                && IsLocalized(((MethodInfo)method).ReturnType),
            "ToString" or "Parse" or "TryParse" => IsLocalized(target),
            "ToLower" or "ToUpper" or "Format" or "AppendFormat" => target == typeof(string)
                || target == typeof(char)
                || target == typeof(StringBuilder),
            "StartsWith" or "EndsWith" or "IndexOf" or "LastIndexOf" or "Compare" => target == typeof(string) && first == typeof(string),
            "CompareTo" => HasText(target),
            "Join" or "Concat" or "AppendJoin" => (target == typeof(string) || target == typeof(StringBuilder)) && IsLocalized(item),
            "Append" or "Write" or "WriteLine" => (target == typeof(StringBuilder) || target == typeof(TextWriter)) && IsLocalized(first),
            "Order"
            or "OrderDescending"
            or "OrderBy"
            or "OrderByDescending"
            or "ThenBy"
            or "ThenByDescending"
            or "Sort"
            or "BinarySearch"
            or "Min"
            or "Max"
            or "MinBy"
            or "MaxBy" => target != typeof(Queryable) && HasText(item) && !IsLocalized(((MethodInfo)method).ReturnType),
            ".ctor" when target.Name.StartsWith("Sorted", StringComparison.Ordinal) => HasText(
                target.GenericTypeArguments.FirstOrDefault()
            ),
            ".ctor" => target.Assembly == typeof(string).Assembly && target.IsDefined(typeof(InterpolatedStringHandlerAttribute)),
            _ => false,
        };
    }

    private static bool IsGenerated(Type type) =>
        type.IsDefined(typeof(System.CodeDom.Compiler.GeneratedCodeAttribute))
        || type.Namespace == "Microsoft.AspNetCore.OpenApi.Generated";

    private static bool ChoosesCulture(Type type) =>
        type == typeof(IFormatProvider)
        || type == typeof(CultureInfo)
        || type == typeof(StringComparison)
        || type.Name is "IComparer`1" or "Comparison`1";

    private static bool IsLocalized(Type? type) => type is not null && Localized.Contains(Nullable.GetUnderlyingType(type) ?? type);

    private static bool HasText(Type? type) =>
        type == typeof(string) || (typeof(ITuple).IsAssignableFrom(type) && type!.GenericTypeArguments.Any(HasText));

    private static IEnumerable<(Type Target, MethodBase Method)> Calls(MethodBase caller)
    {
        var body = caller.GetMethodBody()?.GetILAsByteArray() ?? [];
        var ofType = caller.DeclaringType!.GetGenericArguments();
        var ofMethod = caller.IsGenericMethod ? caller.GetGenericArguments() : null;
        Type? constrained = null;
        for (var at = 0; at < body.Length; )
        {
            var code = Codes[body[at] == 0xFE ? unchecked((short)(0xFE00 | body[at + 1])) : body[at]];
            at += code.Size;
            if (code.OperandType == OperandType.InlineMethod)
            {
                var method = caller.Module.ResolveMethod(BitConverter.ToInt32(body, at), ofType, ofMethod)!;
                yield return (constrained ?? method.DeclaringType!, method);
            }
            constrained = code == OpCodes.Constrained ? caller.Module.ResolveType(BitConverter.ToInt32(body, at), ofType, ofMethod) : null;
            at += code.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(body, at)),
                _ => 4,
            };
        }
    }
}
