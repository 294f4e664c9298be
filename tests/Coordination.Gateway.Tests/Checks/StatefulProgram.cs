namespace Coordination.Gateway.Tests.Checks;

/// <summary>One statement of a <see cref="StatefulProgram"/>. Its name is unique in the program.</summary>
internal sealed record Instruction(string Op, string Name, params Instruction[] Body);

/// <summary>A program that keeps one sum correctly, in a variable, and another in an object that its functions change.</summary>
/// <param name="Ledger">Where its functions note their calls.</param>
/// <param name="Body">Its statements.</param>
/// <param name="ReturnsState">Whether its output has the object's sum.</param>
internal sealed record StatefulProgram(string Ledger, Instruction[] Body, bool ReturnsState)
{
    private static readonly string[] Calls = ["effect", "read", "declined", "backoff"];
    private static readonly string[] Waits = ["ask", "sleep", "child", "receive"];
    private static readonly string[] Changes = ["change-effect", "change-read"];
    private static readonly string[] Uses = ["use-effect", "use-read", "use-ask", "use-child"];

    /// <summary>Whether an argument or the output reads what a function has changed.</summary>
    public bool IsWrong()
    {
        var hasChanged = false;
        return ReadsChange(Body, ref hasChanged) || (hasChanged && ReturnsState);
    }

    /// <summary>Without a suspension at every call, no replay reaches a use that a checkpoint follows, so a loop then has none.</summary>
    public static StatefulProgram Draw(int seed, bool usesInLoops)
    {
        var (random, names) = (new Random(seed), 0);
        return new($"{seed}", Block(depth: 0, isInLoop: false), ReturnsState: random.Next(4) == 0);

        Instruction[] Block(int depth, bool isInLoop) =>
            [.. Enumerable.Range(0, random.Next(1, 3) + (depth == 0 ? 2 : 0)).Select(_ => One(depth, isInLoop))];

        Instruction One(int depth, bool isInLoop)
        {
            var name = $"s{++names}";
            return random.Next(depth < 2 ? 13 : 10) switch
            {
                < 2 => new(Pick(Calls), name),
                < 5 => new(Pick(Waits), name),
                < 8 => new(Pick(Changes), name),
                < 10 => new(Pick(isInLoop && !usesInLoops ? Calls : Uses), name),
                10 => new(
                    "parallel",
                    name,
                    new("branch", $"{name}a", Block(depth + 1, isInLoop)),
                    new("branch", $"{name}b", Block(depth + 1, isInLoop))
                ),
                11 => new("limit", name, Block(depth + 1, isInLoop)),
                _ => depth == 0 ? new("loop", name, Block(depth + 1, isInLoop: true)) : new(Pick(Waits), name),
            };
        }

        string Pick(string[] ops) => ops[random.Next(ops.Length)];
    }

    public override string ToString() => $"{Describe(Body)}{(ReturnsState ? ", return state" : "")}";

    private static string Describe(Instruction[] body) =>
        string.Join(", ", body.Select(one => one.Body is [] ? $"{one.Op} {one.Name}" : $"{one.Op} [{Describe(one.Body)}]"));

    /// <summary>A branch has an object of its own, and a loop has two rounds.</summary>
    private static bool ReadsChange(Instruction[] body, ref bool hasChanged)
    {
        foreach (var one in body)
        {
            var ofBranch = false;
            hasChanged |= Changes.Contains(one.Op);
            var reads = one.Op switch
            {
                "branch" => ReadsChange(one.Body, ref ofBranch),
                "loop" => ReadsChange([.. one.Body, .. one.Body], ref hasChanged),
                _ => (hasChanged && Uses.Contains(one.Op)) || ReadsChange(one.Body, ref hasChanged),
            };
            if (reads)
                return true;
        }

        return false;
    }
}
