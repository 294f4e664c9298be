namespace Coordination.Hosting;

/// <summary>Which part of the work a process does. Every role has the clients, such as <see cref="Workers.RunClient"/>.</summary>
public enum CoordinationRole
{
    /// <summary>Orchestrates runs and ballots, and executes its agents. Only this role works without servers.</summary>
    Everything,

    /// <summary>Orchestrates runs and ballots. It does not start the program's agents and voters.</summary>
    Host,

    /// <summary>Executes its agents and voters for a host in another process.</summary>
    Worker,

    /// <summary>Submits and reads runs. It needs only the database, and does not start the program's agents and voters.</summary>
    Client,
}
