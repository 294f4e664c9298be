using Coordination.Persistence;

namespace Coordination.Client;

internal static partial class JournalKind
{
    /// <summary>The kinds as parts of statements on the journal or its view. They name its columns without a table.</summary>
    public static class InSql
    {
        /// <summary>The value of the column <c>kind</c> as a literal.</summary>
        public static readonly Sql IntentKind = Sql.Raw($"'{Intent}'");

        /// <inheritdoc cref="IntentKind"/>
        public static readonly Sql OutcomeKind = Sql.Raw($"'{Outcome}'");

        /// <inheritdoc cref="IntentKind"/>
        public static readonly Sql DecisionKind = Sql.Raw($"'{Decision}'");

        public static readonly Sql IsIntentOrOutcome = Sql.Raw($"kind IN ('{Intent}', '{Outcome}')");

        /// <summary>Holds for a record of a model call, whether or not its tool has a version.</summary>
        public static readonly Sql IsOfModel = Sql.Raw($"(tool = '{ModelName}' OR tool LIKE '{ModelPrefix}%')");

        /// <summary>Holds for a record of a model call whose tool has a version, as that of an intent has.</summary>
        public static readonly Sql HasModelTool = Sql.Raw($"tool LIKE '{ModelPrefix}%'");

        public static readonly Sql IsShown = Sql.Raw($"kind = '{Decision}' AND tool LIKE '{ShownPrefix}%'");

        public static readonly Sql IsPastIndex = Sql.Raw($"kind = '{Decision}' AND tool = '{HistoryTool}' AND args IS NOT NULL");

        public static readonly Sql IsIdOrRandom = Sql.Raw($"tool IN ('{IdTool}', '{RandomTool}')");

        /// <summary>Holds for a sleep, and for a wait for a message.</summary>
        public static readonly Sql IsWait = Sql.Raw($"kind = '{Decision}' AND (tool = '{SleepTool}' OR tool LIKE '{MessageWaitPrefix}%')");

        /// <summary>Holds if the record has an <see cref="EndOfWait"/>.</summary>
        public static readonly Sql HasEndOfWait = Sql.Raw($"(tool = '{SleepTool}' OR detail LIKE '{UntilPrefix}%')");

        /// <summary>The time at which a sleep or a wait for a message ends, as text.</summary>
        public static readonly Sql EndOfWait = Sql.Raw($"replace(detail, '{UntilPrefix}', '')");

        /// <summary>Excludes the records that only a replay reads, and shown values, so that they do not count toward the limits of a page.</summary>
        public static readonly Sql IsNotHistory = Sql.Raw(
            $"(kind <> '{Decision}' OR (coalesce(tool, '') <> '{HistoryTool}' AND coalesce(tool, '') NOT LIKE '{ShownPrefix}%'))"
        );

        /// <summary>A record's result. That of an intent is a part of the history.</summary>
        public static readonly Sql ResultWithoutHistory = Sql.Raw($"CASE WHEN kind <> '{Intent}' THEN result END");

        /// <summary>An aggregate that counts the records whose cost is unknown, wholly or in part.</summary>
        public static readonly Sql CountUnknownCosts = $"count(CASE WHEN cost_micro_usd IS NULL OR {Notes(CostIsLowerBound)} THEN 1 END)";

        /// <summary>Holds for the decisions of one tool, which must be a constant of <see cref="JournalKind"/>.</summary>
        public static Sql IsDecision(string tool) => Sql.Raw($"kind = '{Decision}' AND tool = '{tool}'");

        /// <summary>Holds if the detail has a note, which must be a constant of <see cref="JournalKind"/>.</summary>
        public static Sql Notes(string note) => Sql.Raw($"detail LIKE '%{note}%'");

        /// <summary>Holds if the record says that its step waits for the messages whose name is in that column.</summary>
        public static Sql WaitsFor(string column) => $"tool = {MessageWaitPrefix} || {Sql.Raw(column)}";
    }
}
