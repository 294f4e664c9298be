namespace Coordination.Store;

/// <summary>A store whose files belong to this process.</summary>
internal interface IPurgesFiles
{
    /// <summary>Rewrites the files without the remains of changed and deleted rows. Other writes wait meanwhile.</summary>
    Task PurgeAsync(CancellationToken cancellationToken);
}
