namespace Coordination.Operations;

/// <summary>The time that usage counts cover.</summary>
/// <param name="Since">The start of the period: midnight UTC.</param>
/// <param name="CompleteSince">Uses before this time may be missing. Null: counting has not begun.</param>
/// <param name="CountedUntil">Uses after this time may not be counted yet. Null: the first count is not finished.</param>
/// <param name="Caveat">Says why the counts may be incomplete; null if they are complete.</param>
internal sealed record UsagePeriod(DateTimeOffset Since, DateTimeOffset? CompleteSince, DateTimeOffset? CountedUntil, string? Caveat);

/// <summary>The agent types, MCP servers, tools and models that are declared or were used in the last 30 days.</summary>
/// <param name="Period">The period of the counts.</param>
/// <param name="Rows">By kind and name.</param>
/// <param name="IsTruncated">There are more rows.</param>
internal sealed record RegistryList(UsagePeriod Period, IReadOnlyList<RegistryItem> Rows, bool IsTruncated);

/// <summary>An agent type, an MCP server, a tool or a model.</summary>
/// <param name="Kind"><c>agent</c>, <c>server</c>, <c>tool</c> or <c>model</c>.</param>
/// <param name="Name">Null for the sum of the names that exceeded the daily limit.</param>
/// <param name="Owners">The declared owner of an agent type, or of an MCP server and its tools. For other tools and for models, the owners of their agent types.</param>
/// <param name="EffectClasses">The classes with which a tool is declared or called.</param>
/// <param name="DeclaredBy">The agent types that declare it.</param>
/// <param name="CalledBy">The agent types that called it in the last 30 days.</param>
/// <param name="Uses">In the period.</param>
/// <param name="LastUsedAt">Null if there was no use in the last 30 days.</param>
/// <param name="Findings">Any of <c>no-owner</c>, <c>unused</c>, <c>undeclared</c>, <c>not-called</c> and <c>class-differs</c>.</param>
internal sealed record RegistryItem(
    string Kind,
    string? Name,
    IReadOnlyList<string> Owners,
    IReadOnlyList<string> EffectClasses,
    IReadOnlyList<string> DeclaredBy,
    IReadOnlyList<string> CalledBy,
    long Uses,
    DateTimeOffset? LastUsedAt,
    IReadOnlyList<string> Findings
)
{
    /// <summary>It has no owner, or had no use for 30 days.</summary>
    public bool IsOrphan => Findings.Any(finding => finding is Inventory.NoOwner or Inventory.Unused);
}

/// <summary>Who used something.</summary>
/// <param name="Kind"><c>agent</c>, <c>contract</c>, <c>tool</c>, <c>server</c> or <c>model</c>.</param>
/// <param name="Name">What was used.</param>
/// <param name="Period">The period of the counts.</param>
/// <param name="Uses">The total, including rows that are not returned.</param>
/// <param name="Rows">The most uses first.</param>
/// <param name="IsTruncated">There are more rows.</param>
internal sealed record UsageReport(string Kind, string Name, UsagePeriod Period, long Uses, IReadOnlyList<UsageRow> Rows, bool IsTruncated);

/// <summary>The uses by one combination of tenant, run name, requester and agent type. A row without a run name sums the combinations that exceeded a daily limit.</summary>
/// <param name="Tenant">The runs' tenant.</param>
/// <param name="RunName">The name of the plan, or <c>ballot:POLICY.VERSION</c> for a ballot without a run.</param>
/// <param name="Requester">For a run that an agent has started, the requester of the first run in its chain.</param>
/// <param name="AgentType">The agent type that did the work or made the call.</param>
/// <param name="StartedBy">The agent type that started the runs; null if none did.</param>
/// <param name="Uses">In the period.</param>
/// <param name="LastUsedAt">The latest of these uses.</param>
internal sealed record UsageRow(
    string? Tenant,
    string? RunName,
    string? Requester,
    string? AgentType,
    string? StartedBy,
    long Uses,
    DateTimeOffset LastUsedAt
);
