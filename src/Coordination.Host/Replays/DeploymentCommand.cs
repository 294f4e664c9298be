using System.CommandLine;
using Coordination.Gateway;
using Coordination.Host.CommandLine;
using Coordination.Host.Runs;
using Coordination.Host.Serving;
using Coordination.Host.Settings;
using Coordination.Monitor;
using Coordination.TestHost;
using Coordination.Workers;

namespace Coordination.Host.Replays;

/// <summary><c>deployment check</c>: tells what a new build of a program would do with the work that has not ended.</summary>
internal static class DeploymentCommand
{
    private const string OutsideCallsLimit =
        "The program and its agents' code ran. An SDK of release 0.7 refuses most HTTP requests outside the context, but any other call was really made.";

    public static Command Build(Terminal terminal) =>
        new("deployment", "Check a new build of a program before it is deployed.") { Check(terminal) };

    private static Command Check(Terminal terminal)
    {
        var program = new ProgramArgument();
        var from = new Option<string[]>("--from")
        {
            Description = "Check this folder or file of `runs export` instead of the installation. Repeat it for more.",
            HelpName = "EXPORT",
        };
        var agents = new Option<string[]>("--agent")
        {
            Description = "Check only the steps and votes of this agent type. Repeat it for more. Default: all.",
            HelpName = "TYPE",
        };
        var accept = new Option<StepOutcome[]>("--accept")
        {
            Description = "Count this outcome as safe, for example AsksModelAgain or NeedsOldWorker. Repeat it for more.",
            HelpName = "OUTCOME",
        };
        accept.Validators.Add(result =>
        {
            var names = Enum.GetNames<StepOutcome>();
            if (result.Tokens.Select(token => token.Value).Except(names, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } unknown)
                result.AddError($"--accept is '{unknown}': it must be one of {string.Join(", ", names)}.");
        });
        var command = new Command("check", "Replay the waiting steps against a Python or TypeScript program, without calling anything.")
        {
            program,
            from,
            agents,
            accept,
            program.Mcp,
        }
            .WithNotes(
                "The exit code is 1 unless every step resumes or can start. The audit log records each run that is read from the installation."
            )
            .WithExamples(
                "coordination deployment check -- python agent.py",
                "coordination deployment check --from in-flight --accept AsksModelAgain -- node agent.ts"
            );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var (arguments, options) = (invocation.Arguments, program.Read(invocation));
                // A .NET worker would not connect to this gateway, but take real steps.
                if (Path.GetFileNameWithoutExtension(options.Command[0]) == "dotnet")
                    throw new CommandFailure(
                        ExitCode.Usage,
                        "Check a C# build in a test, with DeploymentCheck.RunAsync of the package Coordination.TestHost."
                    );
                var (exports, types) = (arguments.GetValue(from) ?? [], arguments.GetValue(agents) ?? []);
                await using var admin = exports is [] ? await AdminClient.OpenAsync(invocation, cancellationToken) : null;
                try
                {
                    List<UnfinishedWork> work = admin is null
                        ? [.. exports.Select(export => ExportAt(Path.Combine(terminal.Folder ?? "", export)))]
                        : [await UnfinishedWork.InInstallationAsync(admin.Exporter, types, AdminClient.User, cancellationToken)];
                    await using var build = await CheckedProgram.StartAsync(options, invocation.Output, cancellationToken);
                    var report = await ReportAsync(build, work, types, SettingsReader.Defaults(terminal));
                    return Show(invocation.Output, build.Connection, report, arguments.GetValue(accept) ?? []);
                }
                catch (InvalidDataException damaged)
                {
                    throw new CommandFailure(ExitCode.Usage, damaged.Message, inner: damaged);
                }
                catch (Refusal refusal)
                {
                    throw ExportCommand.FailureOf(refusal);
                }
            }
        );
        return command;
    }

    private static UnfinishedWork ExportAt(string path) =>
        File.Exists(path) && Path.GetDirectoryName(Path.GetFullPath(path)) is { } folder
            ? RecordingFolder.ManifestIn(folder) == Path.GetFullPath(path)
                ? UnfinishedWork.InFolder(folder)
                : UnfinishedWork.InFile(path)
            : UnfinishedWork.InFolder(path);

    private static async Task<DeploymentReport> ReportAsync(
        CheckedProgram build,
        List<UnfinishedWork> work,
        string[] types,
        ReleaseDefaults? setting
    )
    {
        await using var services = OfflineProgram.ServicesOf(build.Connection, setting, showsLogs: false);
        List<CheckedStep> steps = [];
        foreach (var part in work)
            steps.AddRange(await build.WatchAsync(token => DeploymentCheck.StepsAsync(part, services, token)));
        List<string> known =
        [
            .. services.GetServices<AgentRegistration>().Select(agent => agent.Type).Union(steps.Select(step => step.AgentType)),
        ];
        if (types.Except(known).FirstOrDefault() is { } unknown)
            throw new CommandFailure(
                ExitCode.NotFound,
                $"Neither the program nor an unfinished run has the agent type '{unknown}'{Nearest.Hint(unknown, known)}."
            );
        // A run that could not be exported has no agent type, and may have steps of any.
        steps.RemoveAll(step => types is not [] && step.AgentType != "" && !types.Contains(step.AgentType));
        return new DeploymentReport(
            steps,
            steps is []
                ? ["Nothing was checked. If steps are waiting, verify the database and the agent types."]
                : [OutsideCallsLimit, DeploymentCheck.UncheckedCodeLimit]
        );
    }

    private static int Show(Output output, ProgramConnection program, DeploymentReport report, StepOutcome[] accepted)
    {
        var refused = report.Unsafe(accepted);
        var steps = report.Steps.Select(step => new
        {
            step.RunId,
            step.StepId,
            step.AgentType,
            step.IsCompensation,
            step.BallotId,
            Outcome = $"{step.Outcome}",
            Detail = SdkNames.In(program, step.Detail),
            step.CostUsd,
        });
        output.Show(
            new
            {
                IsSafe = refused is [],
                report.Summary,
                Steps = steps,
                report.Warnings,
            },
            _ =>
            {
                output.Lines(SdkNames.In(program, $"{report}"));
                if (refused is not [])
                    output.Line(
                        $"The deployment is not safe: {string.Join(", ", refused)}. If an outcome is intended, name it with --accept."
                    );
                if (refused.Contains(StepOutcome.UnknownAgent))
                    output.Line("If other programs serve some of the agent types, name this program's types with --agent.");
            }
        );
        return refused is [] ? ExitCode.Ok : ExitCode.Failed;
    }
}
