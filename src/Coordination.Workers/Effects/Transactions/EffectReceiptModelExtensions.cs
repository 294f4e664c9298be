using Coordination.Workers;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Prepares an application's <see cref="DbContext"/> for <c>AgentContext.Transaction</c>.</summary>
public static class EffectReceiptModelExtensions
{
    /// <summary>Adds the table <c>coordination_effect_receipt</c>, which has one row for each transaction of an agent. The application's migrations create it.</summary>
    public static ModelBuilder AddEffectReceipts(this ModelBuilder modelBuilder)
    {
        ArgumentNullException.ThrowIfNull(modelBuilder);
        return modelBuilder.SharedTypeEntity<Dictionary<string, object>>(
            EffectReceipts.Entity,
            receipt =>
            {
                receipt.ToTable("coordination_effect_receipt");
                receipt.Property<string>(EffectReceipts.Key).HasColumnName("effect_key").HasMaxLength(64);
                receipt.Property<DateTimeOffset>(EffectReceipts.CreatedAt).HasColumnName("created_at");
                receipt.HasKey(EffectReceipts.Key);
            }
        );
    }
}
