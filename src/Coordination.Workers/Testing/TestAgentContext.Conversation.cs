using Microsoft.Extensions.AI;

namespace Coordination.Workers;

// Conversations in tests.
public sealed partial class TestAgentContext
{
    /// <summary>
    /// Makes the step a turn of a conversation, and returns this context. Read the agent's changes from <see cref="AgentContext.Conversation"/>.
    /// </summary>
    /// <param name="history">The messages of the earlier turns. The agent gets copies.</param>
    /// <param name="state">The state that the earlier turns have left.</param>
    /// <param name="key">The conversation's key.</param>
    /// <param name="turn">The turn's number, from 1.</param>
    public TestAgentContext InConversation(
        IEnumerable<ChatMessage>? history = null,
        object? state = null,
        string key = "test",
        int turn = 1
    )
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(key);
        ArgumentOutOfRangeException.ThrowIfLessThan(turn, 1);
        var stored = state is null ? null : WholeJson.Of(state).GetRawText();
        TurnStart = new TurnStart(Guid.Empty, key, turn, [StoredMessages.Write(history ?? [], origins: null)], stored);
        UseHistory(Session);
        return this;
    }

    /// <summary>
    /// Returns a context for the conversation's next turn: a new run that starts from the history and the state as this turn would store them.
    /// </summary>
    /// <exception cref="PermanentFailure">The step is no turn, or a worker would refuse its changes.</exception>
    /// <exception cref="InvalidOperationException">The turn is suspended.</exception>
    public TestAgentContext NextTurn()
    {
        if (IsSuspended)
        {
            throw new InvalidOperationException("The turn is suspended. Continue it with NextAttemptAsync before the next turn.");
        }

        var (changes, start) = (Conversation.Changes(), TurnStart!);
        return new TestAgentContext
        {
            RunId = Guid.CreateVersion7(),
            StepId = StepId,
            AgentType = AgentType,
            Tenant = Tenant,
            Logger = Logger,
            Services = Services,
            ChosenDefaults = EffectiveDefaults,
            ChosenStrictReplay = ChosenStrictReplay,
            KeepModelAnswers = KeepModelAnswers,
            SuspendAtEveryCall = SuspendAtEveryCall,
            Contained = Contained,
            Unguarded = Unguarded,
            PureTools = PureTools,
            ResponseFormatWithTools = ResponseFormatWithTools,
            ChosenStrictChecks = ChosenStrictChecks,
            TurnStart = start with
            {
                Number = start.Number + 1,
                Parts =
                    changes?.Added is not { } added ? start.Parts
                    : changes.Replaces ? [added]
                    : [.. start.Parts, added],
                State = changes?.State ?? start.State,
            },
        };
    }
}
