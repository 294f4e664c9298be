using System.Reflection;
using System.Reflection.Emit;

namespace Coordination.Client;

/// <summary>Reads a constructor's intermediate language, to learn whether the initializers of its type can depend on an argument. Pure.</summary>
internal static class ConstructorCode
{
    private static readonly Dictionary<short, OpCode> Codes = typeof(OpCodes)
        .GetFields()
        .Select(field => (OpCode)field.GetValue(null)!)
        .ToDictionary(code => code.Value);

    /// <summary>Whether the constructor stores each of these parameters in one field, and otherwise reads neither them nor its instance.</summary>
    public static bool OnlyStores(ConstructorInfo constructor, IEnumerable<int> parameters)
    {
        var code = Read(constructor.GetMethodBody()?.GetILAsByteArray() ?? []).ToList();
        // The instance is loaded once for each field, and once for the base constructor.
        return code.Count(one => one.Argument == 0) == code.Count(one => one.Code == OpCodes.Stfld) + 1
            && parameters.All(position =>
                code.Index().Where(one => one.Item.Argument == position + 1).ToList() is [var load]
                && code[load.Index + 1].Code == OpCodes.Stfld
            );
    }

    private static IEnumerable<(OpCode Code, int? Argument)> Read(byte[] body)
    {
        for (var at = 0; at < body.Length; )
        {
            var code = Codes[body[at] == OpCodes.Prefix1.Value ? (short)((body[at] << 8) | body[at + 1]) : body[at]];
            at += code.Size;
            int? argument =
                code.Value >= OpCodes.Ldarg_0.Value && code.Value <= OpCodes.Ldarg_3.Value ? code.Value - OpCodes.Ldarg_0.Value
                : code == OpCodes.Ldarg_S || code == OpCodes.Ldarga_S ? body[at]
                : null;
            yield return (code, argument);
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
