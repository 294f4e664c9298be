using System.Collections.Concurrent;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Gateway.Tests.Differential;

/// <summary>
/// The law of ordinary code: under the new defaults, with a suspension at every await and with crashes, an agent makes the same outside calls and returns the
/// same result as it does without the engine. It may stop only for a cause that its source has, and must then name it.
/// </summary>
[Trait("kind", "counterexample"), Trait("tier", "ci")]
public sealed class Any_ordinary_code(ITestOutputHelper output)
{
    private static readonly int Programs = TestSize.Of(ordinary: 100, full: 2_000);

    /// <summary>The smallest program for each way in which a release broke the law.</summary>
    private static readonly Dictionary<string, Statement> Examples = new()
    {
        ["a caught failure"] = Statement.Of(Form.Catch, 0, Statement.Of(Form.Declined)) with { Handler = [Statement.Of(Form.Act)] },
        ["a caught class"] = Statement.Of(Form.Catch, 3, Statement.Of(Form.SoldOut)),
        ["a retry helper"] = Statement.Of(Form.Retried),
        ["a refused connection after a request"] = Statement.Of(Form.TwoRequests),
        ["a refusal after a request"] = Statement.Of(Form.TwoRequests, 1),
        ["a loop"] = Statement.Of(Form.Unscoped),
        ["a loop with checkpoints"] = Statement.Of(Form.Monthly),
        ["a loop over a child run"] = Statement.Of(Form.Monthly, 1),
        ["a daily retry with checkpoints"] = Statement.Of(Form.Monthly, 10),
        ["a context variable"] = Statement.Of(Form.Tenant, 0, Statement.Of(Form.Act)),
        ["a value"] = Statement.Of(Form.Act, 1),
    };

    public static TheoryData<string> Sdks => Sdk.Names;

    [Theory, MemberData(nameof(Sdks))]
    public async Task Behaves_as_it_does_without_the_engine_in_the_smallest_examples(string sdk)
    {
        await using var host = await RemoteProgram.StartAsync(Sdk.Named(sdk).Differential);

        var faults = new List<string>();
        foreach (var (name, example) in Examples)
            faults.AddRange((await JudgeAsync(host, sdk, [example], seed: 0)).Fault is { } fault ? [$"{name}: {fault}"] : []);

        string.Join('\n', faults).ShouldBeEmpty(host.Output);
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task Behaves_as_it_does_without_the_engine(string sdk)
    {
        await using var host = await RemoteProgram.StartAsync(Sdk.Named(sdk).Differential);
        var verdicts = new ConcurrentDictionary<int, Verdict>();

        await Parallel.ForEachAsync(
            Enumerable.Range(TestSeed.First(0), Programs).TakeWhile(_ => verdicts.Values.All(one => one.Fault is null)),
            new ParallelOptions { MaxDegreeOfParallelism = 8 },
            async (seed, _) => verdicts[seed] = await JudgeAsync(host, sdk, Statement.Draw(new Random(seed)), seed)
        );

        foreach (var (seed, verdict) in verdicts.Where(one => one.Value.Fault is not null).Take(1))
            Assert.Fail(
                $"seed {seed}: {await ShrinkAsync(host, sdk, Statement.Draw(new Random(seed)), seed, verdict.Fault!)}\n{host.Output}"
            );
        verdicts.Values.Count(one => one.HasCompleted).ShouldBeGreaterThan(Programs / 2);
        verdicts.Values.Count(one => one.Crashes > 0).ShouldBeGreaterThan(Programs / 5);
        output.WriteLine(SuiteFigure.Line(verdicts.Count, "programs"));
        output.WriteLine(SuiteFigure.Line(verdicts.Values.Sum(one => one.Crashes), "crashes"));
    }

    private static async Task<string> ShrinkAsync(RemoteProgram host, string sdk, Statement[] program, int seed, string fault)
    {
        foreach (var smaller in Statement.Smaller(program))
        {
            if ((await JudgeAsync(host, sdk, smaller, seed)).Fault is { } other)
                return await ShrinkAsync(host, sdk, smaller, seed, other);
        }

        return $"{fault}\n{SourceText.Of(sdk, program)}";
    }

    private static async Task<Verdict> JudgeAsync(RemoteProgram host, string sdk, Statement[] program, int seed)
    {
        var trial = new SourceTrial(host, SourceText.Of(sdk, program), seed);
        var direct = await trial.DirectAsync();
        var (results, end) = await trial.RunAsync();
        var calls = await trial.CallsAsync();

        var isAllowedStop = end switch
        {
            InputRequiredException question => Suspension.IsDoubt(question) && (trial.Crashes > 0 || Has(Form.TwoRequests)),
            PermanentFailure repeat => (Has(Form.Unscoped) || Has(Form.Monthly))
                && repeat.Message.Contains("as in a loop", StringComparison.Ordinal)
                && (
                    repeat.Message.Contains("add a key", StringComparison.Ordinal)
                    || repeat.Message.Contains("its own name", StringComparison.Ordinal)
                ),
            _ => false,
        };
        var isSame = isAllowedStop
            ? calls.All(call => calls.Count(call.Equals) <= direct.Calls.Count(call.Equals))
            : calls.Order().SequenceEqual(direct.Calls.Order())
                && (
                    end is null
                        ? direct.Results?.SequenceEqual(results!) is true
                        : direct.Error is { } text && end.Message.Contains(text, StringComparison.Ordinal)
                );
        var fault =
            $"directly {Describe(direct.Calls, direct.Results, direct.Error)}, "
            + $"but on the engine {Describe(calls, results, (end as InputRequiredException)?.Question ?? end?.Message)}";
        return new(isSame ? null : fault, end is null, trial.Crashes);

        bool Has(Form form) => program.Any(statement => statement.Has(form));
    }

    private static string Describe(string[] calls, string[]? results, string? error) =>
        $"it calls [{string.Join(", ", calls)}] and {(results is null ? $"ends with \"{error}\"" : $"returns [{string.Join(", ", results)}]")}";

    private sealed record Verdict(string? Fault, bool HasCompleted, int Crashes);
}
