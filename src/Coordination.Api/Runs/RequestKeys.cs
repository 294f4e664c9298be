using System.Security.Cryptography;
using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Api;

/// <summary>The keyed hashes of a request's key and of its content.</summary>
internal sealed record RequestKey(string Id, string Content)
{
    /// <summary>The claims of answers are deleted by their time, so a later time keeps a key for that long.</summary>
    public TimeSpan Retention { get; init; } = TimeSpan.FromDays(90);

    /// <summary>Records that the request has taken effect. It changes no row if that is recorded already.</summary>
    public Sql Insertion => $"{Insert} DO NOTHING";

    /// <summary>Records the key, or keeps its recorded content and starts its retention again.</summary>
    public Sql Renewal => $"{Insert} DO UPDATE SET at = excluded.at";

    private Sql Insert =>
        $"INSERT INTO coordination.monitor_answer (subject, actor, at) VALUES ({Id}, {Content}, {Retention:fromNow}) ON CONFLICT (subject)";
}

/// <summary>Recognizes a repeated request that has no id of its own, such as an answer or a deletion. The keys share the table of <see cref="AnswerClaims"/>.</summary>
internal sealed class RequestKeys(ToolRunReads runReads, IUnitOfWorkFactory units)
{
    /// <param name="caller">The key belongs to this caller.</param>
    /// <param name="target">What the request changes. A key counts only there.</param>
    /// <param name="key">The caller's key.</param>
    /// <param name="content">What a repeat must match.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public async Task<RequestKey> OfAsync(Caller caller, string target, string key, string content, CancellationToken cancellationToken)
    {
        var secret = await runReads.SecretAsync(cancellationToken);
        return new RequestKey($"key:{Hash(caller.Requester, caller.Tenant, target, key)}", Hash(key, content));

        string Hash(params string?[] parts) =>
            Convert.ToHexStringLower(HMACSHA256.HashData(secret, JsonSerializer.SerializeToUtf8Bytes(parts)));
    }

    /// <exception cref="ToolRefusal">The key was used with other content.</exception>
    public async Task<bool> IsRepeatAsync(RequestKey key, CancellationToken cancellationToken) =>
        await ContentAsync(key, cancellationToken) switch
        {
            null => false,
            var content when content == key.Content => true,
            _ => throw new ToolRefusal(
                RefusalCode.KeyConflict,
                "This key or message id was used before for another request. Use a new one."
            ),
        };

    /// <summary>Returns the content that is recorded for a key; null if there is none.</summary>
    public async Task<string?> ContentAsync(RequestKey key, CancellationToken cancellationToken) =>
        await units.QueryAsync(
            $"SELECT actor FROM coordination.monitor_answer WHERE subject = {key.Id}",
            row => row.Text("actor"),
            cancellationToken
        )
            is [var content]
            ? content
            : null;

    /// <summary>Records a key. It renews an expired row, because the same commit would otherwise delete that row.</summary>
    public async Task RememberAsync(RequestKey key)
    {
        await using var work = units.Create();
        work.Execute(key.Renewal);
        work.Execute(AnswerClaims.SomeExpired);
        await work.CommitAsync(CancellationToken.None);
    }
}
