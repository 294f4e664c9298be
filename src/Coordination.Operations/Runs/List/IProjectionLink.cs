using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>The exclusive right to maintain the run list, and the connection for it. A process that loses the connection loses the right.</summary>
internal interface IProjectionLink : IQueries, IAsyncDisposable
{
    /// <summary>Runs the statements in one transaction. A database crash may lose the commit; the changes are then projected again.</summary>
    Task WriteAsync(IReadOnlyList<Statement> statements, CancellationToken cancellationToken);
}
