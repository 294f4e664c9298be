using Coordination.Contracts;

namespace Coordination.Workers;

// What the contexts of offline replays share.
public abstract partial class AgentContext
{
    /// <summary>Returns the ambient step under which clients take the results of their commands from the recording.</summary>
    private protected StepCaller OfflineCaller(IStepCommands history)
    {
        var cause = new Envelope
        {
            MessageId = RunId,
            TransactionId = RunId,
            Tenant = Tenant,
            SentAt = Session.Journal.Now,
            Sender = new Sender
            {
                Type = AgentType,
                Instance = Session.Settings.Worker,
                Build = Session.Settings.Worker,
            },
        };
        return new StepCaller(RunId, StepId, AgentType, cause) { MessageId = Session.MessageId, History = history };
    }
}
