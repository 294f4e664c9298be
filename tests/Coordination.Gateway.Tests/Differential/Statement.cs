namespace Coordination.Gateway.Tests.Differential;

internal enum Form
{
    /// <summary>An effect that succeeds, and returns a value of a common type.</summary>
    Act,
    Read,

    /// <summary>An effect whose function declares its failure, with a subclass of the user's.</summary>
    Declined,

    /// <summary>A read that throws the user's own exception.</summary>
    SoldOut,

    /// <summary>A retry helper around an effect that is declined once.</summary>
    Retried,

    /// <summary>An irreversible effect whose first request succeeds, and whose second fails.</summary>
    TwoRequests,

    /// <summary>A loop that repeats one effect without saying what it means.</summary>
    Unscoped,

    /// <summary>Three rounds with checkpoints: a call that is declined twice, child runs, or rarely an undeclared repeat of either.</summary>
    Monthly,

    /// <summary>A read whose function waits for a thread or a timer, under a time limit.</summary>
    Threaded,

    /// <summary>A child run with settings, a vote, a detached run or a shown value.</summary>
    Call,
    Catch,
    Finally,
    Loop,

    /// <summary>A loop with a checkpoint after each round.</summary>
    KeptLoop,
    Tenant,

    /// <summary>Each statement of the body is a branch.</summary>
    Parallel,
}

/// <summary>A statement of ordinary code, which <see cref="SourceText"/> writes in each language.</summary>
/// <param name="Form">What it does.</param>
/// <param name="N">Chooses among its variants: the value, the effect's class, the caught class, or the way to await several things.</param>
/// <param name="Body">The nested statements.</param>
/// <param name="Handler">Those of its <c>catch</c> or <c>finally</c>.</param>
internal sealed record Statement(Form Form, int N, Statement[] Body, Statement[] Handler)
{
    private static readonly Form[] Leaves = [Form.Act, Form.Act, Form.Act, Form.Read, Form.Retried, Form.Threaded, Form.Call, Form.Monthly];
    private static readonly Form[] Blocks =
    [
        Form.Catch,
        Form.Catch,
        Form.Finally,
        Form.Loop,
        Form.KeptLoop,
        Form.Tenant,
        Form.Parallel,
        Form.Parallel,
    ];

    public static Statement Of(Form form, int n = 0, params Statement[] body) => new(form, n, body, []);

    public static Statement[] Draw(Random random) => Draw(random, depth: 0, mayFail: random.Next(10) == 0);

    /// <summary>Returns the programs that lack one statement, or one level of nesting.</summary>
    public static IEnumerable<Statement[]> Smaller(Statement[] program) =>
        from index in Enumerable.Range(0, program.Length)
        from replacement in program[index].Replacements()
        select (Statement[])[.. program[..index], .. replacement, .. program[(index + 1)..]];

    public bool Has(Form form) => Form == form || Body.Concat(Handler).Any(inner => inner.Has(form));

    private static Statement[] Draw(Random random, int depth, bool mayFail) =>
        [.. Enumerable.Range(0, random.Next(1, 3) + (depth == 0 ? 1 : 0)).Select(_ => DrawOne(random, depth, mayFail))];

    private static Statement DrawOne(Random random, int depth, bool mayFail)
    {
        var n = random.Next(1_000);
        if (random.Next(3) < depth || depth >= 2 || random.Next(4) == 0)
        {
            var leaf =
                random.Next(60) is var rare && rare < 2 ? (rare == 0 ? Form.TwoRequests : Form.Unscoped)
                : mayFail && random.Next(2) == 0 ? (random.Next(2) == 0 ? Form.Declined : Form.SoldOut)
                : Leaves[random.Next(Leaves.Length)];
            return Of(leaf, n);
        }

        var form = Blocks[random.Next(Blocks.Length)];
        return new(
            form,
            n,
            Draw(random, depth + 1, mayFail || form is Form.Catch or Form.Parallel),
            form is Form.Catch or Form.Finally ? [DrawOne(random, depth: 2, mayFail: false)] : []
        );
    }

    private IEnumerable<Statement[]> Replacements() =>
        [
            [],
            .. Body.Length > 0 ? [Body] : Array.Empty<Statement[]>(),
            .. Smaller(Body).Select(body => new[] { this with { Body = body } }),
            .. Smaller(Handler).Select(handler => new[] { this with { Handler = handler } }),
        ];
}
