using System.CommandLine;

namespace Coordination.Host.Teams;

internal static class TeamArgument
{
    public static Argument<string> Name() => new("TEAM") { Description = "The team's name: 1 to 40 of a-z 0-9 -." };

    public static Option<string[]> Types(string name, string description) => List(name, "TYPES", description);

    public static Option<string[]> List(string name, string helpName, string description) =>
        new(name)
        {
            Description = description,
            HelpName = helpName,
            DefaultValueFactory = _ => [],
            CustomParser = given =>
                [
                    .. given.Tokens.SelectMany(token =>
                        token.Value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                    ),
                ],
        };
}
