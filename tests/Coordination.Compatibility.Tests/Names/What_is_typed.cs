using System.Collections;
using System.CommandLine;
using System.CommandLine.Completions;
using System.Reflection;
using Coordination.Host.CommandLine;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>Command lines in scripts, runbooks and the pages of the release.</summary>
[Trait("kind", "compatibility")]
public sealed class What_is_typed
{
    private static RootCommand Program => CoordinationCommand.Build(new Terminal(TextReader.Null, TextWriter.Null, TextWriter.Null));

    /// <summary>The full names of the commands that have no subcommands, such as <c>runs list</c>.</summary>
    internal static IEnumerable<string> Commands => Program.Subcommands.SelectMany(Leaves);

    public static TheoryData<string> Shown => [.. File.ReadLines(Released.PathOf("command-lines.txt"))];

    [Fact]
    public void Every_command_option_default_and_argument_stands() => Released.ShouldStand("commands.txt", Of(Program, "coordination"));

    [Fact]
    public void Every_exit_code_stands() =>
        Released.ShouldStand(
            "exit-codes.txt",
            typeof(ExitCode)
                .GetFields(BindingFlags.Static | BindingFlags.Public)
                .Select(code => new Item($"{code.GetRawConstantValue()}", code.Name))
        );

    [Theory, MemberData(nameof(Shown))]
    public void A_line_that_the_release_showed_is_understood(string line) =>
        Program.Parse(Typed.Words(line)).Errors.Select(error => error.Message).ShouldBeEmpty();

    private static IEnumerable<string> Leaves(Command command) =>
        command.Subcommands.Count == 0 ? [command.Name] : command.Subcommands.SelectMany(Leaves).Select(leaf => $"{command.Name} {leaf}");

    private static IEnumerable<Item> Of(Command command, string name) =>
        [
            new Item(name, "command"),
            .. command.Aliases.Select(alias => new Item($"{name} ({alias})", "alias")),
            .. command.Arguments.SelectMany((argument, at) => Of(name, argument, at)),
            .. command.Options.SelectMany(option => Of(name, option)),
            .. command.Subcommands.SelectMany(child => Of(child, $"{name} {child.Name}")),
        ];

    // Its place names an argument; what the help calls it does not matter to a script.
    private static IEnumerable<Item> Of(string command, Argument argument, int at) =>
        [
            new Item(
                $"{command} #{at + 1}",
                TypeWords.Of(argument.ValueType)
                    + Default(argument.HasDefaultValue ? argument.GetDefaultValue() : null)
                    + (argument.Arity.MinimumNumberOfValues > 0 && !argument.HasDefaultValue ? Released.Needed : "")
            ),
            .. Values($"{command} #{at + 1}", argument, argument.ValueType),
        ];

    private static IEnumerable<Item> Of(string command, Option option) =>
        [
            new Item(
                $"{command} {option.Name}",
                TypeWords.Of(option.ValueType)
                    + (option.Recursive ? ", of every command" : "")
                    + Default(option.HasDefaultValue ? option.GetDefaultValue() : null)
                    + (option.Required ? Released.Needed : "")
            ),
            .. option.Aliases.Select(alias => new Item($"{command} {alias}", option.Name)),
            .. Values($"{command} {option.Name}", option, option.ValueType),
        ];

    private static IEnumerable<Item> Values(string name, Symbol symbol, Type type) =>
        type == typeof(bool)
            ? []
            : symbol.GetCompletions(CompletionContext.Empty).Select(value => new Item($"{name} = {value.Label}", "value"));

    private static string Default(object? value) =>
        value switch
        {
            false or (IEnumerable and not string) => "",
            string user when user == Environment.UserName => ", default the user's name",
            _ => TypeWords.Default(value),
        };
}
