using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Deployment;

public sealed class When_a_build_is_checked : IDisposable
{
    private readonly DirectoryInfo root = Directory.CreateTempSubdirectory("deployment-");
    private readonly CancellationToken cancellationToken = TestContext.Current.CancellationToken;

    public void Dispose() => root.Delete(recursive: true);

    [Fact]
    public async Task Each_prediction_is_what_the_real_deployment_meets()
    {
        Change[] changes = [Change.None, Change.OptionalMember, Change.Prompt, Change.Amount, Change.RemovedCall];
        var count = TestSize.Of(4, 200);
        var (original, runs) = (root.CreateSubdirectory("original"), new List<Guid>());
        var folder = Path.Combine(root.FullName, "in-flight");
        await using (var engine = await Engine.StartAsync(original.FullName, services => services.AddRefunds(new Build(Change.None))))
        {
            for (var number = 0; number < count; number++)
                runs.Add(await engine.SubmitAsync(new Ticket(number).AgentType, new RefundInput(number)));
            foreach (var run in runs)
                await Engine.UntilAsync(async () => await engine.QuestionAsync(run) == "close", "the run to wait");
            await engine.ExportAsync(folder);
        }

        var summaries = await Task.WhenAll(changes.Select(CompareAsync));

        TestContext.Current.TestOutputHelper!.WriteLine(string.Join('\n', summaries));
        summaries[1].ShouldBe($"{count} steps resume unchanged");
        summaries[2].ShouldContain("ask their model again (about $");
        summaries[3].ShouldBe($"{count / 2} steps resume unchanged, {count / 2} would refund 49.90 instead of 499.00 (and are held)");
        (await CheckAsync(folder, Change.Definition)).Summary.ShouldBe($"{count} steps need the old worker");
        var outside = await CheckAsync(folder, Change.OutsideCall);
        outside.Summary.ShouldBe($"{count} steps were not checked");
        Should
            .Throw<InvalidOperationException>(() => outside.ThrowIfUnsafe())
            .Message.ShouldContain("calls an IChatClient outside its context");
        var build = new Build(Change.None);
        var report = await DeploymentCheck.RunAsync(
            folder,
            services => services.AddCoordinationDefaults("0.7").AddRefunds(build),
            cancellationToken
        );
        report.ThrowIfUnsafe();

        async Task<string> CompareAsync(Change change)
        {
            var predicted = await CheckAsync(folder, change);
            var (copy, deployed) = (root.CreateSubdirectory($"{change}"), new Build(change));
            foreach (var file in original.GetFiles())
                file.CopyTo(Path.Combine(copy.FullName, file.Name));
            await using var engine = await Engine.StartAsync(copy.FullName, services => services.AddRefunds(deployed));
            foreach (var run in runs)
                await engine.Runs.AnswerAsync(run, "step", "close", true, "ana", cancellationToken: cancellationToken);
            foreach (var (number, run) in runs.Index())
            {
                var step = predicted.Steps.Single(one => one.RunId == run);
                var (question, info) = ((string?)null, (RunInfo?)null);
                await Engine.UntilAsync(
                    async () =>
                        (question = await engine.QuestionAsync(run)) is not (null or "close")
                        || (info = await engine.Runs.GetAsync(run, cancellationToken))!.IsTerminal,
                    "the run to end or ask"
                );
                var calls = deployed.Calls.Where(call => call.Ticket == number).Select(call => call.Tool).ToList();
                var exported = await engine.Replays.Exporter.ExportAsync(
                    run,
                    null,
                    Monitor.Viewer.AtCommandLine("test"),
                    cancellationToken
                );
                var real =
                    calls is ["model", ..] ? StepOutcome.AsksModelAgain
                    : question?.StartsWith("nondeterminism:", StringComparison.Ordinal) is true ? StepOutcome.Held
                    : info?.Status != "completed" ? StepOutcome.Fails
                    : calls.Count > 0 || exported.Steps[0].Journal.Any(line => line.Tool == "divergence") ? StepOutcome.Diverges
                    : StepOutcome.Resumes;
                step.Outcome.ShouldBe(real, $"{change}, ticket {number}: {step}");
                if (real != StepOutcome.Resumes)
                    step.Detail.ShouldContain(
                        change == Change.Prompt ? "Assess"
                        : change == Change.Amount ? "first at amount"
                        : "notify"
                    );
            }

            return predicted.Summary;
        }
    }

    [Fact]
    public async Task Pending_steps_compensations_and_child_runs_are_checked_and_a_damaged_export_is_an_error()
    {
        var folder = Path.Combine(root.FullName, "in-flight");
        await Should.ThrowAsync<InvalidDataException>(() => CheckAsync(folder, Change.None));
        Guid run;
        await using (var engine = await Engine.StartAsync(root.FullName, services => AddOthers<Payer>(services)))
        {
            run = await engine.SubmitAsync("parent", new RefundInput(1));
            await Engine.UntilAsync(
                async () => (await engine.Runs.GetQuestionsAsync(null, cancellationToken)).Count == 1,
                "the child to wait"
            );
            (await Should.ThrowAsync<Monitor.Refusal>(() => engine.ExportAsync(folder, "parnt"))).Message.ShouldContain(
                "did you mean 'parent'"
            );
            await engine.ExportAsync(folder, "lenient");
            (await Should.ThrowAsync<InvalidDataException>(() => CheckAsync(folder, Change.None))).Message.ShouldContain("has no runs");
            await engine.ExportAsync(folder, "parent");
        }

        (await DeploymentCheck.RunAsync(folder, AddOthers<Payer>, cancellationToken)).Summary.ShouldBe(
            "2 steps resume unchanged, 2 can start"
        );
        (await DeploymentCheck.RunAsync(folder, AddOthers<StricterPayer>, cancellationToken)).Summary.ShouldBe(
            "2 steps resume unchanged, 2 fail"
        );
        (await CheckAsync(folder, Change.None)).Summary.ShouldBe("1 step resumes unchanged, 3 have no agent in this build");
        var file = Path.Combine(folder, $"replay-{run}.json");
        await File.WriteAllTextAsync(file, (await File.ReadAllTextAsync(file, cancellationToken))[..^50], cancellationToken);
        (await Should.ThrowAsync<InvalidDataException>(() => CheckAsync(folder, Change.None))).Message.ShouldContain("cut off");
        File.Delete(file);
        (await Should.ThrowAsync<InvalidDataException>(() => CheckAsync(folder, Change.None))).Message.ShouldContain("is missing");
    }

    private static void AddOthers<TPayer>(IServiceCollection services)
        where TPayer : class => services.AddRefunds(new Build(Change.None)).AddAgent<Parent>("parent").AddAgent<TPayer>("payer");

    private async Task<DeploymentReport> CheckAsync(string folder, Change change)
    {
        var build = new Build(change);
        var report = await DeploymentCheck.RunAsync(folder, services => services.AddRefunds(build), cancellationToken);
        build.Calls.ShouldBeEmpty();
        return report;
    }

    private sealed record Payment(int Number, string Currency);

    private sealed class Parent : IAgent<RefundInput, string>
    {
        public async Task<string> ExecuteAsync(RefundInput input, AgentContext context, CancellationToken cancellationToken)
        {
            var json = System.Text.Json.JsonSerializer.SerializeToElement(new { number = 1 });
            var plan = new Contracts.V1.RunPlan
            {
                Name = "child",
                Steps =
                [
                    new()
                    {
                        Id = "pay",
                        AgentType = "payer",
                        Input = json,
                        Compensation = new() { AgentType = "payer" },
                    },
                    new()
                    {
                        Id = "wait",
                        AgentType = "refunder",
                        Input = json,
                        DependsOn = ["pay"],
                    },
                    new()
                    {
                        Id = "again",
                        AgentType = "payer",
                        Input = json,
                        DependsOn = ["wait"],
                    },
                ],
            };
            return (await context.CallAsync("child", plan, cancellationToken)).Status;
        }
    }

    private sealed class Payer : ICompensatingAgent<RefundInput, string>
    {
        public Task<string> ExecuteAsync(RefundInput input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult("paid");

        public Task CompensateAsync(RefundInput input, string output, AgentContext context, CancellationToken cancellationToken) =>
            Task.CompletedTask;
    }

    private sealed class StricterPayer : ICompensatingAgent<Payment, string>
    {
        public Task<string> ExecuteAsync(Payment input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult("paid");

        public Task CompensateAsync(Payment input, string output, AgentContext context, CancellationToken cancellationToken) =>
            Task.CompletedTask;
    }
}
