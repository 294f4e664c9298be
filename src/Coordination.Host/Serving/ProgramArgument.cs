using System.CommandLine;
using Coordination.Gateway;
using Coordination.Host.CommandLine;

namespace Coordination.Host.Serving;

/// <summary>The program that a gateway starts.</summary>
internal sealed class ProgramArgument : Argument<string[]>
{
    public ProgramArgument()
        : base("program") => (Description, Arity) = ("The program to start and its arguments, after --.", ArgumentArity.ZeroOrMore);

    /// <summary>The command adds it beside this argument.</summary>
    public Option<string?> Mcp { get; } =
        new("--mcp") { Description = "The lock file of the MCP servers that the program's agents may call.", HelpName = "FILE" };

    /// <exception cref="CommandFailure">The lock file is missing or invalid.</exception>
    public GatewayOptions WithMcp(Invocation invocation, GatewayOptions options)
    {
        try
        {
            return invocation.Arguments.GetValue(Mcp) is { } file
                ? McpRequests.WithLockFile(options, Path.GetFullPath(Path.Combine(invocation.Terminal.Folder ?? "", file)))
                : options;
        }
        catch (InvalidDataException invalid)
        {
            throw new CommandFailure(ExitCode.Usage, invalid.Message);
        }
    }

    /// <exception cref="CommandFailure">The command line names no program.</exception>
    public GatewayOptions Read(Invocation invocation)
    {
        var name = EmbeddedCommands.NameOf(invocation.Arguments.CommandResult);
        var advice = $"Name a program after the options, as in `coordination {name} -- python agent.py`.";
        return invocation.Arguments.GetValue(this) switch
        {
            null or [] => throw new CommandFailure(ExitCode.Usage, advice),
            [['-', ..] unknown, ..] => throw new CommandFailure(ExitCode.Usage, $"Unrecognized option '{unknown}'. {advice}"),
            var command => WithMcp(invocation, new GatewayOptions { Command = command, Guard = invocation.Terminal.OwnCommand }),
        };
    }
}
