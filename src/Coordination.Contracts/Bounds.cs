namespace Coordination.Contracts;

/// <summary>The limits that version 1 validates. The comments of the messages and docs/reference/contracts.md repeat them.</summary>
internal static class Bounds
{
    public const int Steps = 1000;
    public const int Problems = 1000;
    public const int Contracts = 100;
    public const int Members = 100;

    /// <summary>More than fit into a message, so that only the host's limit on their size applies.</summary>
    public const int Answers = 100_000;

    public const int PlanNameLength = 100;
    public const int PartyLength = 200;
    public const int ScopeLength = 200;
    public const int NoteLength = 500;
    public const int QuestionLength = 2000;
    public const int QuestionIdLength = 100;
    public const int MessageIdLength = 100;
    public const int MemberNameLength = 100;
    public const int PointerLength = 500;
    public const int IncidentLength = 100;
    public const int KindLength = 64;
    public const int InstanceLength = 200;
    public const int BuildLength = 100;
    public const int ProblemPathLength = 500;
    public const int ProblemMessageLength = 2000;

    public const int McpServers = 20;
    public const int McpServerNameLength = 32;

    /// <summary>The size of one announced JSON Schema.</summary>
    public const int SchemaBytes = 32 * 1024;

    /// <summary>1 hour.</summary>
    public const long AnnounceIntervalMs = 3_600_000;

    /// <summary>7 days.</summary>
    public const long TimeoutMs = 604_800_000;

    /// <summary>30 days.</summary>
    public const long DeadlineMs = 2_592_000_000;

    /// <summary>365 days. A host's own limit is usually lower.</summary>
    public const long RunDeadlineMs = 31_536_000_000;

    /// <summary>The last millisecond of the year 9999.</summary>
    public const long StartAtUnixMs = 253_402_300_799_999;

    /// <summary>The number of locks and shared records of one step or run.</summary>
    public const int Locks = 8;

    /// <summary>24 hours.</summary>
    public const long HoldMs = 86_400_000;
    public const int FairnessKeyLength = 100;

    /// <summary>The number of labels of one submission.</summary>
    public const int Labels = 8;
    public const int LabelKeyLength = 64;
    public const int LabelValueLength = 200;

    /// <summary>The number of agents that may execute one step.</summary>
    public const int AgentsOfStep = 9;

    /// <summary>The number of members that an agreement may compare.</summary>
    public const int FieldsOfAgreement = 20;

    /// <summary>The number of levels below a root run.</summary>
    public const int CallDepth = 15;

    /// <summary>The number of runs below a root run.</summary>
    public const int CalledRuns = 1000;

    /// <summary>The shortest voting period, 100 ms.</summary>
    public const long VotingMs = 100;

    public const int Electors = 100;
    public const int Options = 50;
    public const int OptionLength = 100;
    public const int Flags = 20;
    public const int Evidence = 50;
    public const int Explanation = 500;
    public const int WordLength = 200;

    /// <summary>The length of a policy's name and version.</summary>
    public const int PolicyLength = 100;

    /// <summary>Covers the sealed vote, two rounds of debate, and one more round for each after an extension.</summary>
    public const int Rounds = 10;

    public const int Attempts = 20;
    public const long BaseDelayMs = 3_600_000;
    public const long MaxDelayMs = 86_400_000;

    /// <summary>The number of missing items that a step may report.</summary>
    public const int MissingOfStep = 20;

    /// <summary>The number of missing items that a run may report.</summary>
    public const int MissingOfRun = 100;

    /// <summary>The length of a missing item, including the step id that prefixes it in a run's list.</summary>
    public const int MissingLength = 600;
}
