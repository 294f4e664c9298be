namespace Coordination.Operations;

/// <summary>What the workers and hosts of earlier releases ignore without an error. A release that adds such a feature adds a row. Pure.</summary>
internal static class ReleaseGaps
{
    public const string Worker = "worker";
    public const string Host = "host";

    private static readonly (string Role, Version EnforcedSince, string Feature)[] Features =
    [
        (Worker, new(0, 2), "stops"),
        (Worker, new(0, 3), "budgets"),
        (Worker, new(0, 3), "stops of reads, endpoints and responding models"),
        (Worker, new(0, 3), "limits, pauses and circuit breakers of backends"),
        (Worker, new(0, 3), "fencing tokens"),
        (Worker, new(0, 3), "priorities and fairness keys"),
        (Worker, new(0, 3), "marks of model answers"),
        (Worker, new(0, 4), "holding a step that contradicts its history"),
        (Worker, new(0, 5), "checks of approvals, chat histories and stored values"),
        (Worker, new(0, 6), "callers' default values, and repeating a failed reversal"),
        (Worker, new(0, 7), "the original run id in the compensation of a continued run"),
        (Host, new(0, 2), "detecting lost commands"),
        (Host, new(0, 3), "budgets and loop detection"),
        (Host, new(0, 3), "a lock holder's locks in its child runs"),
        (Host, new(0, 3), "retired contracts"),
        (Host, new(0, 3), "schedules"),
        (Host, new(0, 3), "priorities and fairness keys"),
        (Host, new(0, 3), "feed retention"),
        (Host, new(0, 4), "repeating lost wake-ups"),
        (Host, new(0, 4), "subjects, assignees and defaults of questions"),
        (Host, new(0, 4), "timers beside a question"),
        (Host, new(0, 4), "votes in an agent"),
        (Host, new(0, 4), "retrying held steps"),
        (Host, new(0, 4), "deadlines of typed calls"),
        (Host, new(0, 4), "compensating with the contract that executed the step"),
        (Host, new(0, 4), "labels"),
        (Host, new(0, 5), "resending a conversation's lost turns"),
        (Host, new(0, 5), "adding the acts of a failed turn to the history"),
        (Host, new(0, 5), "budgets of conversations, and keeping an interrupted message"),
        (Host, new(0, 5), "clean-ups"),
        (Host, new(0, 5), "admission limits"),
        (Host, new(0, 6), "callers' default values, and keeping what a reversal needs"),
        (Host, new(0, 6), "counting a failed voter as silent"),
        (Host, new(0, 6), "keeping an agent from undoing its effects after a child run's pivot"),
        (Host, new(0, 7), "crediting a long step's progress, and asking whether it may go on"),
        (Host, new(0, 7), "admission limits of keys, tenants and workflows"),
        (Host, new(0, 7), "budgets of keys and tenants"),
        (Host, new(0, 7), "keeping the message of a chat's turn that has not acted"),
    ];

    /// <summary>Lists the features that a process of this role and release does not enforce.</summary>
    public static IReadOnlyList<string> Of(string role, Version release) =>
        [.. Features.Where(row => row.Role == role && release < row.EnforcedSince).Select(row => row.Feature)];
}
