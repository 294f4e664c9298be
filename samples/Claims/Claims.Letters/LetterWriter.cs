using Claims.Contracts;
using MassTransit;

namespace Claims.Letters;

/// <summary>Tells the customer of the outcome. An event can arrive twice, so a real consumer deduplicates by the message id.</summary>
public sealed class DeadLetterWriter(ILogger<DeadLetterWriter> log) : IConsumer<ClaimFinished>
{
    public Task Consume(ConsumeContext<ClaimFinished> context)
    {
        log.LogInformation("Letter: your claim {Claim} was {Outcome}.", context.Message.ClaimId, context.Message.Outcome);
        return Task.CompletedTask;
    }
}
