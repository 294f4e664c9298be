using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.Runtime.CompilerServices;

namespace Coordination.Host.CommandLine;

/// <summary>The sections "Notes" and "Examples" of a command's help.</summary>
internal static class Examples
{
    private static readonly ConditionalWeakTable<Command, string[]> Known = [];
    private static readonly ConditionalWeakTable<Command, string[]> Notes = [];

    /// <summary>Adds what the descriptions of the command and its options have no room for, such as a file format.</summary>
    public static Command WithNotes(this Command command, params string[] paragraphs)
    {
        Notes.AddOrUpdate(command, paragraphs);
        return command;
    }

    public static Command WithExamples(this Command command, params string[] lines)
    {
        Known.AddOrUpdate(command, lines);
        return command;
    }

    /// <summary>Adds the sections to the help of the root and all below it.</summary>
    public static void ShowInHelp(Command root, Terminal terminal)
    {
        foreach (var option in root.Options.OfType<HelpOption>())
        {
            if (option.Action is not HelpAction help)
                continue;
            if (!terminal.IsInteractive)
                help.MaxWidth = int.MaxValue;
            option.Action = new HelpWithExamples(help);
        }
    }

    private sealed class HelpWithExamples(HelpAction help) : SynchronousCommandLineAction
    {
        public override bool ClearsParseErrors => true;

        public override int Invoke(ParseResult parseResult)
        {
            var exitCode = help.Invoke(parseResult);
            var (command, output) = (parseResult.CommandResult.Command, parseResult.InvocationConfiguration.Output);
            if (Notes.TryGetValue(command, out var paragraphs))
            {
                output.WriteLine("Notes:");
                foreach (var paragraph in paragraphs)
                    output.WriteLine($"  {paragraph}");
                output.WriteLine();
            }
            if (Known.TryGetValue(command, out var lines))
            {
                output.WriteLine("Examples:");
                foreach (var line in lines)
                    output.WriteLine($"  {line}".TrimEnd());
            }
            return exitCode;
        }
    }
}
