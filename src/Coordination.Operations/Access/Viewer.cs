using System.ComponentModel;

namespace Coordination.Monitor;

/// <summary>Who looks or acts: a name for the record, and what it may do.</summary>
/// <param name="Name">For the record.</param>
/// <param name="Roles">What it may do.</param>
/// <param name="Via"><c>ui</c>, <c>api</c> or <c>cli</c>.</param>
/// <param name="From">The address it comes from; null on the command line.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Viewer(string Name, IReadOnlySet<MonitorRole> Roles, string Via, string? From = null)
{
    /// <summary>Whose work it sees and may act on; null: everybody's.</summary>
    internal IReadOnlySet<string>? Tenants { get; init; }

    /// <summary>An admin may what operators and approvers may; bodies are for those alone who have that role.</summary>
    public bool Is(MonitorRole role) =>
        Roles.Contains(role) || (role is MonitorRole.Operator or MonitorRole.Approver && Roles.Contains(MonitorRole.Admin));

    /// <summary>Whoever reached the database with a command: may everything, as the command line always could.</summary>
    public static Viewer AtCommandLine(string name) => new(name, MonitorRoles.All.ToHashSet(), "cli");
}
