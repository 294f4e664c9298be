namespace Coordination.TestHost;

/// <summary>What a worker of the checked build would do with a step.</summary>
public enum StepOutcome
{
    /// <summary>The replay makes every recorded call again, and goes on where the step stopped.</summary>
    Resumes,

    /// <summary>The step or its compensation has not begun, and the agent can read its input; or the build has the voter.</summary>
    CanStart,

    /// <summary>The input depends on steps that have not completed. Its wiring and its known members fit the build's types.</summary>
    InputUnknown,

    /// <summary>A prompt or a model has changed, so the step pays for a new answer. What it does with that answer is unknown.</summary>
    AsksModelAgain,

    /// <summary>A question has changed, so a person is asked again.</summary>
    AsksPersonAgain,

    /// <summary>The step leaves its recorded course or loses a recorded value, and the worker lets it go on.</summary>
    Diverges,

    /// <summary>The step leaves its recorded course, and the worker holds it until a rollback or a person's answer.</summary>
    Held,

    /// <summary>The build lacks the step's contract or definition, so the step waits for a worker that has it.</summary>
    NeedsOldWorker,

    /// <summary>The agent cannot read the input, cannot compensate or vote, or throws.</summary>
    Fails,

    /// <summary>The build has no agent of the step's type or no such voter, which another program may serve.</summary>
    UnknownAgent,

    /// <summary>The check cannot tell. The step's detail says why.</summary>
    NotChecked,
}
