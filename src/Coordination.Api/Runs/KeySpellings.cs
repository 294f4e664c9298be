using Coordination.AspNetCore;

namespace Coordination.Api;

/// <summary>
/// Makes a bare and a quoted <c>Idempotency-Key</c> one key. What a request creates is stored under the key as it was sent, as in earlier releases. So:
/// 1. a request takes the spelling under which something is stored;
/// 2. otherwise the first request records its spelling, and the others take that one, because what it creates may not be visible yet.
/// </summary>
internal sealed class KeySpellings(RequestKeys keys)
{
    private const string Bare = "bare";
    private const string Quoted = "quoted";

    /// <summary>As long as a submission may wait for a host.</summary>
    private static readonly TimeSpan Retention = TimeSpan.FromDays(7);

    /// <summary>Whether a header's value has a spelling that can be stored. Quotes and escapes do not count.</summary>
    public static bool IsValid(string sent) => Of(sent).Count > 0;

    /// <summary>Returns the spelling that a request must use. An invalid key is returned as it is.</summary>
    /// <param name="caller">The key belongs to this caller.</param>
    /// <param name="target">What the request changes. A key counts only there.</param>
    /// <param name="sent">The header's value.</param>
    /// <param name="isStored">Whether the target has something under a spelling.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public async Task<string> ChooseAsync(
        Caller caller,
        string target,
        string sent,
        Func<string, Task<bool>> isStored,
        CancellationToken cancellationToken
    )
    {
        // The server has made this key for a request without one, and so knows its spelling.
        if (IdempotencyHeader.KeyOf(sent) is var bare && ToolRequest.IsGenerated(bare))
            return bare;
        var spellings = Of(sent);
        if (spellings is not [_, var other])
            return spellings.FirstOrDefault(sent);
        if (await Task.WhenAll(isStored(sent), isStored(other)) is [var hasSent, var hasOther] && (hasSent || hasOther))
            return hasSent ? sent : other;
        var own = IdempotencyHeader.IsQuoted(sent) ? Quoted : Bare;
        var key = await keys.OfAsync(caller, $"spelling {target}", IdempotencyHeader.KeyOf(sent), "", cancellationToken);
        await keys.RememberAsync(key with { Content = own, Retention = Retention });
        return await keys.ContentAsync(key, cancellationToken) == own ? sent : other;
    }

    private static List<string> Of(string sent) =>
        [
            .. new[] { sent, IdempotencyHeader.OtherSpelling(sent) }
                .OfType<string>()
                .Where(one => one.Length is > 0 and <= ToolCall.MaxKeyLength),
        ];
}
