using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Deployment;

public sealed class A_long_loop_with_large_checkpoints : IDisposable
{
    private static readonly AgentContract<Work, int> Reader = new("reader");

    private readonly DirectoryInfo root = Directory.CreateTempSubdirectory("checkpoints-");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => root.Delete(recursive: true);

    /// <summary>Its checkpoints have 100 MB together, which no export holds.</summary>
    [Fact, Trait("tier", "wide")]
    public async Task Is_exported_and_passes_the_check_of_a_deployment()
    {
        var folder = Path.Combine(root.FullName, "in-flight");
        await using (var engine = await Engine.StartAsync(root.FullName, Register))
        {
            var run = await engine.SubmitAsync("reader", new Work(Files: 70, Bytes: 40_000));
            await Engine.UntilAsync(async () => await engine.QuestionAsync(run) == "close", "the run to wait");
            await engine.ExportAsync(folder);
        }

        (await DeploymentCheck.RunAsync(folder, Register, Token)).Summary.ShouldBe("1 step resumes unchanged");

        static void Register(IServiceCollection services) => services.AddCoordinationDefaults("0.7").AddAgent<ReadingAgent>(Reader);
    }

    [Fact]
    public async Task Passes_the_checks_of_a_test_host_that_suspends_it_at_every_call()
    {
        await using var test = await StartAsync();
        var run = await test.Runs.SubmitAsync(Reader, new Work(Files: 4, Bytes: 40_000), cancellationToken: Token);

        (await test.RunToEndAsync(run, Token)).Value.ShouldBe(4);
    }

    [Fact]
    public async Task Fails_in_a_test_host_if_it_leaves_a_counter_out_of_them()
    {
        await using var test = await StartAsync();
        var run = await test.Runs.SubmitAsync(Reader, new Work(Files: 4, Bytes: 40_000, Counts: true), cancellationToken: Token);

        (await Should.ThrowAsync<Exception>(() => test.RunToEndAsync(run, Token))).Message.ShouldContain("output");
    }

    private static Task<CoordinationTestHost> StartAsync() =>
        CoordinationTestHost.StartAsync(
            coordination => coordination.Services.AddAgent<ReadingAgent>(Reader),
            new() { Defaults = "0.7", SuspendAtEveryCall = true },
            Token
        );

    private sealed record Work(int Files, int Bytes, bool Counts = false);

    private sealed class ReadingAgent : IAgent<Work, int>
    {
        public async Task<int> ExecuteAsync(Work input, AgentContext context, CancellationToken cancellationToken)
        {
            var (messages, count) = (context.Kept<List<ChatMessage>>("messages", []), 0);
            while (messages.Count < input.Files)
            {
                var text = await context.Read("file", messages.Count, _ => Task.FromResult(Random.Shared.GetHexString(input.Bytes)));
                messages.Add(new(ChatRole.Tool, [new FunctionResultContent($"call-{messages.Count}", text)]));
                count++;
                await context.KeepAsync("messages", messages);
            }

            await context.AskPersonAsync<bool>("close", new("Close it?") { Default = (TimeSpan.FromDays(1), true) }, cancellationToken);
            return input.Counts ? count : messages.Count;
        }
    }
}
