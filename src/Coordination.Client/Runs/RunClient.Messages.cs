using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Workers;

public sealed partial class RunClient
{
    private readonly MessageSender messages;

    /// <summary>
    /// Sends a message to a run. It is stored until one of the run's steps receives it, and wakes a step that waits for it. The run may have been submitted only a moment
    /// ago. A team's login may send to the runs that it submitted and their child runs, and to a run that has dispatched a step to it and the runs above
    /// that one. A team for people may send to all runs of its tenant.
    /// </summary>
    /// <param name="runId">The run. Its parent and its child runs do not see the message.</param>
    /// <param name="name">The name under which agents receive it: 1 to 64 characters from a-z, 0-9, '-' and '_'.</param>
    /// <param name="payload">Up to 64 KB, serialized by the agents' JSON rules (camelCase).</param>
    /// <param name="id">
    /// Makes it safe to repeat the call: a run stores one message for each id. 1 to 100 printable ASCII characters. By default it is new; inside a step it is recorded, so
    /// that a replay sends nothing.
    /// </param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <exception cref="RunMessageException">The message was refused. <see cref="RunMessageException.Cause"/> says why.</exception>
    /// <exception cref="ArgumentException">The name or the id is invalid, or the payload cannot be written as JSON.</exception>
    public async Task<MessageReceipt> SendAsync(
        Guid runId,
        string name,
        object? payload,
        string? id = null,
        CancellationToken cancellationToken = default
    )
    {
        await CallerContext.Leave();
        var json = MessageJson(name, payload);
        return await CurrentStep.OnceAsync(
            $"sending of the message '{name}'",
            new
            {
                runId,
                payload,
                id,
            },
            recorded => SendJsonAsync(runId, name, json, payload?.GetType(), id ?? recorded?.ToString(), audit: null, cancellationToken),
            cancellationToken
        );
    }

    /// <summary>Sends a message. Unless it is a repeat, the audit entry commits with it.</summary>
    internal Task<MessageReceipt> SendWithAsync(
        Guid runId,
        string name,
        JsonElement? payload,
        string? id,
        Statement? audit,
        CancellationToken cancellationToken
    ) => SendJsonAsync(runId, name, MessageJson(name, payload), payload?.GetType(), id, audit, cancellationToken);

    private string MessageJson(string name, object? payload)
    {
        MessageRules.CheckName(name);
        return MessageRules.JsonOf(StoredValue.Write(payload, $"The payload of the message '{name}'", Checks.WarnOrRefuse));
    }

    private async Task<MessageReceipt> SendJsonAsync(
        Guid runId,
        string name,
        string json,
        Type? type,
        string? id,
        Statement? audit,
        CancellationToken cancellationToken
    )
    {
        id = CurrentStep.Value switch
        {
            null => id ?? $"{Guid.CreateVersion7()}",
            { MessageId: { } recorded } => recorded(id),
            _ => id ?? throw new ArgumentException("An Inline agent has no journal, so it must give its messages ids.", nameof(id)),
        };
        MessageRules.CheckId(id);
        await CurrentStep.FlushAsync();
        using var earlier = InputIdentity.EarlierForms(JsonElement.Parse(json), type ?? typeof(object)).GetEnumerator();
        while (true)
        {
            try
            {
                return await messages.SendAsync(new NewMessage(runId, id, name, json), audit, cancellationToken);
            }
            catch (RunMessageException refused) when (refused.Cause == MessageRefusal.IdConflict && earlier.MoveNext())
            {
                // The stored message may be this one, from before its type got an optional member.
                json = MessageRules.JsonOf(earlier.Current);
            }
        }
    }
}
