namespace Coordination.Store;

/// <summary>Work that <see cref="SchemaMigrator"/> does after the migrations, because it depends on what the database holds.</summary>
internal interface ISchemaFollowUp
{
    /// <summary>The steps that are still to be done. The tables may be missing or out of date.</summary>
    Task<IReadOnlyList<SchemaStep>> PendingAsync(CancellationToken cancellationToken);

    /// <summary>Does one pending step. It can be repeated after a failure.</summary>
    Task ApplyAsync(SchemaStep step, CancellationToken cancellationToken);
}
