using System.Reflection;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage.ValueConversion;

namespace Coordination.Persistence;

/// <summary>Where the properties of a saga type are stored.</summary>
internal sealed record SagaTable<TSaga>(string Name, IReadOnlyList<SagaColumn> Columns)
    where TSaga : class
{
    /// <summary>As an EF Core model maps it.</summary>
    public static SagaTable<TSaga> Of(IModel model)
    {
        var entity =
            model.FindEntityType(typeof(TSaga))
            ?? throw new InvalidOperationException($"{typeof(TSaga).Name} is not mapped. Add it to the DbContext of a schema module.");
        var store = StoreObjectIdentifier.Table(entity.GetTableName()!, entity.GetSchema());
        return new(store.Name, [.. entity.GetProperties().Where(p => !p.IsShadowProperty()).Select(p => Column(p, store))]);
    }

    /// <summary>
    /// As a module's model maps it when nothing is converted or renamed but the key. This needs no model, and EF Core takes most of a second to build its first.
    /// </summary>
    public static SagaTable<TSaga> Plain(string name, string key, IReadOnlyCollection<string> writtenOnce) =>
        new(
            name,
            [
                .. typeof(TSaga)
                    .GetProperties()
                    .OrderBy(p => p.Name != "CorrelationId")
                    .ThenBy(p => p.Name, StringComparer.Ordinal)
                    .Select(p => new SagaColumn(
                        p,
                        p.Name == "CorrelationId" ? key : SnakeCaseNames.Of(p.Name),
                        writtenOnce.Contains(p.Name, StringComparer.Ordinal)
                    )),
            ]
        );

    private static SagaColumn Column(IProperty property, StoreObjectIdentifier store)
    {
        var member =
            property.PropertyInfo
            ?? throw new InvalidOperationException($"{typeof(TSaga).Name}.{property.Name} must be a property with getter and setter.");
        var type = Nullable.GetUnderlyingType(property.ClrType) ?? property.ClrType;
        return new(member, property.GetColumnName(store) ?? property.Name, property.GetAfterSaveBehavior() == PropertySaveBehavior.Ignore)
        {
            // Guids and times are bound by kind, whatever conversion the provider's model uses for them.
            Converter = type == typeof(Guid) || type == typeof(DateTimeOffset) ? null : property.GetTypeMapping().Converter,
            IsJson = property.GetColumnType() is "jsonb" or "json",
        };
    }
}

/// <summary>One stored property of a saga.</summary>
/// <param name="Property">Of the saga's type.</param>
/// <param name="Name">Of the column.</param>
/// <param name="IsWrittenOnce">Only an insertion writes it.</param>
internal sealed record SagaColumn(PropertyInfo Property, string Name, bool IsWrittenOnce)
{
    public ValueConverter? Converter { get; init; }

    public bool IsJson { get; init; }
}
