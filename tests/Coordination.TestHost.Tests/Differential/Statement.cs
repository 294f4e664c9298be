namespace Coordination.TestHost.Tests.Differential;

internal enum Form
{
    /// <summary>An effect that succeeds in the end, after one of the <see cref="Fault"/>s that its class survives.</summary>
    Act,

    /// <summary>A call that fails for good, with an exception of some class.</summary>
    Failing,

    /// <summary>A bill that is paid if a read of the balance allows it. All these reads are equal.</summary>
    Bill,

    /// <summary>A sleep or a question.</summary>
    Wait,

    /// <summary>A value of some type as a result, or as the scope of two effects.</summary>
    Value,

    /// <summary>Correct code on EF Core.</summary>
    Database,

    /// <summary>Code on EF Core that no replay can reproduce.</summary>
    Tracking,

    /// <summary>A child run that pays, that fails, or that pays and then fails.</summary>
    Child,

    /// <summary>Three rounds with checkpoints: a call that is declined twice, child runs, or rarely an undeclared repeat of either.</summary>
    Monthly,
    Catch,
    Finally,
    Using,
    Loop,

    /// <summary>Each statement of the body is a branch.</summary>
    Parallel,
}

/// <summary>A statement of ordinary code, which <see cref="SourceText"/> writes in C#.</summary>
/// <param name="Form">What it does.</param>
/// <param name="N">Chooses among its variants.</param>
/// <param name="Body">The nested statements.</param>
/// <param name="Handler">Those of its <c>catch</c>, its <c>finally</c> or its disposal.</param>
internal sealed record Statement(Form Form, int N, Statement[] Body, Statement[] Handler)
{
    private static readonly Form[] Leaves =
    [
        Form.Act,
        Form.Act,
        Form.Act,
        Form.Bill,
        Form.Wait,
        Form.Value,
        Form.Database,
        Form.Child,
        Form.Monthly,
    ];
    private static readonly Form[] BranchLeaves = [Form.Act, Form.Act, Form.Act, Form.Wait, Form.Child];
    private static readonly Form[] Blocks =
    [
        Form.Catch,
        Form.Catch,
        Form.Catch,
        Form.Finally,
        Form.Using,
        Form.Loop,
        Form.Parallel,
        Form.Parallel,
    ];

    /// <summary>Whether it repeats an act without saying what that means.</summary>
    public bool HasRepeat => (Form == Form.Monthly && N % 20 < 2) || Body.Concat(Handler).Any(inner => inner.HasRepeat);

    public static Statement Of(Form form, int n = 0, params Statement[] body) => new(form, n, body, []);

    public static Statement[] Draw(Random random) => Draw(random, depth: 0, mayFail: random.Next(10) == 0, isBranch: false);

    /// <summary>Returns the programs that lack one statement, or one level of nesting.</summary>
    public static IEnumerable<Statement[]> Smaller(Statement[] program) =>
        from index in Enumerable.Range(0, program.Length)
        from replacement in program[index].Replacements()
        select (Statement[])[.. program[..index], .. replacement, .. program[(index + 1)..]];

    public bool Has(Form form) => Form == form || Body.Concat(Handler).Any(inner => inner.Has(form));

    private static Statement[] Draw(Random random, int depth, bool mayFail, bool isBranch) =>
        [.. Enumerable.Range(0, random.Next(1, 3) + (depth == 0 ? 1 : 0)).Select(_ => DrawOne(random, depth, mayFail, isBranch))];

    /// <summary>Branches share no balance and no <c>DbContext</c>, because even a plain run would then depend on timing.</summary>
    private static Statement DrawOne(Random random, int depth, bool mayFail, bool isBranch)
    {
        var n = random.Next(10_000);
        if (depth >= 3 || random.Next(4) <= depth)
        {
            var leaf =
                mayFail && random.Next(3) == 0 ? Form.Failing
                : isBranch ? BranchLeaves[random.Next(BranchLeaves.Length)]
                : random.Next(40) == 0 ? Form.Tracking
                : Leaves[random.Next(Leaves.Length)];
            return Of(leaf, n);
        }

        var form = Blocks[random.Next(Blocks.Length)];
        var body =
            form == Form.Parallel
                ? [.. Enumerable.Range(0, random.Next(2, 4)).Select(_ => DrawOne(random, depth + 1, mayFail, isBranch: true))]
                : Draw(random, depth + 1, mayFail || form == Form.Catch, isBranch);
        return new(form, n, body, form is Form.Loop or Form.Parallel ? [] : [DrawOne(random, depth: 3, mayFail: false, isBranch)]);
    }

    private IEnumerable<Statement[]> Replacements() =>
        [
            [],
            .. Body.Length > 0 ? [Body] : Array.Empty<Statement[]>(),
            .. Smaller(Body).Select(body => new[] { this with { Body = body } }),
            .. Smaller(Handler).Select(handler => new[] { this with { Handler = handler } }),
        ];
}
