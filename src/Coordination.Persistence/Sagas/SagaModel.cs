using Microsoft.EntityFrameworkCore;

namespace Coordination.Persistence;

/// <summary>The EF Core model one saga type is mapped in, and the SQL made from it once.</summary>
internal sealed class SagaModel<TSaga>
    where TSaga : class
{
    private readonly Func<DbContext> create;
    private readonly Lazy<SagaMap<TSaga>> map;

    /// <param name="create">Makes a context with the model.</param>
    /// <param name="dialect">The database's SQL dialect.</param>
    /// <param name="table">A precomputed mapping, or null to derive it from the model.</param>
    public SagaModel(Func<DbContext> create, SqlDialect dialect, SagaTable<TSaga>? table)
    {
        this.create = create;
        map = new Lazy<SagaMap<TSaga>>(() => new SagaMap<TSaga>(table ?? Modelled(), dialect));
    }

    public SagaMap<TSaga> Map => map.Value;

    /// <summary>A context for queries; the caller disposes it.</summary>
    public DbContext CreateContext() => create();

    private SagaTable<TSaga> Modelled()
    {
        using var db = create();
        return SagaTable<TSaga>.Of(db.Model);
    }
}
