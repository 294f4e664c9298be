using System.Data.Common;

namespace Coordination.Store;

/// <summary>Lets a client fail at once, where the host would only turn the message into a dead letter.</summary>
internal static class PeopleRight
{
    /// <summary>Throws <see cref="TeamRightException"/> under the login of a team that is no team for people.</summary>
    public static async Task RequireAsync(IUnitOfWorkFactory units, CancellationToken cancellationToken)
    {
        if (units.Dialect.TeamLogin is null)
        {
            return;
        }

        try
        {
            // Only a team for people may read this view.
            await units.QueryAsync($"SELECT 1 FROM coordination.own_question LIMIT 0", _ => true, cancellationToken).ConfigureAwait(false);
        }
        catch (DbException error) when (units.Dialect.IsMissingTable(error))
        {
            // The schema is older than this client, so only the host can decide.
        }
    }
}
