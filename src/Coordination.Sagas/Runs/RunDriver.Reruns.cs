using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using MassTransit;

namespace Coordination.Sagas.Runs;

// Starting a run from an ended one: a rerun from a step, or a continuation.
public sealed partial class RunDriver
{
    /// <summary>Handles a request to run again from a step whose new run is not stored yet.</summary>
    internal async Task StartAgainAsync(BehaviorContext<RunSaga, SubmitRerun> context)
    {
        var (request, delivery) = (context.Message, RunDelivery.Of(context));
        using var span = SagaSpan.Start(Wire.RunsEndpoint, request, delivery.Cause, own: null, ("coordination.run_id", request.RunId));
        context.Saga.IsNothing = true;
        var (rerun, submitter, faults) = await RerunStore.CheckAsync(request, delivery);
        if (rerun is null)
        {
            Reject(request.RunId, parent: null, faults, delivery, span);
            return;
        }
        var onBehalf = await OnBehalfAsync(submitter, delivery);
        switch (await admission.CheckAsync(rerun.Submission, onBehalf))
        {
            case SubmissionVerdict.Start start:
                context.Saga.IsNothing = false;
                RerunStore.Start(delivery.Work, rerun);
                await OncePerGuards.ReleaseReversedAsync(delivery.Work, rerun.Request.SourceRunId, delivery.Token);
                await BeginAsync(rerun.Submission, start, context.Saga, onBehalf, rerun);
                break;
            case SubmissionVerdict.Join(var running):
                Reject(request.RunId, parent: null, [ScopeConflict(running)], delivery, span);
                break;
            case SubmissionVerdict.Defer(var delay):
                mail.Later(delivery.Work, delivery.Cause, delivery.Team, request, delay);
                break;
            case SubmissionVerdict.Reject(var problems):
                Reject(request.RunId, parent: null, problems, delivery, span);
                break;
        }
    }

    /// <summary>Handles a request to continue a run whose new run is not stored yet.</summary>
    internal async Task ContinueAsync(BehaviorContext<RunSaga, SubmitContinuation> context)
    {
        var (request, delivery) = (context.Message, RunDelivery.Of(context));
        using var span = SagaSpan.Start(Wire.RunsEndpoint, request, delivery.Cause, own: null, ("coordination.run_id", request.RunId));
        context.Saga.IsNothing = true;
        var (continuation, refusal) = await ContinuationStore.CheckAsync(request, store.Locks, delivery);
        if (continuation is null)
        {
            Refuse(refusal!);
            return;
        }
        var submission = continuation.Submission;
        // A child run is admitted as its parent's step has submitted it, so an operator's request for one has no team.
        var onBehalf = submission.Parent is null
            ? await OnBehalfAsync(RerunStore.SubmitterOf(continuation.Source.Row), delivery)
            : delivery;
        switch (await admission.CheckAsync(submission with { Plan = TurnContract.Unmarked(submission.Plan) }, onBehalf, continues: true))
        {
            case SubmissionVerdict.Start admitted
                when continuation.Locks.Count > 0
                    && (admitted.FullLimit ?? await queues.FullLimitAsync(continuation.Source.Row, submission.Plan, delivery)) is { } limit:
                Refuse($"The admission limit {limit} is full, and another run could take the locks meanwhile. Try again later.");
                break;
            case SubmissionVerdict.Start start:
                context.Saga.IsNothing = false;
                await ContinuationStore.HandOverAsync(continuation, delivery);
                await BeginAsync(submission, start, context.Saga, onBehalf, continuation: continuation);
                break;
            case SubmissionVerdict.Join(var running):
                Reject(request.RunId, request.Parent, [ScopeConflict(running)], delivery, span);
                break;
            case SubmissionVerdict.Defer(var delay):
                mail.Later(delivery.Work, delivery.Cause, delivery.Team, request, delay);
                break;
            case SubmissionVerdict.Reject(var problems):
                Reject(request.RunId, request.Parent, problems, delivery, span);
                break;
        }

        void Refuse(string message) =>
            Reject(
                request.RunId,
                request.Parent,
                [
                    new Problem
                    {
                        Code = ReasonCode.AdmissionDenied,
                        Path = "sourceRunId",
                        Message = Text.Bounded(message, 500),
                    },
                ],
                delivery,
                span
            );
    }

    /// <summary>A run that an operator starts again belongs to the team that submitted the source, and has that team's rights.</summary>
    private async ValueTask<RunDelivery> OnBehalfAsync(string? submitter, RunDelivery delivery) =>
        delivery with
        {
            Team = delivery.Team ?? (await teams.GetAsync(delivery.Token)).Values.FirstOrDefault(team => team.Login == submitter),
        };

    /// <summary>Joining the other run would silently drop what the request takes from its source.</summary>
    private static Problem ScopeConflict(Guid running) =>
        new()
        {
            Code = ReasonCode.IdempotencyConflict,
            Path = "sourceRunId",
            Message = $"Run {running} has the same requester and business scope, and has not ended. Wait for it, or cancel it.",
        };
}
