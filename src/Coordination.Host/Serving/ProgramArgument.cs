using System.CommandLine;
using Coordination.Gateway;
using Coordination.Host.CommandLine;

namespace Coordination.Host.Serving;

/// <summary>The program that a gateway starts.</summary>
internal sealed class ProgramArgument : Argument<string[]>
{
    public ProgramArgument()
        : base("program") => (Description, Arity) = ("The program to start and its arguments, after --.", ArgumentArity.ZeroOrMore);

    /// <exception cref="CommandFailure">The command line names no program.</exception>
    public GatewayOptions Read(Invocation invocation)
    {
        var advice =
            $"Name a program after the options, as in `coordination {invocation.Arguments.CommandResult.Command.Name} -- python agent.py`.";
        return invocation.Arguments.GetValue(this) switch
        {
            null or [] => throw new CommandFailure(ExitCode.Usage, advice),
            [['-', ..] unknown, ..] => throw new CommandFailure(ExitCode.Usage, $"Unrecognized option '{unknown}'. {advice}"),
            var command => new GatewayOptions
            {
                Command = command,
                Guard = OperatingSystem.IsLinux() ? invocation.Terminal.OwnCommand : null,
            },
        };
    }
}
