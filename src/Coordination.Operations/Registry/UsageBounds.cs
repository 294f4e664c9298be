namespace Coordination.Operations;

/// <summary>Bounds the rows of one day. Past a limit, a use is counted in a row with fewer details, so that totals stay exact.</summary>
internal sealed class UsageBounds
{
    /// <summary>Names of one kind per agent type. Declared names are always kept.</summary>
    public const int MaxNames = 500;

    /// <summary>Combinations of run name and requester per name, agent type and tenant.</summary>
    public const int MaxSubjects = 200;

    /// <summary>Rows with a tenant.</summary>
    public const int MaxRows = 50_000;

    private readonly HashSet<UsageKey> rows = [];
    private readonly HashSet<(string Kind, string AgentType, string Name)> names = [];
    private readonly Dictionary<(string Kind, string AgentType), int> nameCounts = [];
    private readonly Dictionary<(string Kind, string AgentType, string Name, string Tenant), int> subjectCounts = [];

    public UsageBounds(IEnumerable<UsageKey> stored)
    {
        foreach (var key in stored)
            Add(key);
    }

    /// <summary>Returns the row in which a use is counted.</summary>
    public UsageKey Admit(UsageKey key, bool isDeclared)
    {
        if (
            !isDeclared
            && !names.Contains((key.Kind, key.AgentType, key.Name))
            && nameCounts.GetValueOrDefault((key.Kind, key.AgentType)) >= MaxNames
        )
            key = key with { Name = "" };
        if (rows.Contains(key))
            return key;
        if (rows.Count >= MaxRows)
            key = key with { Subject = new UsageSubject("", "", "", "") };
        else if (subjectCounts.GetValueOrDefault((key.Kind, key.AgentType, key.Name, key.Subject.Tenant)) >= MaxSubjects)
            key = key with { Subject = new UsageSubject(key.Subject.Tenant, "", "", "") };
        Add(key);
        return key;
    }

    private void Add(UsageKey key)
    {
        if (!rows.Add(key))
            return;
        Increment(subjectCounts, (key.Kind, key.AgentType, key.Name, key.Subject.Tenant));
        if (names.Add((key.Kind, key.AgentType, key.Name)))
            Increment(nameCounts, (key.Kind, key.AgentType));
    }

    private static void Increment<T>(Dictionary<T, int> counts, T key)
        where T : notnull => counts[key] = counts.GetValueOrDefault(key) + 1;
}
