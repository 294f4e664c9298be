using System.Text.Json;

namespace Coordination.Client;

/// <summary>
/// Checks a value that is declared as <see cref="object"/>, whose reader chooses a type. Anonymous objects, collections of objects and iterators only spell
/// JSON, so nobody reads them back as they are. Each part in them is checked as the type that it has. Pure.
/// </summary>
internal static class UntypedValue
{
    public static IEnumerable<ValueLoss> LossesOf(object? value, Type type, string pointer, JsonSerializerOptions reading)
    {
        if (value is null || value.GetType() == typeof(object))
        {
            return [];
        }

        var contract = MemberAccess.ContractOf(type == typeof(object) ? value.GetType() : type);
        if (PlainValues.IsAnonymous(contract.Type))
        {
            return contract.Properties.SelectMany(member =>
                LossesOf(member.Get!(value), member.PropertyType, JsonPointer.Append(pointer, member.Name), reading)
            );
        }

        if (
            contract.ElementType is { } item
            && (contract.CreateObject is null || IsUntyped(item))
            && MemberAccess.ComparerOf(value) is null
        )
        {
            return MemberAccess
                .EntriesOf(value, contract)
                .SelectMany(entry => LossesOf(entry.Value, item, $"{pointer}/{(contract.KeyType is null ? entry.Key : "*")}", reading));
        }

        return ValueLoss
            .Of(value, contract.Type, WholeJson.BytesOf(value, contract.Type, allowsNulls: true), reading, isUntyped: false)
            .Select(loss => new ValueLoss(loss.Kind, pointer + loss.Member, typeof(object)));
    }

    private static bool IsUntyped(Type type) =>
        type == typeof(object)
        || PlainValues.IsAnonymous(type)
        || (type.HasElementType ? IsUntyped(type.GetElementType()!) : type.GenericTypeArguments.Any(IsUntyped));
}
