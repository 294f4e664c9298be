using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Stores the messages for runs that arrive from the broker, and publishes refusals. A message may overtake its run's submission. It is then stored at once, which keeps
/// its place in the order, and delivered again after 0.1 s, 0.2 s and so on. If there is no run after 25 s, it is withdrawn and refused.
/// </summary>
internal sealed partial class MessageIntake(RunMail mail, EndsHere ends, ILogger logger)
{
    private const int MaxRedeliveries = 8;

    /// <exception cref="MessageRefusedException">The team may not send to the run, or no agent could read the payload.</exception>
    public async Task StoreAsync(SendRunMessage sent, RunDelivery delivery)
    {
        var (work, cause, team, token) = delivery;
        var message = new NewMessage(sent.RunId, sent.Id, sent.Name, PayloadOf(sent)) { SentBy = team?.Login, Tenant = cause.Tenant };
        var result = delivery.IsForErasedId
            ? new SendResult(SendOutcome.RunEnded) { Status = Erased.Text }
            : await MessageStore.Of(work.Dialect).SendAsync(work, message, early: true, token);
        var redeliveries = Envelope.DefaultHops - cause.HopsLeft;
        switch (result.Outcome)
        {
            case SendOutcome.NotAllowed:
                throw new MessageRefusedException(ReasonCode.SenderMismatch, $"Run {sent.RunId} was not submitted by team '{team?.Name}'.");
            case SendOutcome.Stored:
                work.OnCommitted(ends.Wake);
                return;
            case SendOutcome.Early when redeliveries is >= 0 and < MaxRedeliveries:
                mail.Again(work, cause, team, sent, Backoff.After(redeliveries, TimeSpan.FromMilliseconds(100), TimeSpan.MaxValue));
                return;
            case SendOutcome.Early:
                work.Execute(MessageStore.Withdraw(message));
                result = new SendResult(SendOutcome.UnknownRun);
                break;
        }

        var refusal = new RunMessageRefused
        {
            RunId = sent.RunId,
            Id = sent.Id,
            Cause = result.Outcome,
            Detail = MessageRules.Refusal(message, result)!.Message,
        };
        mail.Refused(work, cause, refusal);
        work.OnCommitted(() => LogRefused(logger, sent.Id, sent.RunId, refusal.Cause));
    }

    private static string PayloadOf(SendRunMessage sent)
    {
        try
        {
            return MessageRules.JsonOf(sent.Payload);
        }
        catch (ArgumentException invalid)
        {
            throw new MessageRefusedException(ReasonCode.ContractInvalid, invalid.Message);
        }
    }

    [LoggerMessage(4340, LogLevel.Warning, "Message {MessageId} to run {RunId} was refused: {Cause}")]
    private static partial void LogRefused(ILogger logger, string messageId, Guid runId, string cause);
}
