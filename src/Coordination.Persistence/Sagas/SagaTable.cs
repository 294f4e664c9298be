using System.Reflection;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage.ValueConversion;

namespace Coordination.Persistence;

/// <summary>Where the properties of a saga type are stored.</summary>
internal sealed record SagaTable<TSaga>(string Name, IReadOnlyList<SagaColumn> Columns)
    where TSaga : class
{
    /// <summary>A write-once property that a message's handler does not always need, and the SQL that reads it instead of its column.</summary>
    public (string Property, string Sql)? ReadForChange { get; init; }

    /// <summary>A table whose column <c>id</c> lists retired ids. Loading a saga also reports a <see cref="SagaTombstone"/> from it.</summary>
    public string? Tombstones { get; init; }

    /// <summary>Derives the table from an EF Core model.</summary>
    public static SagaTable<TSaga> Of(IModel model)
    {
        var entity =
            model.FindEntityType(typeof(TSaga))
            ?? throw new InvalidOperationException($"{typeof(TSaga).Name} is not mapped. Add it to the DbContext of a schema module.");
        var store = StoreObjectIdentifier.Table(entity.GetTableName()!, entity.GetSchema());
        return new(store.Name, [.. entity.GetProperties().Where(p => !p.IsShadowProperty()).Select(p => Column(p, store))]);
    }

    /// <summary>Derives the table by convention, for a saga with no conversions and no renamed column except the key. This avoids building an EF
    /// Core model; the first one takes most of a second.</summary>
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
/// <param name="Property">The property of the saga type.</param>
/// <param name="Name">The column name.</param>
/// <param name="IsWrittenOnce">Only an insertion writes it.</param>
internal sealed record SagaColumn(PropertyInfo Property, string Name, bool IsWrittenOnce)
{
    public ValueConverter? Converter { get; init; }

    public bool IsJson { get; init; }
}

/// <summary>A payload of the consume context: the saga has no row, and its id must not be used again.</summary>
internal sealed class SagaTombstone;
