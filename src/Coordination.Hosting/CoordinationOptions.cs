using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Sagas.Runs;

namespace Coordination.Hosting;

/// <summary>The options of <c>builder.AddCoordination()</c>. Code overrides the configuration, which overrides the defaults.</summary>
public sealed class CoordinationOptions
{
    /// <summary>Which part of the work this process does. Setting <c>Coordination:Role</c>.</summary>
    public CoordinationRole Role { get; set; }

    /// <summary>
    /// The PostgreSQL connection string or URL. Setting <c>ConnectionStrings:coordination-database</c>, <c>ConnectionStrings:CoordinationDatabase</c> or
    /// <c>Coordination:Database</c>.
    /// </summary>
    public string? Database { get; set; }

    /// <summary>
    /// The RabbitMQ address, <c>amqp://user:password@host:5672/vhost</c>. Setting <c>ConnectionStrings:coordination-broker</c>,
    /// <c>ConnectionStrings:CoordinationBroker</c> or <c>Coordination:Broker</c>.
    /// </summary>
    public string? Broker { get; set; }

    /// <summary>The SQLite file that is used if no server is configured. Setting <c>Coordination:File</c>.</summary>
    public string File { get; set; } = "coordination.db";

    /// <summary>Leaves <c>IBus</c> and <c>NpgsqlDataSource</c> to the application. On by default; setting <c>Coordination:Isolate</c>.</summary>
    public bool Isolate { get; set; } = true;

    /// <summary>
    /// Makes agents and clients refuse what otherwise gives a warning, such as an approval that the agent has not used. On by default; setting
    /// <c>Coordination:StrictChecks</c>.
    /// </summary>
    public bool StrictChecks { get; set; } = true;

    /// <summary>
    /// The value of <see cref="Workers.AgentOptions.StrictReplay"/> for every agent and voter whose own options do not set it. On by default; setting
    /// <c>Coordination:StrictReplay</c>.
    /// </summary>
    public bool StrictReplay { get; set; } = true;

    /// <summary>
    /// Adds Coordination's health checks, with the tag <c>ready</c>, to the application's. A client has none. On by default; setting
    /// <c>Coordination:HealthChecks</c>.
    /// </summary>
    public bool HealthChecks { get; set; } = true;

    /// <summary>
    /// Lets a process that hosts runs create and migrate the tables of a PostgreSQL database without teams. Every other process waits at startup until the
    /// tables are up to date. On by default; setting <c>Coordination:Migrate</c>. A SQLite file is always migrated.
    /// </summary>
    public bool Migrate { get; set; } = true;

    /// <summary>The limits and defaults of runs, if this process hosts them. Loops are held and schemas are strict. Section <c>Coordination:Runs</c>.</summary>
    public RunsOptions Runs { get; } = new() { Loops = LoopPolicy.Hold, StrictSchemas = true };

    /// <summary>The voters and policies of ballots, if this process hosts them. Those in the file <c>Coordination:ConsensusFile</c> are added.</summary>
    public ConsensusOptions Consensus { get; } = new();

    /// <summary>Configures what these options lack, after they have been applied. A client has no engine, and does not call it.</summary>
    public Action<CoordinationBuilder>? Engine { get; set; }

    internal bool HostsRuns => Role is CoordinationRole.Everything or CoordinationRole.Host;

    internal bool ExecutesSteps => Role is CoordinationRole.Everything or CoordinationRole.Worker;
}
