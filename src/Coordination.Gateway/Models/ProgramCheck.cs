using System.Text.Json.Nodes;
using Coordination.Contracts;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>Has the program's check function judge the answers to one request. The engine repairs, falls back and records the verdict.</summary>
internal sealed class ProgramCheck(RemoteRequest request, WireRequest wire, string? userAgent)
{
    private const int LimitSeconds = 30;

    private EffectSession Session => request.Context.Session;

    /// <summary>A check that gives no verdict ends the attempt, whatever the agent catches.</summary>
    public async Task<RemoteVerdict> JudgeAsync(ChatResponse response, CancellationToken cancellationToken)
    {
        var answer = FinalAnswer.In(response, wire, wire.OutputFunctions(userAgent).Concat(request.Json.Texts("outputTools")));
        if (answer is null)
        {
            return new(IsFinal: false);
        }

        var problem = StructuredAnswers.RecordedProblem(response) ?? answer.Problem;
        return new(IsFinal: true, problem ?? await CallAsync(answer.Text, response, cancellationToken));
    }

    private async Task<string?> CallAsync(string text, ChatResponse response, CancellationToken cancellationToken)
    {
        var value = new JsonObject { ["text"] = text, ["finishReason"] = (response.FinishReason ?? ChatFinishReason.Stop).Value };
        foreach (var (name, given) in new[] { ("model", response.ModelId), ("agent", request.Json.TextOrNull("agent")) })
        {
            if (given is not null)
            {
                value[name] = given;
            }
        }

        var stop = Session.Scheduler.Current.Scope.Stop;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stop);
        limit.CancelAfter(TimeSpan.FromSeconds(LimitSeconds));
        try
        {
            return await request.CheckAnswerAsync(value, limit.Token);
        }
        catch (Exception error)
            when (!(cancellationToken.IsCancellationRequested || stop.IsCancellationRequested || request.Execution.Program.IsClosed))
        {
            throw Session.Suspension.Raise(
                limit.IsCancellationRequested
                    ? new TransientFailure(
                        $"The check of a model's answer has not returned within {LimitSeconds} seconds.",
                        ReasonCode.DeadlineExceeded
                    )
                    : error
            );
        }
    }
}
