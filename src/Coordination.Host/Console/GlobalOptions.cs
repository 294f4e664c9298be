using System.CommandLine;

namespace Coordination.Host.CommandLine;

/// <summary>Options every command takes.</summary>
internal static class GlobalOptions
{
    public static Option<string?> Broker { get; } =
        new("--broker")
        {
            Description = "RabbitMQ address, amqp[s]://user:password@host:5672/vhost. Setting Coordination:Broker.",
            HelpName = "ADDRESS",
            Recursive = true,
        };

    public static Option<string?> Database { get; } =
        new("--database")
        {
            Description =
                "PostgreSQL connection string, \"Host=...;Database=...;Username=...;Password=...\", or a SQLite file. Setting Coordination:Database.",
            HelpName = "CONNECTION",
            Recursive = true,
        };

    public static Option<bool> Json { get; } =
        new("--json") { Description = "Print exactly one JSON document, and nothing else, to standard output.", Recursive = true };

    public static Option<bool> Verbose { get; } =
        new("--verbose", "-v") { Description = "Log details, and print the stack trace of an error.", Recursive = true };

    public static Option<double?> ConnectTimeout { get; } =
        new Option<double?>("--connect-timeout")
        {
            Description =
                "How long to wait for an unreachable broker or database, such as 30 or 2m. Default: 10; host and migrate wait indefinitely.",
            HelpName = "SECONDS",
            Recursive = true,
        }.Within(0, 86_400, "--connect-timeout must be from 0 to 86400 seconds.", Times.Second);

    public static IEnumerable<Option> All => [Broker, Database, Json, Verbose, ConnectTimeout];
}
