using System.CommandLine;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;
using Coordination.Workers;

namespace Coordination.Host.Stops;

/// <summary><c>stop</c>, <c>resume</c> and <c>stops</c>: work that must not go on for now.</summary>
internal static class StopCommands
{
    private const string Everything = "everything";
    private static readonly string[] Kinds = [Everything, "tenant", "owner", "agent", "tool", "model", "run", "tree"];

    public static IEnumerable<Command> Build(Terminal terminal) => [Stop(terminal), Resume(terminal), List(terminal)];

    private static Command Stop(Terminal terminal)
    {
        var kind = new Argument<string>("WHAT")
        {
            Description =
                "everything, tenant, owner (of agent types), agent, tool, model (or its endpoint or provider), run, or tree (a run with its ancestors and all their child runs).",
        };
        kind.AcceptOnlyFromAmong(Kinds);
        kind.HelpName = "WHAT";
        var name = new Argument<string?>("NAME")
        {
            Description = "The name of the target, or a run's id or a short form of it.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var note = new Option<string?>("--note") { Description = "The reason, which is shown with the stop.", HelpName = "TEXT" };
        var length = new Option<long?>("--for")
        {
            Description = "Resume automatically after this time, such as 90 or 10m; at most 365d.",
            HelpName = "SECONDS",
        }.Within(1, 31_536_000, "--for must be from 1 to 31536000 seconds.", Times.Second);
        var command = new Command("stop", "Pause effects and model calls until `coordination resume`.")
        {
            kind,
            name,
            note,
            length,
        }.WithExamples(
            "coordination stop agent refund --note \"the bank books twice\"",
            "coordination stop tool refund",
            "coordination stop everything --for 10m",
            "coordination stop tree 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55"
        );
        command.Aliases.Add("pause");
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var (what, which) = (invocation.Arguments.GetValue(kind)!, invocation.Arguments.GetValue(name));
                Check(what, which);
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                try
                {
                    var target = await TargetAsync(admin, what, which, cancellationToken);
                    var reason = invocation.Arguments.GetValue(note);
                    var time = invocation.Arguments.GetValue(length) is { } seconds ? TimeSpan.FromSeconds(seconds) : (TimeSpan?)null;
                    var stopped = await admin.StopService.SetAsync(
                        AdminClient.User,
                        Guid.CreateVersion7(),
                        target,
                        reason,
                        time,
                        cancellationToken
                    );
                    invocation.Output.Show(stopped, _ => Print(invocation.Output, stopped));
                    return ExitCode.Ok;
                }
                catch (ArgumentException error)
                {
                    var code = error is NothingToStopException run ? (run.IsOver ? ExitCode.Failed : ExitCode.NotFound) : ExitCode.Usage;
                    throw CommandFailure.Of(code, error);
                }
            }
        );
        return command;
    }

    /// <summary>What is wrong with the words alone is said before a server is asked.</summary>
    private static void Check(string kind, string? name)
    {
        var fault = (kind, name) switch
        {
            (Everything, null) => null,
            (Everything, _) => "A stop of everything takes no name.",
            (_, null) => $"The name of the {kind} is missing. Usage: {PrintedCommand.Of("stop", kind, "NAME")}",
            ("run" or "tree", _) when !ShortId.IsValid(name) => $"'{name}' is not a run id.",
            _ => null,
        };
        if (fault is not null)
            throw new CommandFailure(ExitCode.Usage, fault);
    }

    private static async Task<StopTarget> TargetAsync(AdminClient admin, string kind, string? name, CancellationToken cancellationToken) =>
        kind switch
        {
            Everything => StopTarget.Everything,
            "tenant" => StopTarget.Tenant(name!),
            "owner" => StopTarget.Owner(name!),
            "agent" => StopTarget.Agent(name!),
            "tool" => StopTarget.Tool(name!),
            "model" => StopTarget.Model(name!),
            "run" => StopTarget.Run(await IdKind.Run.FindAsync(admin, name!, cancellationToken)),
            _ => StopTarget.Tree(await IdKind.Run.FindAsync(admin, name!, cancellationToken)),
        };

    /// <summary>What is stopped, in words that <c>stop</c> takes: a tree by a run of it.</summary>
    private static string Covered(FleetStop stop) =>
        stop.RunId is { } run && stop.Covers.StartsWith("tree:", StringComparison.Ordinal) ? $"tree:{run}" : stop.Covers;

    private static void Print(Output output, StopInForce stopped)
    {
        var until = stopped.Stop.EndsAt is { } end ? $" It ends at {Output.When(end)}." : "";
        output.Line(
            $"Stopped: {Covered(stopped.Stop)}. No new call that it covers will start.{until} To resume: {PrintedCommand.Of("resume", stopped.Stop.Id).ForTerminal()}"
        );
        if (stopped.Stop.Covers.StartsWith("run:", StringComparison.Ordinal))
            output.Line($"Its child runs continue. To stop them too: {PrintedCommand.Of("stop tree", stopped.Stop.RunId)}");
        if (stopped.Warning is { } warning)
            output.Line(warning);
        if (stopped.Calls.Count == 0)
        {
            output.Line("No call is in flight.");
            return;
        }
        output.Line("These calls had already started and may still reach their targets:");
        var table = Output.Table("run", "step", "call", "since", "worker", "key");
        foreach (var call in stopped.Calls)
            table.AddTextRow($"{call.RunId}", call.StepId, call.Tool, Output.When(call.Since), call.Worker, call.Key);
        output.Write(table);
    }

    private static Command Resume(Terminal terminal)
    {
        var id = new Argument<string>("STOP") { Description = "The stop's id or a short form of it, from `stops`, or all." };
        var command = new Command("resume", "End a stop. The paused work resumes gradually.") { id }.WithExamples(
            "coordination resume 0199e0f2-7d5c-7cc0-a0a5-4f7a2f3c1d55",
            "coordination resume all"
        );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var given = invocation.Arguments.GetValue(id)!;
                if (given != "all" && !ShortId.IsValid(given))
                    throw new CommandFailure(
                        ExitCode.Usage,
                        $"'{given}' is not a stop id. Use an id from `coordination stops`, or `all` to end every stop."
                    );
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var (stops, ended) = (await admin.Stops.ListAsync(cancellationToken: cancellationToken), new List<FleetStop>());
                if (given != "all")
                    stops = ShortId.Among(stops, stop => stop.Id, given);
                if (given != "all" && stops.Count > 1)
                    throw new CommandFailure(ExitCode.Usage, $"Several stop ids match {given}. Give more digits.");
                foreach (var stop in stops)
                {
                    if (await admin.StopService.EndAsync(AdminClient.User, stop, cancellationToken))
                        ended.Add(stop);
                }
                if (ended.Count == 0 && given != "all")
                    throw new CommandFailure(ExitCode.NotFound, $"There is no active stop {given}.");
                invocation.Output.Show(
                    new { ended = ended.Select(stop => stop.Id) },
                    _ =>
                        invocation.Output.Line(
                            ended.Count == 0 ? "Nothing was stopped." : $"Resumed: {string.Join(", ", ended.Select(Covered))}."
                        )
                );
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static Command List(Terminal terminal)
    {
        var all = new Option<bool>("--all") { Description = "Include stops that have ended." };
        var verb = new Argument<string?>("list")
        {
            Description = "Optional: `stops list` is the same as `stops`.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        verb.AcceptOnlyFromAmong("list");
        var command = new Command("stops", "Show what is stopped, by whom and why.") { verb, all }.WithExamples(
            "coordination stops",
            "coordination stops list --all"
        );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var stops = await admin.Stops.ListAsync(invocation.Arguments.GetValue(all), cancellationToken);
                invocation.Output.Show(
                    stops,
                    _ =>
                    {
                        var table = Output.Table("stopped", "by", "since", "until", "why", "id");
                        foreach (var stop in stops)
                        {
                            table.AddTextRow(
                                Covered(stop),
                                stop.SetBy,
                                Output.When(stop.SetAt),
                                (stop.EndedAt ?? stop.EndsAt) is { } end ? Output.When(end) : "",
                                stop.Note,
                                $"{stop.Id}"
                            );
                        }
                        invocation.Output.Table(table, stops.Count, int.MaxValue, "stop is active");
                    }
                );
                return ExitCode.Ok;
            }
        );
        return command;
    }
}
