using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Replay;

/// <summary>A sample of <see cref="Any_program"/> on PostgreSQL and RabbitMQ. The test starts itself again as the worker.</summary>
[Trait("needs", "servers"), Trait("run", "alone"), Trait("kind", "counterexample")]
[Trait("tier", "wide")]
public sealed class Programs_on_a_killed_worker
{
    private const int Kills = 3;
    private const int ActsPerKill = 30;

    /// <summary>A program that may block its sibling branches is allowed to be held.</summary>
    private const int LeastCompleted = ProgramWorker.Programs - 2;
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(120);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public Task End_as_if_they_had_never_been_interrupted() => ProgramWorker.Current?.RunAsync(Token) ?? TestAsync();

    private static async Task TestAsync()
    {
        var worker = new ProgramWorker(
            $"{await (await TestServers.Rabbit(Token)).NewVirtualHostAsync(Token)}",
            await (await TestServers.Postgres(Token)).NewInstallationAsync(Token),
            Directory.CreateTempSubdirectory("coordination-worlds-").FullName
        );
        await using var host = await Embedded.StartAsync(servers: c => c.UseRabbitMq(worker.Broker).UsePostgres(worker.Database));
        Sample[] samples = [.. Enumerable.Range(0, ProgramWorker.Programs).Select(seed => new Sample(seed, host))];

        for (var kill = 0; kill < Kills; kill++)
            await DriveAsync(worker with { FatalAct = ActsPerKill }, host.Runs, samples);
        await DriveAsync(worker, host.Runs, samples);

        await Assert.AllAsync(samples, sample => sample.CheckAsync(worker));
        samples
            .Count(sample => sample.HasCompleted)
            .ShouldBeGreaterThanOrEqualTo(LeastCompleted, string.Join('\n', samples.AsEnumerable()));
        Directory.Delete(worker.Folder, recursive: true);
    }

    /// <summary>Runs one worker until it is killed or all programs are over.</summary>
    private static async Task DriveAsync(ProgramWorker worker, RunClient runs, Sample[] samples)
    {
        using var process = worker.Start(typeof(Programs_on_a_killed_worker));
        var output = process.StandardOutput.ReadToEndAsync(Token);
        try
        {
            while (!process.HasExited && Array.FindAll(samples, sample => !sample.IsOver) is [_, ..] open)
            {
                await Eventually.Until(
                    async () => process.HasExited || await AdvanceAsync(runs, open),
                    MaxWait,
                    $"progress of these programs, whose worlds are in {worker.Folder}:\n{string.Join('\n', open.AsEnumerable())}",
                    Token
                );
            }

            process.HasExited.ShouldBe(worker.FatalAct > 0, process.HasExited ? await output : string.Join('\n', samples.AsEnumerable()));
            if (process.HasExited)
                process.ExitCode.ShouldBe(OperatingSystem.IsWindows() ? -1 : 128 + 9, await output);
        }
        finally
        {
            process.Kill();
            await process.WaitForExitAsync(CancellationToken.None);
        }
    }

    /// <summary>Returns whether there was progress. It reads the status of only one run, to leave the processors to the worker.</summary>
    private static async Task<bool> AdvanceAsync(RunClient runs, Sample[] open)
    {
        var (questions, hasAnswered) = (await runs.GetQuestionsAsync(cancellationToken: Token), false);
        foreach (var sample in open)
            hasAnswered |= await sample.ServeAsync(questions);
        return await open[0].HasEndedAsync() || hasAnswered;
    }

    /// <summary>The run of one program, and the person who answers it and sends it messages.</summary>
    private sealed class Sample(int seed, Embedded host)
    {
        private readonly Node program = ProgramWorker.ProgramOf(seed);
        private readonly string agent = seed % 2 == 0 ? "strict" : "default";
        private readonly World person = new();
        private readonly HashSet<(string Id, string Text)> answered = [];
        private Guid id;
        private RunInfo? run;
        private string? hold;

        public bool IsOver => hold is not null || run is { IsTerminal: true };

        public bool HasCompleted => hold is null && run is { Status: "completed" };

        public async Task<bool> HasEndedAsync() => (run = await host.Runs.GetAsync(id, Token)) is { IsTerminal: true };

        /// <summary>Submits the run once, and may send it a message. Returns whether it had a new question.</summary>
        public async Task<bool> ServeAsync(IEnumerable<OpenQuestion> questions)
        {
            if (id == Guid.Empty)
            {
                (await host.Runs.GetAgentTypesAsync(Token)).Intersect([agent, "child"]).Count().ShouldBe(2, "the worker has not started");
                var plan = Plan.Named("program").Step("step", agent, new { seed }).Records(ProgramWorker.RecordOf(seed));
                id = await host.Runs.SubmitAsync(plan, cancellationToken: Token);
            }

            if (
                program.Has(node => node.Op is Op.Receive or Op.Check or Op.Timeout)
                && Random.Shared.Next(30) == 0
                && !await HasEndedAsync()
            )
                await host.Runs.SendAsync(id, $"n{Random.Shared.Next(2)}", "", cancellationToken: Token);
            if (questions.FirstOrDefault(one => one.RunId == id && !answered.Contains((one.QuestionId, one.Question))) is not { } open)
                return false;
            if (open.QuestionId.StartsWith(Nondeterminism.QuestionPrefix, StringComparison.Ordinal))
                hold = open.Question;
            else
                await host.Runs.AnswerAsync(id, open.StepId, open.QuestionId, person.Act(open.QuestionId, open.Question), "ada", Token);
            return answered.Add((open.QuestionId, open.Question));
        }

        public async Task CheckAsync(ProgramWorker worker)
        {
            var (world, details) = (worker.Load(seed), $"{this}\nIts world is in {worker.Folder}.");
            string[] acts = [.. world.Acts, .. person.Acts];
            acts.Select(act => act.Split(' ')[0]).ShouldBeUnique(details);
            if (hold is not null && program.MayBlockSiblings)
                return;

            run.ShouldNotBeNull(details).Status.ShouldBe("completed", details);
            var reference = new Reference(world.Seen);
            run.Outputs["step"].GetString().ShouldBe(reference.Run(program), details);
            acts.Order().ShouldBe(reference.Acts.Order(), ignoreOrder: false, details);
            // These runs have no budget, so all its readings are equal.
            reference.Unique.Where(value => value != $"{new BudgetLeft(null, null)}").ShouldBeUnique(details);
            var record = await host.Get<RecordClient>().GetAsync(ProgramWorker.RecordOf(seed), cancellationToken: Token);
            (record?.As<int>() ?? 0).ShouldBe(reference.Increments, details);
        }

        public override string ToString() => $"{seed}, {agent}: {program} is {run?.Status ?? "unread"}. {hold ?? run?.Detail}";
    }
}
