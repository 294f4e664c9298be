namespace Coordination.TestRun;

/// <summary>
/// Which tests run where, and beside which others. Their traits decide:
/// needs=servers, needs=model-server, needs=browser and needs=containers say what a test cannot do without; run=alone that other programs would disturb it;
/// depends=server-version that another version of a server may make it end otherwise, depends=server-start that the way a server is started may; long=NAME that it belongs to that extended suite only.
/// The short run includes a server test with tier=smoke, and omits a server-free test with tier=ci or tier=check. --check omits only tier=ci.
/// --all leaves tier=wide to the suite of that name.
/// </summary>
internal static class Schedule
{
    /// <summary>Places for programs that run at once. Two would leave two processors idle for a tenth of the time.</summary>
    private const int SideBySide = 3;

    /// <summary>So many where they wait for servers that come and go.</summary>
    private const int Waiting = 3;
    private const string WideTier = "tier=wide";
    private const string Short = "long!=*";
    private const string Shared = "run!=alone";
    private const string Alone = "run=alone";
    private const string AnyServer = "needs!=containers";

    /// <summary>Only what needs no server and no browser.</summary>
    public static IReadOnlyList<Phase> Unit(IReadOnlyList<TestProgram> programs) => [WithoutServers(programs)];

    /// <summary>The server-free tests of every project, except for slow classes and the tests of the packages, which build other programs.</summary>
    public static IReadOnlyList<Phase> Check(IReadOnlyList<TestProgram> programs, IEnumerable<string> slowClasses)
    {
        // xunit cannot combine a query filter with a list of classes.
        string[] omitted =
        [
            .. new[] { "long=*", "needs=servers", "needs=model-server", "needs=browser", "tier=ci" }.SelectMany(trait =>
                new[] { "-trait-", trait }
            ),
            .. slowClasses.SelectMany(name => new[] { "-class-", name }),
        ];
        var parts =
            from program in programs
            where program.Name is not ("Coordination.Packages.Tests" or "Coordination.Monitor.Browser.Tests")
            select new Part(program, ServerKinds.None, "check", omitted);
        return [new Phase("without servers", SideBySide, [.. parts])];
    }

    /// <summary>The smoke tests, which come first so that a server that cannot start is reported early, and the quick server-free tests.</summary>
    public static IReadOnlyList<Phase> ShortRun(IReadOnlyList<TestProgram> programs, string servers)
    {
        var smoke = SideBySideWith("the README's guarantees, on servers", programs, servers, servers, "tier=smoke", "needs=servers");
        return
        [
            smoke with
            {
                Expects = [.. smoke.Parts.Select(part => part.Program.Name)],
            },
            WithoutServers(programs, "tier!=ci", "tier!=check"),
        ];
    }

    /// <summary>
    /// All but the extended suites on one kind of server and, where there is a second kind, what depends on the server there: on its version and start, or, where both
    /// kinds are of the same versions (<paramref name="alike"/>), on its start. That includes tier=wide, whose suite uses only one kind.
    /// </summary>
    public static IReadOnlyList<Phase> Ordinary(
        IReadOnlyList<TestProgram> programs,
        string first,
        string? second = null,
        bool alike = false
    )
    {
        var phases = ByIsolation(programs, "tier!=wide", first, first, second, alike);
        return [phases[0] with { Expects = [.. programs.Select(program => program.Name)] }, .. phases[1..]];
    }

    /// <summary>The phases of an extended suite.</summary>
    public static IReadOnlyList<Phase> Extended(IReadOnlyList<TestProgram> programs, string servers, ExtendedSuite suite) =>
        suite.Name switch
        {
            ExtendedSuite.Wide => ByIsolation(programs, WideTier, suite.Name, servers),
            ExtendedSuite.Native => Again(programs, ServerKinds.Native, suite.Name, "needs=servers"),
            ExtendedSuite.Newest => OnNewest(programs, servers == ServerKinds.Running ? servers : ServerKinds.Newest),
            _ =>
            [
                .. from selection in suite.Selections
                where !(selection.NeedsContainers && servers == ServerKinds.Native)
                from program in programs
                where program.Name == selection.Program
                let part = new Part(program, selection.NeedsServers ? servers : ServerKinds.None, suite.Name, selection.Choice)
                {
                    Environment = selection.Environment,
                }
                select new Phase(suite.Name, AtOnce: 1, [part]) { Expects = [program.Name] },
            ],
        };

    /// <summary>The programs that have tests in the suite <c>wide</c>, by the names with which <c>./test.sh --full wide</c> selects them.</summary>
    public static IReadOnlyDictionary<string, TestProgram> SubjectsOfWide(IReadOnlyList<TestProgram> programs) =>
        programs.Where(program => program.MayMeet(WideTier)).ToDictionary(program => program.Subject, StringComparer.OrdinalIgnoreCase);

    /// <summary>Tests of these names, twenty times.</summary>
    public static IReadOnlyList<Phase> Repeated(IReadOnlyList<TestProgram> programs, string servers, IReadOnlyList<string> names)
    {
        string[] methods = [.. names.Select(name => name.Split('(')[0])];
        var parts =
            from name in methods
            from program in programs
            where
                !name.StartsWith("Coordination.", StringComparison.Ordinal) || name.StartsWith(program.Name + ".", StringComparison.Ordinal)
            group name by program;
        return
        [
            .. Enumerable
                .Range(1, 20)
                .Select(time => new Phase(
                    $"time {time}",
                    AtOnce: 1,
                    [
                        .. parts.Select(part => new Part(
                            part.Key,
                            servers,
                            $"{time:00}",
                            [.. part.SelectMany(name => new[] { "-method", $"*{name}*" })]
                        )),
                    ]
                )
                {
                    Expects = methods,
                }),
        ];
    }

    /// <summary>Runs the tests of a tier in parallel, and then those that must run alone.</summary>
    private static Phase[] ByIsolation(
        IReadOnlyList<TestProgram> programs,
        string tier,
        string folder,
        string first,
        string? second = null,
        bool alike = false
    )
    {
        string[] here = first == ServerKinds.Native ? [Short, tier, AnyServer] : [Short, tier];
        string[] there = [Short, AnyServer, alike ? "depends=server-start" : "depends=server-version"];
        TestProgram[] idle = [.. programs.Where(program => program.IsIdle)];
        TestProgram[] busy = [.. programs.Where(program => !program.IsIdle)];
        return
        [
            new(
                "side by side",
                SideBySide,
                [
                    .. programs.SelectMany(program =>
                        Parts([program], first, folder, [.. here, Shared]).Concat(Parts([program], second, $"{second}", [.. there, Shared]))
                    ),
                ]
            ),
            new(
                "alone, mostly waiting",
                Waiting,
                [
                    .. first == ServerKinds.Native ? [] : Parts(idle, first, folder + "-engine", [.. here, Alone, "needs=containers"]),
                    .. Parts(idle, first, folder + "-alone", [.. here, Alone, AnyServer, "depends!=server-version"]),
                    .. Parts(idle, first, folder + "-versions", [.. here, Alone, AnyServer, "depends=server-version"]),
                    .. Parts(idle, second, second + "-alone", [.. there, Alone]),
                ]
            ),
            new(
                "alone",
                AtOnce: 1,
                [.. Parts(busy, first, folder + "-alone", [.. here, Alone]), .. Parts(busy, second, second + "-alone", [.. there, Alone])]
            ),
        ];
    }

    private static Phase WithoutServers(IReadOnlyList<TestProgram> programs, params string[] conditions) =>
        SideBySideWith(
            "without servers",
            programs,
            ServerKinds.None,
            "unit",
            [Short, "needs!=servers", "needs!=model-server", "needs!=browser", .. conditions]
        );

    private static Phase[] OnNewest(IReadOnlyList<TestProgram> programs, string servers)
    {
        string[] possible = servers == ServerKinds.Running ? ["depends!=server-start"] : [];
        return
        [
            .. Again(programs, servers, "newest", ["depends=server-version", .. possible]),
            .. Again(programs, servers, "newest-smoke", ["tier=smoke", "needs=servers", "depends!=server-version", .. possible]),
        ];
    }

    /// <summary>Repeats regular tests on servers that are not containers.</summary>
    private static Phase[] Again(IReadOnlyList<TestProgram> programs, string servers, string folder, params string[] conditions) =>
        [
            SideBySideWith($"{folder}, side by side", programs, servers, folder, [Short, AnyServer, Shared, .. conditions]),
            OneByOne($"{folder}, alone", programs, servers, folder + "-alone", [Short, AnyServer, Alone, .. conditions]),
        ];

    private static Phase SideBySideWith(
        string name,
        IReadOnlyList<TestProgram> programs,
        string servers,
        string folder,
        params string[] conditions
    ) => new(name, SideBySide, Parts(programs, servers, folder, conditions));

    private static Phase OneByOne(
        string name,
        IReadOnlyList<TestProgram> programs,
        string servers,
        string folder,
        params string[] conditions
    ) => new(name, AtOnce: 1, Parts(programs, servers, folder, conditions));

    private static Part[] Parts(IReadOnlyList<TestProgram> programs, string? servers, string folder, string[] conditions) =>
        servers is null
            ? []
            :
            [
                .. programs
                    .Where(program => conditions.All(program.MayMeet))
                    .Select(program => new Part(program, servers, folder, Part.Where(conditions))),
            ];
}
