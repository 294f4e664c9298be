using System.Security.Cryptography;
using System.Text;

namespace Coordination.Operations;

/// <summary>The kinds of things whose uses are counted.</summary>
internal static class UsageKinds
{
    public const string Agent = "agent";
    public const string Contract = "contract";
    public const string Tool = "tool";
    public const string Server = "server";
    public const string Model = "model";

    public static readonly IReadOnlyList<string> All = [Agent, Contract, Tool, Server, Model];

    /// <summary>The kinds that the inventory lists, in its order.</summary>
    public static readonly IReadOnlyList<string> Listed = [Agent, Server, Tool, Model];

    public static string Label(string kind) =>
        kind switch
        {
            Agent => "agent type",
            Server => "MCP server",
            _ => kind,
        };
}

/// <summary>Uses are summed by UTC day.</summary>
internal static class UsageDays
{
    /// <summary>The longest period that can be queried, and the time without a use after which something is an orphan.</summary>
    public const int Max = 30;

    public static DateTimeOffset Of(DateTimeOffset time) => new(time.UtcDateTime.Date, TimeSpan.Zero);

    /// <summary>A period starts at midnight, so that it covers at least its number of whole days.</summary>
    public static DateTimeOffset Start(DateTimeOffset now, int days = Max) => Of(now).AddDays(-days);
}

/// <summary>On whose behalf something was used. A member is empty if it is unknown or was dropped by <see cref="UsageBounds"/>.</summary>
/// <param name="Tenant">The run's tenant.</param>
/// <param name="RunName">The name of the run's plan.</param>
/// <param name="Requester">The requester of the run, or of the first run in its chain.</param>
/// <param name="StartedBy">The agent type whose step started the run.</param>
internal sealed record UsageSubject(string Tenant, string RunName, string Requester, string StartedBy);

/// <summary>The dimensions of one row of <c>monitor_usage</c>.</summary>
/// <param name="Kind">One of <see cref="UsageKinds"/>.</param>
/// <param name="Name">What was used.</param>
/// <param name="AgentType">The agent type that did the work or made the call.</param>
/// <param name="EffectClass">The class with which a tool was called; empty for other kinds.</param>
/// <param name="Subject">On whose behalf.</param>
internal sealed record UsageKey(string Kind, string Name, string AgentType, string EffectClass, UsageSubject Subject)
{
    /// <summary>A hash serves as the primary key, because the texts together can exceed the size of an index entry.</summary>
    public Guid ToId()
    {
        var text = string.Join(
            '\0',
            Kind,
            Name,
            AgentType,
            EffectClass,
            Subject.Tenant,
            Subject.RunName,
            Subject.Requester,
            Subject.StartedBy
        );
        return new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 16));
    }
}

/// <summary>One use.</summary>
internal readonly record struct Use(UsageKey Key, DateTimeOffset At);
