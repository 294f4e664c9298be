using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Deployment;

public sealed class When_a_build_changes_types : IDisposable
{
    private readonly DirectoryInfo root = Directory.CreateTempSubdirectory("types-");
    private readonly CancellationToken cancellationToken = TestContext.Current.CancellationToken;

    public void Dispose() => root.Delete(recursive: true);

    [Fact]
    public async Task The_check_names_each_member_that_no_longer_fits_and_passes_the_unchanged_build()
    {
        string[] jobs = ["optional", "required", "child", "message", "partial", "answer", "wider"];
        var folder = Path.Combine(root.FullName, "in-flight");
        await using (var engine = await Engine.StartAsync(root.FullName, Build<Amount, Amount>(isNew: false)))
        {
            var plan = jobs.Aggregate(Plan.Named("types"), (all, job) => all.Step(job, "typed", new Job(job)))
                .Step("source", "source", inputFrom: new Dictionary<string, string> { ["name"] = "answer#/name" })
                .Step("wired", "sink", inputFrom: new Dictionary<string, string> { ["cents"] = "source#/cents" });
            var run = await engine.Runs.SubmitAsync(plan.Build(), cancellationToken: cancellationToken);
            await Engine.UntilAsync(async () => await engine.QuestionAsync(run) is not null, "the run to start");
            await engine.Runs.SendAsync(run, "note", new Noted("x"), cancellationToken: cancellationToken);
            await Engine.UntilAsync(
                async () => (await engine.Runs.GetQuestionsAsync(run, cancellationToken)).Count == jobs.Length,
                "every step to wait"
            );
            await engine.ExportAsync(folder);
        }

        (await DeploymentCheck.RunAsync(folder, Build<Amount, Amount>(isNew: false), cancellationToken)).ThrowIfUnsafe();

        var report = await DeploymentCheck.RunAsync(folder, Build<Total, Amount>(isNew: true), cancellationToken);
        Expect("wired", StepOutcome.Fails, "has no member 'cents'");
        Expect("optional", StepOutcome.Diverges, "/note");
        Expect("child", StepOutcome.Fails, "'note'");
        Expect("message", StepOutcome.Diverges, "/note");
        Expect("required", StepOutcome.Held, "sum");
        Expect("answer", StepOutcome.AsksPersonAgain, "another type");
        Expect("partial", StepOutcome.Resumes, "");
        Expect("wider", StepOutcome.Resumes, "");
        report = await DeploymentCheck.RunAsync(folder, Build<Amount, Total>(isNew: false), cancellationToken);
        Expect("wired", StepOutcome.Fails, "has no member 'cents'");
        report = await DeploymentCheck.RunAsync(folder, Build<Spelled, Amount>(isNew: false), cancellationToken);
        Expect("wired", StepOutcome.Fails, "is of type string");

        void Expect(string id, StepOutcome outcome, string detail)
        {
            var step = report.Steps.Single(one => one.StepId == id);
            step.Outcome.ShouldBe(outcome, $"{report}");
            step.Detail.ShouldContain(detail);
        }
    }

    private static Action<IServiceCollection> Build<TSource, TSink>(bool isNew) =>
        services =>
            services
                .AddSingleton(new Release(isNew))
                .AddAgent<Typed>("typed", agent => agent.Concurrency = 10)
                .AddAgent<Child>("noter")
                .AddAgent<Stub<Job, TSource>>("source")
                .AddAgent<Stub<TSink, Job>>("sink");

    private sealed record Release(bool IsNew);

    private sealed record Job(string Name);

    private sealed record Amount(long Cents);

    private sealed record Wider(long Cents, string? Note = null);

    private sealed record Spelled(string Cents);

    private sealed record Total(long Sum);

    private sealed record Noted(string? Note = null);

    private sealed record Remarked(string? Remark = null);

    private sealed class Stub<TInput, TOutput> : IAgent<TInput, TOutput>
    {
        public Task<TOutput> ExecuteAsync(TInput input, AgentContext context, CancellationToken cancellationToken) =>
            throw new NotSupportedException();
    }

    private sealed class Child : IAgent<Job, Wider>
    {
        public Task<Wider> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(new Wider(5, "x"));
    }

    private sealed record Renamed(long Cents, string? Remark = null);

    private sealed class Typed(Release release) : IAgent<Job, Job>
    {
        public async Task<Job> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken)
        {
            Task first = (input.Name, release.IsNew) switch
            {
                ("optional", false) => context.Read("r", input, _ => Task.FromResult(new Wider(5, "x"))),
                ("optional", true) => context.Read("r", input, _ => Task.FromResult(new Amount(5))),
                ("required", false) => context.Read("r", input, _ => Task.FromResult(new Amount(5))),
                ("required", true) => context.Read("r", input, _ => Task.FromResult(new Total(5))),
                ("child", false) => context.CallAsync<Wider>("c", "noter", input, cancellationToken),
                ("child", true) => context.CallAsync<Renamed>("c", "noter", input, cancellationToken),
                ("partial", _) => context.CallAsync<Amount>("c", "noter", input, cancellationToken),
                ("message", false) => context.ReceiveAsync<Noted>("note", TimeSpan.FromDays(1), cancellationToken),
                ("message", true) => context.ReceiveAsync<Remarked>("note", TimeSpan.FromDays(1), cancellationToken),
                ("answer", true) or ("wider", false) => context.AskPersonAsync<Amount>("go", new("Go?"), cancellationToken),
                ("wider", true) => context.AskPersonAsync<Wider>("go", new("Go?"), cancellationToken),
                _ => Task.CompletedTask,
            };
            await first;
            await context.AskPersonAsync<bool>("go", new("Go?"), cancellationToken);
            return input;
        }
    }
}
