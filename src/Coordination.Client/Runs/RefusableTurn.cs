using System.Text.Json;

namespace Coordination.Client;

/// <summary>
/// The result of a message that a busy conversation may refuse. A step's history keeps it, because a replay would repeat a call that has thrown, and the
/// conversation may be free by then.
/// </summary>
/// <param name="RunId">The run of the new turn, or of the open one.</param>
/// <param name="RefusedByTurn">The number of the open turn; null if the message was accepted.</param>
internal sealed record RefusableTurn(Guid RunId, int? RefusedByTurn)
{
    /// <summary>Sends the message once for the current step, if there is one, and returns its run.</summary>
    /// <exception cref="ConversationException">The message is refused, or was refused in an earlier execution of the step.</exception>
    public static async Task<Guid> OnceAsync(string name, object arguments, Func<Task<Guid>> send, CancellationToken cancellationToken)
    {
        var result = await CurrentStep.OnceAsync($"{name}, unless it is busy", arguments, _ => TryAsync(send), cancellationToken);
        return result.RefusedByTurn is { } open ? throw ConversationRules.Busy(open, result.RunId) : result.RunId;
    }

    /// <summary>Whether the recorded result of a step's command is such a refusal.</summary>
    public static bool IsRefusal(JsonElement? result) => result?.At("refusedByTurn").ValueKind == JsonValueKind.Number;

    private static async Task<RefusableTurn> TryAsync(Func<Task<Guid>> send)
    {
        try
        {
            return new(await send(), null);
        }
        catch (ConversationException busy) when (busy is { OpenRunId: { } runId, OpenTurn: { } number })
        {
            return new(runId, number);
        }
    }
}
