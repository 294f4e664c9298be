using Coordination.Gateway;
using Coordination.Host.CommandLine;

return args is [ProcessGuard.Argument, var lifeline, var reports, _, ..] && !OperatingSystem.IsWindows()
    ? await ProcessGuard.RunAsync(lifeline, reports, args[3..])
    : await CoordinationCommand.RunAsync(args, Terminal.OfThisProcess(), CancellationToken.None);
