using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Coordination.TestHost;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Gateway.Tests.Checks;

/// <summary>
/// The test host reports every program whose functions change state that a later argument or the output reads. It reports no other program, and calls
/// no function more often than a host without the checks does.
/// </summary>
[Trait("kind", "counterexample"), Trait("tier", "ci"), Trait("tier", "wide")]
public sealed partial class Any_program_with_state(ITestOutputHelper output)
{
    private static readonly int Batch = TestSize.Of(ordinary: 20, full: 84);
    private static readonly int Programs = TestSize.Of(ordinary: 2 * Batch, full: 8 * Batch);

    private readonly ConcurrentQueue<string> callsInCSharp = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [GeneratedRegex("run (?<id>[0-9a-f-]{36})", RegexOptions.None, 1_000)]
    private static partial Regex RunInMessage { get; }

    [Theory, InlineData("csharp"), InlineData("python"), InlineData("typescript")]
    public async Task Is_reported_exactly_if_a_replay_loses_what_it_reads(string language)
    {
        var wrong = 0;
        foreach (var (index, seeds) in Enumerable.Range(TestSeed.First(0), Programs).Chunk(Batch).Index())
        {
            var command = language == "python" ? Sdk.Python("stateful.py") : Sdk.TypeScript("stateful.ts");
            await using var remote = language == "csharp" ? null : await ProgramConnection.OpenAsync(new() { Command = command }, Token);
            var options = new TestHostOptions
            {
                Defaults = TestDefaults.Newest,
                SuspendAtEveryCall = index % 2 == 1,
                Timeout = TimeSpan.FromMinutes(3),
            };
            StatefulProgram[] programs = [.. seeds.Select(seed => StatefulProgram.Draw(seed, usesInLoops: options.SuspendAtEveryCall))];
            StatefulProgram[] correct =
            [
                .. programs.Where(one => !one.IsWrong()).Select(one => one with { Ledger = $"plain-{one.Ledger}" }),
            ];

            var (reports, _) = await RunAsync(remote, programs, options);
            var (_, calls) = await RunAsync(remote, correct, options with { ReplayEveryStep = false, SuspendAtEveryCall = false });

            foreach (var program in programs)
            {
                var (report, about) = (reports.GetValueOrDefault(program.Ledger), $"seed {program.Ledger}, {options}: {program}");
                if (program.IsWrong())
                {
                    report.ShouldNotBeNull(about).ShouldContain("skipped the function", customMessage: about);
                    calls[program.Ledger]
                        .CountBy(call => call)
                        .ShouldAllBe(one => one.Value <= (one.Key.StartsWith("backoff") ? 2 : 1), about);
                }
                else
                {
                    report.ShouldBeNull(about);
                    calls[program.Ledger].ShouldBe(calls[$"plain-{program.Ledger}"], ignoreOrder: true, about);
                }
            }

            wrong += programs.Length - correct.Length;
        }

        wrong.ShouldBeInRange(Programs / 5, Programs * 4 / 5);
        output.WriteLine(SuiteFigure.Line(Programs, "programs"));
        output.WriteLine($"{wrong} of them lose state.");
    }

    /// <summary>Runs the programs side by side until each has ended or is reported. Returns the reports and the calls of functions, by ledger.</summary>
    private async Task<(Dictionary<string, string> Reports, ILookup<string, string> Calls)> RunAsync(
        ProgramConnection? remote,
        StatefulProgram[] programs,
        TestHostOptions options
    )
    {
        await using var host = await CoordinationTestHost.StartAsync(
            coordination =>
            {
                if (remote is null)
                    StatefulAgent.AddTo(coordination.Services, callsInCSharp);
                else
                    coordination.Services.AddRemoteAgents(remote);
            },
            options,
            Token
        );
        Dictionary<Guid, string> open = [];
        Dictionary<string, string> reports = [];
        foreach (var program in programs)
            open[(await host.Runs.SubmitAsync(StatefulAgent.Contract, program, cancellationToken: Token)).RunId] = program.Ledger;

        for (var round = 0; open.Count > 0; round++)
        {
            round.ShouldBeLessThan(200, $"The programs {string.Join(", ", open.Values)} do not end.");
            await AdvanceAsync(TimeSpan.FromMinutes(10));
            foreach (
                var question in (await host.Runs.GetQuestionsAsync(cancellationToken: Token)).Where(one => open.ContainsKey(one.RunId))
            )
                await host.Runs.AnswerAsync(question.RunId, question.StepId, question.QuestionId, 5, "test", Token);
            await AdvanceAsync(TimeSpan.Zero);
            foreach (var (id, ledger) in open.ToList())
            {
                if (await host.Runs.GetAsync(id, Token) is { IsTerminal: true } run && open.Remove(id))
                    run.Status.ShouldBe(RunInfo.Completed, $"{ledger}: {run.Detail}");
            }
        }

        var calls = await host.RunToEndAsync(
            await host.Runs.SubmitAsync(StatefulAgent.Calls, new Amount(0), cancellationToken: Token),
            Token
        );
        return (reports, calls.Value.Select(call => call.Split(' ', 2)).ToLookup(call => call[0], call => call[1]));

        async Task AdvanceAsync(TimeSpan time)
        {
            while (await Record.ExceptionAsync(() => host.AdvanceAsync(time, Token)) is { } error)
            {
                var id = Guid.Parse(RunInMessage.Match(error.ShouldBeOfType<InvalidOperationException>().Message).Groups["id"].Value);
                if (open.Remove(id, out var ledger))
                {
                    reports[ledger] = error.Message;
                    if (await host.Runs.GetAsync(id, Token) is { IsTerminal: false })
                        await host.Runs.CancelAsync(id, "test", cancellationToken: Token);
                }
            }
        }
    }
}
