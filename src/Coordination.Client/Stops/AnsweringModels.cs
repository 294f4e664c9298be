using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// Resolves a stop under the name that a model gives in its answers (<c>gpt-4.1-2025-04-14</c>) to the names that agents request (<c>gpt-4.1</c>, or a
/// deployment's name). The journal shows the former, and a call knows only the latter before it is made.
/// </summary>
internal sealed partial class AnsweringModels(IUnitOfWorkFactory units, TimeProvider time)
{
    private const int MaxAnswers = 200;
    private static readonly TimeSpan CacheTime = TimeSpan.FromSeconds(10);
    private readonly ConcurrentDictionary<string, (long ReadAt, IReadOnlyList<string> Scopes)> cache = new(StringComparer.Ordinal);

    /// <summary>Whether the stopped scope covers a call with the given scopes, because the call's model responds under the stopped name.</summary>
    public async Task<bool> CoversAsync(string stopped, string scopes, CancellationToken cancellationToken)
    {
        if (StopScopes.ModelIn(stopped) is not { } name)
        {
            return false;
        }

        if (!cache.TryGetValue(name, out var known) || time.GetElapsedTime(known.ReadAt) >= CacheTime)
        {
            // Keep earlier matches: while the stop pauses the model, its responses drop out of the recent journal rows that are searched.
            cache[name] = known = (time.GetTimestamp(), [.. (await RequestedAsync(name, cancellationToken)).Union(known.Scopes ?? [])]);
        }

        return known.Scopes.Any(scope => scopes.Contains(StopScopes.Line(scope), StringComparison.Ordinal));
    }

    private async Task<IEnumerable<string>> RequestedAsync(string name, CancellationToken cancellationToken)
    {
        var none = "{}"u8.ToArray();
        var requests = await units.QueryAsync(
            $"""
            SELECT DISTINCT COALESCE(substr(i.args, 1, {ModelAddress.MaxBytes:literal}), {none}) AS address
            FROM (SELECT run_id, effect_key FROM (SELECT run_id, effect_key, model FROM coordination.effect_journal ORDER BY run_id DESC, seq DESC
              LIMIT {KnownNames.RecentRows:literal}) AS j WHERE model = {name} LIMIT {MaxAnswers:literal}) AS o
            JOIN coordination.effect_journal AS i ON i.run_id = o.run_id AND i.effect_key = o.effect_key
              AND i.kind = {JournalKind.InSql.IntentKind}
            """,
            row => ModelAddress.In(row.Bytes("address"))?.Names.FirstOrDefault(),
            cancellationToken
        );
        // A client that names neither model nor provider cannot be told from any other.
        var scopes = requests.Select(requested => requested is null ? StopScopes.Tool(JournalKind.ModelName) : StopScopes.Model(requested));
        // A worker of another team, or one that starts later, may find no such response in the journal.
        return Undated(name) is { } undated ? scopes.Append(StopScopes.Model(undated)) : scopes;
    }

    /// <summary>Returns a model's name without the date of its version; null if it has none.</summary>
    public static string? Undated(string name) => Dated().Match(name) is { Success: true } dated ? dated.Groups["model"].Value : null;

    [GeneratedRegex(@"^(?<model>.+)[-@]\d{4}-?\d{2}-?\d{2}$", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex Dated();
}
