using System.Text;
using Coordination.Contracts;
using Coordination.Testing.Providers;
using Coordination.Workers;

namespace Coordination.Gateway.Tests.Models;

[Trait("tier", "wide")]
public sealed class A_replay_of_model_calls
{
    private const int Rounds = 5;
    private const int Characters = 100_000;

    private static readonly AgentContract<Research, string[]> Researcher = new("researcher");

    /// <summary>Each way of the program, the calls that its provider gets, and the prompts of the first round's size that all replays together send.</summary>
    private static readonly (string Way, int Calls, int Resent)[] Ways =
    [
        ("plain", Rounds, 0),
        ("streamed", Rounds, 0),
        ("parallel", 2 * Rounds, 0),
        ("nested", Rounds, 0),
        // A call that has failed, and one whose answer was repaired, need their prompts in every replay.
        ("fallback", Rounds + 1, Rounds),
        ("structured", Rounds + 1, Rounds - 1),
        // The gateway must compare a prompt that has changed.
        ("dated", Rounds, Enumerable.Range(1, Rounds).Sum(round => round * (round + 1) / 2)),
    ];

    public static TheoryData<string> Sdks => Sdk.Names;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory, MemberData(nameof(Sdks))]
    public async Task Gives_the_recorded_answers_and_sends_only_the_prompts_that_the_gateway_must_judge(string sdk)
    {
        await using var host = await StartAsync(sdk);
        foreach (var (way, calls, resent) in Ways)
        {
            var (sentBefore, callsBefore) = (host.BytesSent, host.Provider.Requests.Count);

            var (answers, run) = await host.Test.RunToEndAsync(await SubmitAsync(host, way), Token);

            var expected = Enumerable.Range(1, Rounds).SelectMany(round => Enumerable.Repeat(Answer(round), way == "parallel" ? 2 : 1));
            answers.ShouldBe(way == "fallback" ? expected.Prepend("refused") : expected, way);
            run.Missing.ShouldBeEmpty(way);
            var sizes = host.Provider.Requests.Skip(callsBefore).Select(request => Encoding.UTF8.GetByteCount(request.Body)).ToList();
            sizes.Count.ShouldBe(calls, way);
            ((host.BytesSent - sentBefore - sizes.Sum()) / (double)sizes[0]).ShouldBe(resent, tolerance: 0.5, way);
        }

        // The body is the same, but the deployment no longer wraps a tool that it offers.
        var unwrapped = await host.Test.RunToEndAsync((await SubmitAsync(host, "unwrapped")).RunId, Token);

        unwrapped.Detail.ShouldNotBeNull().ShouldContain("'pay' would run outside the journal");
        host.Provider.Requests.Count.ShouldBe(Ways.Sum(one => one.Calls) + 1);
    }

    [Theory, MemberData(nameof(Sdks)), Trait("tier", "wide")]
    public async Task Never_begins_for_a_prompt_above_the_limit_whose_run_names_the_remedy(string sdk)
    {
        await using var host = await StartAsync(sdk);
        var run = await host.Test.Runs.SubmitAsync(Researcher, new("plain", Rounds: 1, Characters: 40_000_000), cancellationToken: Token);

        (await host.Test.RunToEndAsync(run.RunId, Token)).Detail.ShouldNotBeNull().ShouldContain("Shorten the prompt");
        host.Provider.Requests.ShouldBeEmpty();
    }

    private static string Answer(int round) => $$"""{"round": {{round}}}""";

    private static Task<MeteredHost> StartAsync(string sdk) =>
        MeteredHost.StartAsync(
            sdk == "python" ? Sdk.Python("researcher.py") : Sdk.TypeScript("researcher.ts"),
            request =>
                request.Model == "retired" ? Reply.Error(ProviderError.ModelNotFound)
                : request.UserTexts.Count == 1 && request.Body.Contains("json_object", StringComparison.Ordinal) ? Reply.Text("Prose.")
                : Reply.Text(Answer(request.UserTexts.Count(text => char.IsDigit(text[0]))))
        );

    private static Task<RunHandle<string[]>> SubmitAsync(MeteredHost host, string way) =>
        host.Test.Runs.SubmitAsync(Researcher, new(way, Rounds, Characters), null, plan => plan.Within(TimeSpan.FromDays(1)), Token);

    private sealed record Research(string Way, int Rounds, int Characters);
}
