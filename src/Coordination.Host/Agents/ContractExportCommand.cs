using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using Coordination.Host.CommandLine;
using Coordination.Host.Exports;
using Coordination.Host.Serving;

namespace Coordination.Host.Agents;

/// <summary><c>contracts export</c>: writes contracts for programs in other languages, as schemas or as a typed module.</summary>
internal static partial class ContractExportCommand
{
    public static Command Build(Terminal terminal)
    {
        var names = new Argument<string[]>("CONTRACT")
        {
            Description = "The contracts to export. Default: all. After --, a program to start and read instead of the registry.",
        };
        var folder = new Option<string>("--to")
        {
            Description =
                "The folder for the module, or for CONTRACT.json, which an SDK reads, and CONTRACT.schema.json, for code generators.",
            HelpName = "FOLDER",
            Required = true,
        };
        var assembly = new Option<string?>("--assembly")
        {
            Description = "Read the public static AgentContract members of this assembly instead of the registry. This runs its code.",
            HelpName = "FILE",
        };
        var agent = new Option<string?>("--agent") { Description = "Only the contracts of this agent type.", HelpName = "TYPE" };
        var language = new Option<string?>("--language") { Description = "Write one module of types and contracts instead of schemas." };
        language.AcceptOnlyFromAmong([.. ModuleLanguage.All.Select(one => one.Name)]);
        var lossy = new Option<bool>("--lossy") { Description = "Write the module even if its language cannot hold a member exactly." };
        return Invocation.Attach(
            new Command("export", "Write contracts to files, as JSON Schemas or as a typed module.")
            {
                names,
                folder,
                assembly,
                agent,
                language,
                lossy,
            }.WithExamples(
                "coordination contracts export --assembly Claims.Contracts.dll --to contracts",
                "coordination contracts export refund.v1 --to contracts",
                "coordination contracts export --assembly Claims.Contracts.dll --language python --to claims_contracts",
                "coordination contracts export --language typescript --to src -- python agent.py"
            ),
            terminal,
            async (invocation, cancellationToken) =>
            {
                var arguments = invocation.Arguments;
                var program = ProgramOf(arguments);
                var wanted = (arguments.GetValue(names) ?? [])[..^program.Length];
                var target = ModuleLanguage.All.FirstOrDefault(one => one.Name == arguments.GetValue(language));
                if (target is null && arguments.GetValue(lossy))
                    throw new CommandFailure(ExitCode.Usage, "--lossy needs --language.");
                var agentType = arguments.GetValue(agent);
                var found = (arguments.GetValue(assembly), program) switch
                {
                    (null, []) => await RegisteredAsync(invocation, agentType, wanted, cancellationToken),
                    (null, _) => await ContractProgram.ReadAsync(invocation, program, agentType, cancellationToken),
                    (var file, []) => ContractAssembly.Read(file, agentType),
                    _ => throw new CommandFailure(ExitCode.Usage, "Give either --assembly or a program, not both."),
                };

                var (chosen, to) = (Choose(found, wanted), arguments.GetValue(folder)!);
                var files = target is null
                    ? chosen.SelectMany(ContractFiles.Schemas)
                    : ContractFiles.Module(ModuleOf(chosen, target, arguments.GetValue(lossy), invocation.Output), target, to);
                var written = await ContractFiles.WriteAsync(files, to, cancellationToken);
                invocation.Output.Show(new { Files = written }, _ => written.ForEach(path => invocation.Output.Line(path)));
            }
        );
    }

    /// <summary>Returns the words after <c>--</c>, unless all of them are the names of contracts.</summary>
    private static string[] ProgramOf(ParseResult arguments)
    {
        string[] words = [.. arguments.Tokens.SkipWhile(token => token.Type != TokenType.DoubleDash).Skip(1).Select(token => token.Value)];
        return words.All(ContractName().IsMatch) ? [] : words;
    }

    private static ContractModule ModuleOf(List<ExportedContract> contracts, ModuleLanguage language, bool isLossy, Output output)
    {
        try
        {
            var module = new ContractModule(contracts);
            var losses = language.LossesOf(module);
            if (losses.Count > 0 && !isLossy)
            {
                var message = $"A {language.Name} module cannot hold these members exactly. Change their types, or add --lossy.";
                throw new CommandFailure(ExitCode.Usage, string.Join("\n  ", losses.Prepend(message)), [.. losses]);
            }
            losses.ForEach(loss => output.Note($"Not exact: {loss}."));
            return module;
        }
        catch (InvalidDataException invalid)
        {
            throw new CommandFailure(ExitCode.Usage, invalid.Message, inner: invalid);
        }
    }

    private static async Task<List<ExportedContract>> RegisteredAsync(
        Invocation invocation,
        string? agentType,
        string[] wanted,
        CancellationToken cancellationToken
    )
    {
        await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
        var registered = await admin.Contracts.ListAsync(agentType, contract: null, cancellationToken);
        var found = new List<ExportedContract>();
        // A team chooses the name, which becomes a file's name here.
        foreach (var one in registered.Where(one => Path.GetFileName(one.Contract) == one.Contract && IsWanted(one.Contract, wanted)))
        {
            var texts = await admin.Contracts.SchemasAsync(one.Key, cancellationToken);
            found.Add(new(one.Contract, SchemaPair.Read(texts?.Input), SchemaPair.Read(texts?.Output)) { AgentType = one.AgentType });
        }
        return found;
    }

    private static bool IsWanted(string name, string[] wanted) => wanted.Length == 0 || wanted.Contains(name, StringComparer.Ordinal);

    private static List<ExportedContract> Choose(List<ExportedContract> found, string[] wanted)
    {
        var chosen = found.Where(one => IsWanted(one.Name, wanted)).OrderBy(one => one.Name, StringComparer.Ordinal).ToList();
        if (wanted.Except(chosen.Select(one => one.Name), StringComparer.Ordinal).FirstOrDefault() is { } missing)
            throw new CommandFailure(ExitCode.NotFound, $"There is no contract '{missing}'. A name includes its version, as in refund.v1.");
        if (chosen.Count == 0)
            throw new CommandFailure(ExitCode.NotFound, "There is no contract to export.");
        if (chosen.CountBy(one => one.Name, StringComparer.Ordinal).FirstOrDefault(name => name.Value > 1).Key is { } twice)
            throw new CommandFailure(ExitCode.Usage, $"Several contracts are named '{twice}'. Choose an agent type with --agent.");
        return chosen;
    }

    [GeneratedRegex(@"^[a-z0-9.-]+\.v[0-9]+$", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex ContractName();
}
