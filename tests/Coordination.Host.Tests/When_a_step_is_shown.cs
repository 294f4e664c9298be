using Coordination.Host.CommandLine;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Generic = Microsoft.Extensions.Hosting.Host;

namespace Coordination.Host.Tests;

[Trait("needs", "servers"), Trait("req", "OPS-01")]
public sealed class When_a_step_is_shown
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Its_input_conversation_and_output_are_printed_as_quoted_text_and_the_read_is_audited()
    {
        var database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
        var broker = await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel);
        (await Typed.RunAsync("migrate", "--database", database)).ExitCode.ShouldBe(ExitCode.Ok);
        var builder = Generic.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(c => c.UseRabbitMq(broker.ToString()).UsePostgres(database).AddRuns());
        builder.Services.AddRunClient();
        builder.Services.AddAgent<Talker>("talker", agent => agent.KeepPrompts = true);
        using var host = builder.Build();
        await host.StartAsync(Cancel);
        var runs = host.Services.GetRequiredService<RunClient>();
        var run = await runs.SubmitAsync(Plan.Named("talk").Step("ask", "talker", new Line("How much?")), cancellationToken: Cancel);
        (await runs.WaitAsync(run, TimeSpan.FromSeconds(60), Cancel)).Status.ShouldBe("completed");
        await host.StopAsync(Cancel);

        var text = (await ShowAsync("--step", "ask")).Out.ReplaceLineEndings("\n");
        text.ShouldContain("input\n  | {\"text\":\"How much?\"}\ncall 1       Clerk: large-1, succeeded");
        text.ShouldContain("user\n  | How much?\nassistant\n  | 49.90?[2J\n  | output\nshown        stage\n");
        text.ShouldContain("stage\n  | asked?[2J\noutput\n  | {\"text\":\"done\"}");
        var step = (await ShowAsync("--transcript", "--json")).Json.GetProperty("transcript")[0];
        step.GetProperty("entries")[0].GetProperty("call").GetProperty("finishReason").GetString().ShouldBe("stop");
        (await ShowAsync("--json")).Json.TryGetProperty("transcript", out _).ShouldBeFalse();
        (await ShowAsync("--step", "other")).ExitCode.ShouldBe(ExitCode.NotFound);
        (await Typed.RunAsync("audit", "list", "--database", database)).Out.ShouldContain($"step ask of run {run}");

        Task<Typed> ShowAsync(params string[] more) => Typed.RunAsync(["runs", "show", $"{run}", "--database", database, .. more]);
    }

    public sealed record Line(string Text);

    private sealed class Talker : IAgent<Line, Line>
    {
        public async Task<Line> ExecuteAsync(Line input, AgentContext context, CancellationToken cancellationToken)
        {
            using var model = new Model();
            CallingAgent.Name = "Clerk";
            await context.Ask(model, [new(ChatRole.User, input.Text)]);
            context.Show("stage", "asked\e[2J");
            return new Line("done");
        }
    }

    private sealed class Model : IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) =>
            Task.FromResult(
                new ChatResponse(new ChatMessage(ChatRole.Assistant, "49.90\e[2J\noutput"))
                {
                    ModelId = "large-1",
                    FinishReason = ChatFinishReason.Stop,
                }
            );

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}
