using System.CommandLine;
using Coordination.Host.CommandLine;
using Coordination.Host.Serving;

namespace Coordination.Host.Runs;

/// <summary><c>runs erase</c>: removes the content of run trees.</summary>
internal static class EraseCommand
{
    public static Command Build(Terminal terminal)
    {
        var runs = new Argument<string[]>("RUN")
        {
            Description = "Ids of runs or ballots. Each is erased with its whole tree.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var label = new Option<string?>("--label") { Description = "Erase all runs with exactly this label.", HelpName = "KEY=VALUE" };
        var conversation = new Option<string?>("--conversation")
        {
            Description = "Erase the conversations with this agent type and key, and all their turns.",
            HelpName = "AGENT/KEY",
        };
        var query = new Option<string?>("--query")
        {
            Description = "Erase all runs that match label:, scope:, requester: and tenant: exactly.",
            HelpName = "QUERY",
        };
        var tenant = new Option<string?>("--tenant")
        {
            Description = "Include only this tenant. Default: all tenants.",
            HelpName = "TENANT",
        };
        var detached = new Option<bool>("--detached") { Description = "Also erase the detached runs that these runs have submitted." };
        var records = new Option<bool>("--records")
        {
            Description = "Also erase every version of the shared records that these runs have written.",
        };
        var force = new Option<bool>("--force") { Description = "Also erase runs that still owe a compensation or a clean-up." };
        var command = new Command("erase", "Erase the content of ended runs permanently. After an interruption, repeat the command.")
        {
            runs,
            label,
            conversation,
            query,
            tenant,
            detached,
            records,
            force,
        }.WithExamples(
            "coordination runs erase --label customer=17 --dry-run",
            "coordination runs erase 0199c1f2-7a30-7c4e-9d1b-2f6a5e8b4c10 --note \"request 2041\" --yes"
        );
        command.Validators.Add(result =>
        {
            var ids = result.GetResult(runs)?.Tokens ?? [];
            if (ids.FirstOrDefault(id => !ShortId.IsValid(id.Value)) is { } invalid)
                result.AddError($"'{invalid.Value}' is not the id of a run or ballot.");
            else if (
                new[]
                {
                    ids.Count > 0,
                    result.GetResult(label) is not null,
                    result.GetResult(conversation) is not null,
                    result.GetResult(query) is not null,
                }.Count(given => given) != 1
            )
                result.AddError("Specify exactly one of RUN, --label, --conversation and --query.");
        });
        return ErasureDialog.Attach(
            command,
            terminal,
            async (invocation, admin, options, cancellationToken) =>
            {
                var given = invocation.Arguments;
                options = options with
                {
                    Tenant = given.GetValue(tenant),
                    IncludeDetached = given.GetValue(detached),
                    IncludeRecords = given.GetValue(records),
                    Force = given.GetValue(force),
                };
                if (given.GetValue(query) is { } text)
                    return await admin.Erasures.PlanQueryAsync(text, options, cancellationToken);
                if (given.GetValue(label) is { } pair)
                {
                    return pair.Split('=', 2) is [var key, var value]
                        ? await admin.Erasures.PlanLabelAsync(key, value, options, cancellationToken)
                        : throw new CommandFailure(ExitCode.Usage, "--label must be KEY=VALUE, for example customer=17.");
                }
                if (given.GetValue(conversation) is { } named)
                {
                    return named.Split('/', 2) is [var agentType, var key]
                        ? await admin.Erasures.PlanConversationAsync(agentType, key, options, cancellationToken)
                        : throw new CommandFailure(ExitCode.Usage, "--conversation must be AGENT/KEY, for example chat/17.");
                }
                List<Guid> ids = [];
                foreach (var run in given.GetValue(runs)!)
                    ids.Add(await IdKind.Run.FindAsync(admin, run, cancellationToken));
                return await admin.Erasures.PlanRunsAsync(ids, options, cancellationToken);
            }
        );
    }
}
