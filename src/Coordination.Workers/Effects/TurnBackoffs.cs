using System.Runtime.ExceptionServices;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// By default function invocation catches a tool's exception, runs the turn's other calls and tells the model "Function failed". A backoff is no
/// failure, and the agent's own code has not seen it. It is thrown again at the turn's later effects and at the next call of the model, so it ends the
/// conversation and reaches the agent, which may catch it or let it suspend the step.
/// </summary>
internal sealed class TurnBackoffs(StepFailures failures)
{
    private readonly Lock gate = new();
    private readonly List<(EffectFailure Backoff, FunctionInvocationContext Call)> backoffs = [];

    /// <summary>Notes an error of the current tool call, if it is a backoff.</summary>
    public void Note(Exception error)
    {
        if (FunctionInvokingChatClient.CurrentContext is { } call && StepRest.PutOff(error) is { } backoff)
        {
            lock (gate)
            {
                backoffs.Add((backoff, call));
            }
        }
    }

    /// <summary>Throws the backoff of an earlier call in the current turn, on which the current call may depend.</summary>
    public void ThrowIfEarlierInTurn()
    {
        if (FunctionInvokingChatClient.CurrentContext is { } now && EffectScope.Current is null)
        {
            lock (gate)
            {
                ThrowFirstOpen(
                    backoffs
                        .Where(one => ReferenceEquals(one.Call.Messages, now.Messages) && one.Call.Iteration == now.Iteration)
                        .Where(one => one.Call.FunctionCallIndex < now.FunctionCallIndex)
                        .Select(one => one.Backoff)
                );
            }
        }
    }

    /// <summary>Throws a backoff that a prompt reports as the result of a tool call.</summary>
    public void ThrowIfToldIn(IList<ChatMessage> prompt) =>
        ThrowFirstOpen(
            prompt
                .Reverse()
                .TakeWhile(message => message.Role == ChatRole.Tool)
                .SelectMany(message => message.Contents)
                .Select(content => content is FunctionResultContent { Exception: { } error } ? StepRest.PutOff(error) : null)
                .OfType<EffectFailure>()
        );

    private void ThrowFirstOpen(IEnumerable<EffectFailure> candidates)
    {
        if (candidates.FirstOrDefault(failures.IsOpen) is { } backoff)
        {
            ExceptionDispatchInfo.Throw(backoff);
        }
    }
}
