using Coordination.Bench.Peers;

namespace Coordination.Bench.Workloads;

/// <summary>The arguments of the subcommand <c>workloads</c>.</summary>
internal sealed record WorkloadOptions
{
    public const string TypeScript = "typescript";
    public const string Python = "python";
    public const string CSharp = "csharp";

    public const string Usage = """
        usage: bench/run.sh workloads [--shapes a,b] [--languages a,b] [--scales a,b] [--rounds N] [--servers] [--no-dbos]
                                      [--command FILE] [--sdks FOLDER]

          --shapes      of no-waits, approvals, checkpoints, frequent-checkpoints, chat, resumption (default: all)
          --languages   of typescript, python, csharp (default: all)
          --scales      multiples, up to 100, of the usual size: 30 calls, 20 turns, a resumption at call 300 (default 1,10)
          --rounds N    measures every case N times, and prints the medians (default 1)
          --servers     runs Coordination on PostgreSQL and RabbitMQ instead of SQLite
          --no-dbos     omits DBOS, and with it the need for PostgreSQL
          --command     another build of the command coordination, for Python and TypeScript. C# always uses this checkout
          --sdks        the folder sdks of another checkout

        It needs ss, and micromamba, which installs Node.js and Python. Servers are started for the run and removed after it.
        """;

    private static readonly string[] AllLanguages = [TypeScript, Python, CSharp];

    public IReadOnlyList<Shape> Shapes { get; private init; } = Shape.All;

    public IReadOnlyList<string> Languages { get; private init; } = AllLanguages;

    public IReadOnlyList<int> Scales { get; private init; } = [1, 10];

    public int Rounds { get; private init; } = 1;

    public bool OnServers { get; private init; }

    public bool HasDbos { get; private init; } = true;

    public string Command { get; private init; } = Installation.Command;

    public string Sdks { get; private init; } = Path.GetFullPath("../../../../sdks", AppContext.BaseDirectory);

    /// <exception cref="FormatException">An argument is wrong; the message names it.</exception>
    public static WorkloadOptions Read(string[] args)
    {
        var (options, rest) = (new WorkloadOptions(), new Queue<string>(args));
        while (rest.TryDequeue(out var name))
        {
            options = name switch
            {
                "--servers" => options with { OnServers = true },
                "--no-dbos" => options with { HasDbos = false },
                _ => options.With(name, rest.TryDequeue(out var value) ? value : ""),
            };
        }
        return options;
    }

    private WorkloadOptions With(string name, string value)
    {
        var wrong = new FormatException($"{name} cannot be \"{value}\".");
        return name switch
        {
            "--shapes" => this with { Shapes = List(part => Shape.All.FirstOrDefault(shape => shape.Name == part) ?? throw wrong) },
            "--languages" => this with { Languages = List(part => AllLanguages.Contains(part) ? part : throw wrong) },
            "--scales" => this with { Scales = List(Number) },
            "--rounds" => this with { Rounds = Number(value) },
            "--command" => this with { Command = File.Exists(value) ? Path.GetFullPath(value) : throw wrong },
            "--sdks" => this with { Sdks = Directory.Exists(Path.Combine(value, "python", "src")) ? Path.GetFullPath(value) : throw wrong },
            _ => throw new FormatException($"{name} does not belong here."),
        };

        T[] List<T>(Func<string, T> read) => [.. value.Split(',').Select(read).Distinct()];

        int Number(string text) => int.TryParse(text, out var number) && number is > 0 and <= 100 ? number : throw wrong;
    }
}
