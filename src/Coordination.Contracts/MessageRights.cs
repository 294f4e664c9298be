using Coordination.Contracts.V1;

namespace Coordination.Contracts;

/// <summary>
/// Who may send which message, and where it goes. The one place that says so: endpoints check what arrives against it, and so does a host what it finds in the outbox. A new
/// contract needs a line here.
/// </summary>
public static class MessageRights
{
    private static readonly Dictionary<string, MessageRight> ById;

    static MessageRights()
    {
        All =
        [
            Of<SubmitRun>(MessageSenders.Program, MessageReceiver.Runs),
            new(ContractCatalog.LockedSubmit, MessageSenders.Program, MessageReceiver.Runs),
            Of<SubmitRerun>(MessageSenders.Submitter, MessageReceiver.Runs),
            Of<RunAccepted>(MessageSenders.Host, MessageReceiver.Everyone),
            Of<RunRejected>(MessageSenders.Host, MessageReceiver.Everyone),
            Of<CancelRun>(MessageSenders.Submitter | MessageSenders.Person, MessageReceiver.Runs),
            Of<UndoRun>(MessageSenders.Person, MessageReceiver.Runs),
            Of<SendRunMessage>(MessageSenders.Submitter | MessageSenders.Person, MessageReceiver.Runs),
            Of<RunMessageRefused>(MessageSenders.Host, MessageReceiver.Everyone),
            Of<RunCompleted>(MessageSenders.Host, MessageReceiver.Everyone),
            Of<RunPartial>(MessageSenders.Host, MessageReceiver.Everyone),
            Of<RunFailed>(MessageSenders.Host, MessageReceiver.Everyone),
            Of<RunCancelled>(MessageSenders.Host, MessageReceiver.Everyone),
            Of<RunExpired>(MessageSenders.Host, MessageReceiver.Everyone),
            Of<RunBallotDecided>(MessageSenders.Host, MessageReceiver.Runs),
            Of<RunTimerDue>(MessageSenders.Host, MessageReceiver.Runs),
            Of<ExecuteStep>(MessageSenders.Host, MessageReceiver.Agent),
            Of<StepProgress>(MessageSenders.Agent, MessageReceiver.Runs),
            Of<StepCompleted>(MessageSenders.Agent, MessageReceiver.Runs),
            new(ContractCatalog.CompletedWithEvents, MessageSenders.Agent, MessageReceiver.Runs),
            Of<StepFailed>(MessageSenders.Agent, MessageReceiver.Runs),
            Of<InputRequired>(MessageSenders.Agent, MessageReceiver.Runs),
            Of<InputAnswered>(MessageSenders.Person, MessageReceiver.Runs),
            Of<CancelStep>(MessageSenders.Host, MessageReceiver.Agent),
            Of<CompensateStep>(MessageSenders.Host, MessageReceiver.Agent),
            Of<StepCompensated>(MessageSenders.Agent, MessageReceiver.Runs),
            Of<AgentAnnounced>(MessageSenders.Agent | MessageSenders.Voter, MessageReceiver.Registry),
            Of<OpenBallot>(MessageSenders.Program, MessageReceiver.Ballots),
            Of<BallotOpened>(MessageSenders.Host, MessageReceiver.Everyone),
            Of<BallotRefused>(MessageSenders.Host, MessageReceiver.Everyone),
            Of<RequestVote>(MessageSenders.Host, MessageReceiver.Agent),
            Of<CastVote>(MessageSenders.Voter, MessageReceiver.Ballots),
            Of<VoteRefused>(MessageSenders.Host, MessageReceiver.Everyone),
            Of<BallotClosed>(MessageSenders.Host, MessageReceiver.Everyone),
            Of<BallotDecided>(MessageSenders.Host, MessageReceiver.Everyone),
            Of<AnswerBallot>(MessageSenders.Person, MessageReceiver.Ballots),
            Of<CancelBallot>(MessageSenders.Person, MessageReceiver.Ballots),
            Of<ReportOutcome>(MessageSenders.Person, MessageReceiver.Ballots),
            Of<BallotTimerDue>(MessageSenders.Host, MessageReceiver.Ballots),
        ];
        ById = All.ToDictionary(right => right.Contract.Id, StringComparer.Ordinal);
    }

    /// <summary>A line for each contract, in the catalog's order.</summary>
    public static IReadOnlyList<MessageRight> All { get; }

    /// <summary>The line of a contract, for example of <c>run.submit.v1</c>; null when this build does not know it.</summary>
    public static MessageRight? Find(string contractId) => ById.TryGetValue(contractId, out var right) ? right : null;

    private static MessageRight Of<T>(MessageSenders senders, MessageReceiver receiver) => new(ContractCatalog.For<T>(), senders, receiver);
}

/// <summary>A line of <see cref="MessageRights"/>.</summary>
public sealed class MessageRight
{
    internal MessageRight(ContractInfo contract, MessageSenders senders, MessageReceiver receiver) =>
        (Contract, Senders, Receiver) = (contract, senders, receiver);

    /// <summary>The message.</summary>
    public ContractInfo Contract { get; }

    /// <summary>Who may send it besides the host.</summary>
    public MessageSenders Senders { get; }

    /// <summary>Where it goes.</summary>
    public MessageReceiver Receiver { get; }
}

/// <summary>Who may send a message. The host may send every one: it also speaks for people who have signed in.</summary>
[Flags]
public enum MessageSenders
{
    /// <summary>The host alone.</summary>
    Host = 0,

    /// <summary>The team of the agent type that has the step.</summary>
    Agent = 1,

    /// <summary>The team of the voter.</summary>
    Voter = 2,

    /// <summary>Any team.</summary>
    Program = 4,

    /// <summary>A team that has submitted the run, or one above it.</summary>
    Submitter = 8,

    /// <summary>A team whose programs speak for people who have signed in there. It has no agents and no voters.</summary>
    Person = 16,
}

/// <summary>Where a message goes.</summary>
public enum MessageReceiver
{
    /// <summary>The queue of runs.</summary>
    Runs,

    /// <summary>The queue of ballots.</summary>
    Ballots,

    /// <summary>The queue of the registry.</summary>
    Registry,

    /// <summary>The queue of an agent type.</summary>
    Agent,

    /// <summary>The exchange of the event, for whoever may listen.</summary>
    Everyone,
}
