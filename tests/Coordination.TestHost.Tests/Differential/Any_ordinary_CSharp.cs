using System.Text.RegularExpressions;
using Coordination.Client;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Differential;

/// <summary>
/// The law of ordinary code: under the new defaults, with suspensions and kills, an agent makes the same outside calls and returns the same result as it does
/// with a context that only calls its functions. It may stop only for a cause that its source has, and must then name it.
/// </summary>
[Trait("kind", "counterexample"), Trait("tier", "ci")]
public sealed partial class Any_ordinary_CSharp(ITestOutputHelper output)
{
    private const int Batch = 100;

    private static readonly int Programs = TestSize.Of(ordinary: 100, full: 2_000);

    private static readonly AsyncLocal<World> WorldOfStep = new();

    /// <summary>The smallest program for each way in which release 0.6 broke the law.</summary>
    private static readonly Dictionary<string, Statement[]> Examples = new()
    {
        ["a refund after a backoff"] = [Statement.Of(Form.Catch, 0, Statement.Of(Form.Act, 4)) with { Handler = [Statement.Of(Form.Act)] }],
        ["a fallback after a backoff"] =
        [
            Statement.Of(Form.Catch, 8, Statement.Of(Form.Act, 4)) with
            {
                Handler = [Statement.Of(Form.Act)],
            },
        ],
        ["a question before a rethrow"] =
        [
            Statement.Of(Form.Catch, 1, Statement.Of(Form.Failing, 2)) with
            {
                Handler = [Statement.Of(Form.Wait, 1)],
            },
        ],
        ["a loop with checkpoints"] = [Statement.Of(Form.Monthly)],
        ["a loop over a child run"] = [Statement.Of(Form.Monthly, 1)],
        ["a daily retry with checkpoints"] = [Statement.Of(Form.Monthly, 10)],
        ["three bills"] = [Statement.Of(Form.Bill), Statement.Of(Form.Bill), Statement.Of(Form.Bill)],
        ["a retry on an injected context"] = [Statement.Of(Form.Database)],
        ["an entity that leaves a read"] = [Statement.Of(Form.Tracking)],
        ["an entity that the agent adds"] = [Statement.Of(Form.Tracking, 1)],
        ["an entity that a function captures"] = [Statement.Of(Form.Tracking, 2)],
        ["a change that a function leaves"] = [Statement.Of(Form.Tracking, 3)],
        ["a save outside a function"] = [Statement.Of(Form.Tracking, 4)],
        ["a transaction around a function"] = [Statement.Of(Form.Tracking, 5)],
        ["an instant as a result"] = [Statement.Of(Form.Value)],
        ["an instant as a scope"] = [Statement.Of(Form.Value, 1)],
        ["an ignored member as a result"] = [Statement.Of(Form.Value, 4)],
        ["an ignored member as a scope"] = [Statement.Of(Form.Value, 5)],
        ["private state as a scope"] = [Statement.Of(Form.Value, 3)],
    };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [GeneratedRegex("tracked|unsaved change|open transaction|outside the journal", RegexOptions.None, 1_000)]
    private static partial Regex CauseOfTracking { get; }

    [GeneratedRegex("Cents|JsonIgnore|register a converter", RegexOptions.None, 1_000)]
    private static partial Regex CauseOfValue { get; }

    [Fact]
    public async Task Behaves_as_it_does_without_the_engine_in_the_smallest_examples()
    {
        var verdicts = await JudgeAsync([.. Examples.Values]);

        string.Join(
                '\n',
                Examples.Keys.Zip(verdicts).Where(one => one.Second.Fault is not null).Select(one => $"{one.First}: {one.Second.Fault}")
            )
            .ShouldBeEmpty();
    }

    [Fact]
    public async Task Behaves_as_it_does_without_the_engine()
    {
        List<Verdict> verdicts = [];
        foreach (var seeds in Enumerable.Range(TestSeed.First(0), Programs).Chunk(Batch))
        {
            Statement[][] programs = [.. seeds.Select(seed => Statement.Draw(new Random(seed)))];
            foreach (var (seed, program, verdict) in seeds.Zip(programs, await JudgeAsync(programs)))
            {
                if (verdict.Fault is { } fault)
                    Assert.Fail($"seed {seed}: {await ShrinkAsync(program, fault)}");
                verdicts.Add(verdict);
            }
        }

        verdicts.Count(one => one.HasCompleted).ShouldBeGreaterThan(Programs / 2);
        verdicts.Count(one => one.Kills > 0).ShouldBeGreaterThan(Programs / 5);
        output.WriteLine(SuiteFigure.Line(verdicts.Count, "programs"));
        output.WriteLine(SuiteFigure.Line(verdicts.Sum(one => one.Kills), "crashes"));
    }

    private static async Task<string> ShrinkAsync(Statement[] program, string fault)
    {
        Statement[][] smaller = [.. Statement.Smaller(program).OrderBy(one => SourceText.Of(one).Length)];
        return
            smaller.Zip(await JudgeAsync(smaller)).FirstOrDefault(one => one.Second.Fault is not null) is ({ } next, { Fault: { } other })
            ? await ShrinkAsync(next, other)
            : $"{fault}\n{SourceText.Of(program)}";
    }

    /// <summary>Runs the programs side by side on one host, and answers their questions.</summary>
    private static async Task<Verdict[]> JudgeAsync(Statement[][] programs)
    {
        var compiled = CompiledProgram.Of(programs);
        var worlds = programs.Select((_, index) => new World { Number = index }).ToArray();
        await using var host = await CoordinationTestHost.StartAsync(
            coordination =>
                coordination
                    .Services.AddSingleton(compiled)
                    .AddSingleton(worlds)
                    .AddScoped(_ => WorldOfStep.Value!.Open())
                    .AddAgent<ErrandAgent>(Errand.Contract, agent => agent.Concurrency = Batch)
                    .AddAgent<Generated>(Generated.Contract, agent => agent.Concurrency = Batch),
            // A replay that only checks would repeat the unrecorded saves.
            new()
            {
                Defaults = TestDefaults.Newest,
                ReplayEveryStep = false,
                Timeout = TimeSpan.FromMinutes(5),
            },
            Token
        );
        List<Guid> ids = [];
        foreach (var index in Enumerable.Range(0, programs.Length))
            ids.Add(
                (
                    await host.Runs.SubmitAsync(
                        Generated.Contract,
                        new(index),
                        plan: plan => plan.Within(TimeSpan.FromDays(7)),
                        cancellationToken: Token
                    )
                ).RunId
            );

        List<RunInfo> runs;
        List<OpenQuestion> stops;
        do
        {
            await host.AdvanceAsync(TimeSpan.FromMinutes(30), Token);
            var questions = (await host.Runs.GetQuestionsAsync(cancellationToken: Token)).ToLookup(question =>
                question.QuestionId.StartsWith('s')
            );
            foreach (var question in questions[true])
                await host.Runs.AnswerAsync(question.RunId, question.StepId, question.QuestionId, PlainContext.Answer, "test", Token);
            stops = [.. questions[false]];
            runs = [.. (await Task.WhenAll(ids.Select(id => host.Runs.GetAsync(id, Token)))).Select(run => run!)];
        } while (runs.Exists(run => !run.IsTerminal && !stops.Exists(stop => stop.RunId == run.RunId)));

        return await Task.WhenAll(
            runs.Select(
                (run, index) =>
                    JudgeAsync(programs[index], compiled[index], worlds[index], run, stops.Find(stop => stop.RunId == run.RunId))
            )
        );
    }

    private static async Task<Verdict> JudgeAsync(
        Statement[] program,
        CompiledProgram compiled,
        World world,
        RunInfo run,
        OpenQuestion? stop
    )
    {
        using var plainWorld = new World();
        await using var db = plainWorld.Open();
        string? expected = null;
        await Record.ExceptionAsync(async () => expected = await compiled.Plain(new(plainWorld, db), plainWorld, db));
        var (plain, done, result) = (
            plainWorld.Done(),
            world.Done(),
            run.Status == RunInfo.Completed ? run.Outputs.Values.Single().GetString() : null
        );
        world.Dispose();

        var cause = stop?.Question ?? run.Detail ?? run.Status;
        var isAllowedStop =
            result is null
            && (
                (world.Kills > 0 && stop?.QuestionId.StartsWith(InputRequired.EffectQuestion, StringComparison.Ordinal) is true)
                || (Has(Form.Tracking) && CauseOfTracking.IsMatch(cause))
                || (Has(Form.Value) && CauseOfValue.IsMatch(cause))
                || (program.Any(statement => statement.HasRepeat) && cause.Contains("as in a loop", StringComparison.Ordinal))
            );
        var isSame = isAllowedStop
            ? done.Distinct().All(act => done.Count(act.Equals) <= plain.Count(act.Equals))
            : done.SequenceEqual(plain)
                && result == expected
                && (
                    result is not null
                    || cause.Contains("Refused.", StringComparison.Ordinal)
                    || cause.Contains("404", StringComparison.Ordinal)
                );
        var fault = $"a plain run {Describe(plain, expected, "its failure")}, but on the engine it {Describe(done, result, cause)}";
        return new(isSame ? null : fault, result is not null, world.Kills);

        bool Has(Form form) => program.Any(statement => statement.Has(form));
    }

    private static string Describe(string[] done, string? result, string cause) =>
        $"does [{string.Join(", ", done.CountBy(act => act).Select(act => act.Value == 1 ? act.Key : $"{act.Value} × {act.Key}"))}] and "
        + (result is null ? $"ends with \"{cause}\"" : $"returns \"{result}\"");

    private sealed record Verdict(string? Fault, bool HasCompleted, int Kills);

    private sealed record Number(int Index);

    private sealed class ErrandAgent(World[] worlds) : IAgent<Errand, string>
    {
        public async Task<string> ExecuteAsync(Errand errand, AgentContext context, CancellationToken cancellationToken)
        {
            if (errand.Pays)
                await context.Effect(
                    "pay",
                    EffectClass.Keyed,
                    null,
                    (key, _) => worlds[errand.World].ActAsync(errand.Name, key, Fault.None)
                );
            return errand.Fails ? throw new PermanentFailure("Refused.") : errand.Name;
        }
    }

    private sealed class Generated(CompiledProgram[] programs, World[] worlds, IServiceProvider services) : IAgent<Number, string>
    {
        public static AgentContract<Number, string> Contract { get; } = new("generated");

        public Task<string> ExecuteAsync(Number input, AgentContext context, CancellationToken cancellationToken)
        {
            var world = WorldOfStep.Value = worlds[input.Index];
            var (running, claims) = (services.GetRequiredService<RunningAttempts>(), services.GetRequiredService<ClaimStore>());
            var attempt = running.All.First(one => ReferenceEquals(one.Claim.Command, context.Session.Settings.Command));
            world.Kill = async () =>
            {
                attempt.Crash();
                await claims.ExpireAsync(attempt.Claim, CancellationToken.None);
                throw new OperationCanceledException(cancellationToken);
            };
            return programs[input.Index].OnEngine(context, world, services.GetRequiredService<BankDb>());
        }
    }
}
