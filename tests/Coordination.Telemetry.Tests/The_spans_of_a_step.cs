using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Telemetry.Tests;

/// <summary>A tracer provider or a listener receives the spans of the whole process, including those of parallel tests.</summary>
[CollectionDefinition(DisableParallelization = true)]
public sealed class WithProcessWideListeners;

/// <summary>Failures, content, sampling and other instrumentation, in an embedded host.</summary>
[Trait("req", "TRC-02")]
[Collection<WithProcessWideListeners>]
public sealed class The_spans_of_a_step : IAsyncDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private static readonly RunPlan OneStep = Plan.Named("traced")
        .Step("only", "agent", new Nothing(), retry: new RetryPolicy { MaxAttempts = 1 });
    private readonly HostApplicationBuilder builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
    private readonly string folder = Directory.CreateTempSubdirectory("coordination-").FullName;
    private readonly ConcurrentQueue<Activity> spans = new();
    private readonly ScriptedProvider provider = ScriptedProvider.Start(request =>
        request.Model == "down" ? Reply.Error(ProviderError.ServerError)
        : request is { Tools.Count: > 0, ToolCalls.Count: 0 } ? Reply.ToolCall("find", """{"order":"A-1"}""")
        : Reply.Text("It has shipped.")
    );

    private IChatClient Model => provider.Client(WireFormat.OpenAIChat);

    [Fact]
    public async Task Mark_a_failed_effect_its_step_and_its_run_by_code_without_the_message()
    {
        await RunAsync(context =>
            context.Effect("pay", EffectClass.Keyed, new { }, (_, _) => throw new PermanentFailure("Card visa-4111 is blocked."))
        );

        var failed = spans.Where(span => span.Status == ActivityStatusCode.Error).ToList();
        failed.Select(span => span.DisplayName).ShouldBe(["execute_tool pay", "step agent", "process step.failed.v1"], ignoreOrder: true);
        failed.Select(span => span.GetTagItem("error.type")).Distinct().ShouldBe([ReasonCode.NonRetryable]);
        Named("step agent").Single().GetTagItem("coordination.incident_id").ShouldNotBeNull();
        string.Concat(spans.Select(span => span.StatusDescription + string.Concat(span.TagObjects))).ShouldNotContain("visa-4111");
    }

    [Fact]
    public async Task Show_each_model_of_a_chain_and_a_degraded_step()
    {
        await RunAsync(context => context.Ask(provider.Client(WireFormat.OpenAIChat, "down").Or(Model), [new(ChatRole.User, "Where?")]));

        Named("chat down").Single().Status.ShouldBe(ActivityStatusCode.Error);
        Named("chat gpt-4.1").Single().Status.ShouldBe(ActivityStatusCode.Unset);
        Named("step agent").Single().GetTagItem("coordination.outcome").ShouldBe("degraded");
    }

    [Fact, Trait("req", "TRC-04")]
    public async Task Add_up_the_cost_of_parallel_calls_for_the_tail_sampler()
    {
        var price = ModelPrice.FromUsd(input: 10, output: 50);

        await RunAsync(context =>
            Task.WhenAll(Enumerable.Range(0, 4).Select(n => context.Ask(Model, [new(ChatRole.User, $"{n}")], price: price)))
        );

        Named("step agent").Single().GetTagItem("coordination.attempt.cost_usd").ShouldBeOfType<double>().ShouldBe(0.008, 1e-9);
        (
            await File.ReadAllTextAsync(
                Path.Combine(ManualBlock.Root, "deploy/otel/tail-sampling.yml"),
                TestContext.Current.CancellationToken
            )
        ).ShouldContain("""attributes["coordination.attempt.cost_usd"]""");
    }

    [Fact]
    public async Task Contain_messages_and_tool_calls_on_request_and_within_a_bound()
    {
        List<ChatMessage> prompt =
        [
            .. Enumerable.Repeat(new ChatMessage(ChatRole.User, new string('x', 100_000)), 8),
            new(ChatRole.User, "Where is A-1?"),
        ];

        await RunAsync(
            context =>
                context
                    .ToolLoop(Model)
                    .GetResponseAsync(prompt, new() { Tools = [context.ReadTool((string order) => $"{order}: shipped", "find")] }),
            agent => agent.TraceContent = true
        );

        var (last, tool) = (Named("chat gpt-4.1")[^1], Named("execute_tool find").Single());
        var input = (string)last.GetTagItem("gen_ai.input.messages")!;
        input.Length.ShouldBeLessThan(45_000);
        var parts = JsonNode.Parse(input)!.AsArray().TakeLast(3).Select(message => message!["parts"]![0]!).ToList();
        parts.Select(part => (string?)part["type"]).ShouldBe(["text", "tool_call", "tool_call_response"]);
        new[] { parts[0]["content"], parts[1]["arguments"]!["order"], parts[2]["response"] }
            .Select(value => (string?)value)
            .ShouldBe(["Where is A-1?", "A-1", "A-1: shipped"]);
        last.GetTagItem("gen_ai.output.messages")
            .ShouldBe("""[{"role":"assistant","parts":[{"type":"text","content":"It has shipped."}],"finish_reason":"stop"}]""");
        tool.GetTagItem("gen_ai.tool.call.arguments").ShouldBe("""{"order":"A-1"}""");
        tool.GetTagItem("gen_ai.tool.call.result").ShouldBe("\"A-1: shipped\"");
    }

    [Theory]
    [InlineData("Collected")]
    [InlineData("Ignored")]
    public async Task Count_tokens_once_when_the_client_has_UseOpenTelemetry(string source)
    {
        using var model = Model.AsBuilder().UseOpenTelemetry(sourceName: source).Build();

        await RunAsync(context => context.Ask(model, [new(ChatRole.User, "Where?")]));

        spans
            .Where(span => span.GetTagItem("gen_ai.usage.input_tokens") is not null)
            .ShouldHaveSingleItem()
            .Source.Name.ShouldBe(source == "Collected" ? source : "Coordination");
    }

    [Fact, Trait("req", "TRC-01")]
    public async Task Stay_in_the_trace_of_the_run_after_an_answer_although_the_host_makes_no_spans()
    {
        var token = TestContext.Current.CancellationToken;
        using var listener = Listen("step ");
        using var host = await StartAsync(context => Task.FromResult(context.AskPerson<Nothing>("go", "Go on?")));
        var runs = host.Services.GetRequiredService<RunClient>();
        using var submission = new Activity("POST /runs").Start();
        var id = await runs.SubmitAsync(OneStep, cancellationToken: token);
        submission.Stop();
        await Eventually.Until(async () => (await runs.GetQuestionsAsync(id, token)).Count == 1, Deadline, "the question", token);

        using var answer = new Activity("POST /answer").Start();
        await runs.AnswerAsync(id, "only", "go", new Nothing(), "ana", token);
        await runs.WaitAsync(id, Deadline, token);
        await host.StopAsync(token);

        spans.Select(span => span.TraceId).ShouldBe([submission.TraceId, submission.TraceId]);
    }

    [Fact, Trait("req", "TRC-11")]
    public async Task Are_sampled_together_with_the_rest_of_their_run()
    {
        const int Runs = 40;
        await using var receiver = await OtlpReceiver.StartAsync();
        builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] = receiver.Url;
        builder.Configuration["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf";
        builder.Configuration["OTEL_TRACES_SAMPLER"] = "parentbased_traceidratio";
        builder.Configuration["OTEL_TRACES_SAMPLER_ARG"] = "0.5";
        builder.AddCoordinationTelemetry().AddCoordinationTelemetry();

        using (var host = await StartAsync(context => context.Read("stock", null, _ => Task.FromResult(1))))
        {
            var runs = host.Services.GetRequiredService<RunClient>();
            await Task.WhenAll(
                Enumerable.Range(0, Runs).Select(async _ => await runs.WaitAsync(await runs.SubmitAsync(OneStep), Deadline))
            );
            await host.StopAsync(TestContext.Current.CancellationToken);
        }

        var traces = receiver.Spans.GroupBy(span => span.Trace).ToList();
        traces.Count.ShouldBeInRange(1, Runs - 1);
        traces.ShouldAllBe(trace =>
            trace.Count(span => span.Name == "execute_tool stock") == 1
            && trace.Any(span => span.Tags.ContainsKey("coordination.run.status"))
        );
        receiver
            .Spans.Where(span => span.Parent is "")
            .ShouldAllBe(span => span.Name.StartsWith("process run.submit", StringComparison.Ordinal));
    }

    [Fact]
    public void Have_no_listener_without_a_collector()
    {
        builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] = "";
        var before = builder.Services.Count;

        builder.AddCoordinationTelemetry();

        builder.Services.Count.ShouldBe(before);
    }

    public async ValueTask DisposeAsync()
    {
        await provider.DisposeAsync();
        Microsoft.Data.Sqlite.SqliteConnection.ClearAllPools();
        Directory.Delete(folder, recursive: true);
    }

    private List<Activity> Named(string name) => [.. spans.Where(span => span.DisplayName == name)];

    private ActivityListener Listen(string prefix = "")
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name is "Coordination" or "Collected",
            Sample = (ref ActivityCreationOptions<ActivityContext> span) =>
                span.Name.StartsWith(prefix, StringComparison.Ordinal)
                    ? ActivitySamplingResult.AllDataAndRecorded
                    : ActivitySamplingResult.None,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }

    private async Task RunAsync(Func<AgentContext, Task> work, Action<AgentOptions>? configure = null)
    {
        using var listener = Listen();
        using var host = await StartAsync(work, configure);
        var runs = host.Services.GetRequiredService<RunClient>();
        await runs.WaitAsync(await runs.SubmitAsync(OneStep), Deadline);
        await host.StopAsync();
    }

    private async Task<IHost> StartAsync(Func<AgentContext, Task> work, Action<AgentOptions>? configure = null)
    {
        builder.Services.AddCoordination(c =>
            c.UseInMemory().UseSqlite(Path.Combine(folder, "spans.db")).AddRuns(runs => runs.AgentTypes.Add("agent"))
        );
        builder.Services.AddSingleton(work).AddAgent<Agent>("agent", configure ?? (_ => { })).AddRunClient();
        var host = builder.Build();
        await host.Services.GetRequiredService<SchemaMigrator>().MigrateAsync();
        await host.StartAsync();
        return host;
    }

    internal sealed record Nothing;

    internal sealed class Agent(Func<AgentContext, Task> work) : IAgent<Nothing, Nothing>
    {
        public async Task<Nothing> ExecuteAsync(Nothing input, AgentContext context, CancellationToken cancellationToken)
        {
            await work(context);
            return input;
        }
    }
}
