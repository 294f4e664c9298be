using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Coordination.Contracts;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Conformance;

public sealed class An_embedding_model(Installation installation) : IClassFixture<Installation>
{
    private static readonly Reply Vectors = new() { Usage = new(8_000, 0) };

    [Theory]
    [InlineData(Sdk.OpenAIChat)]
    [InlineData(Sdk.Azure)]
    [InlineData(Sdk.Gateway)]
    [InlineData(Sdk.Google)]
    [InlineData(Sdk.Ollama)]
    public async Task Is_retried_charged_and_replayed_in_batches(Sdk sdk)
    {
        await using var provider = Sdks.InTurn(Reply.Error(ProviderError.ServerError), Vectors);
        string[] texts = [.. Enumerable.Range(1, 150).Select(length => new string('a', length))];

        var run = await installation.RunAsync(async context =>
        {
            var vectors = await context.EmbeddingModel(provider.Embeddings(sdk), Sdks.FullPrice).GenerateAsync(texts);
            await context.SleepAsync(TimeSpan.FromMilliseconds(1));
            return string.Join(',', vectors.Select(one => (int)one.Vector.Span[0]));
        });

        run.Outputs["step"].GetProperty("text").GetString().ShouldBe(string.Join(',', Enumerable.Range(1, 150)));
        provider.Requests.Count.ShouldBe(3);
        Installation.ShouldBeTrue(run.Cost.Own, provider, "embeddings");
        run.Cost.Own.IsPartial.ShouldBe(sdk == Sdk.Google);
    }

    [Fact]
    public async Task Is_refused_by_a_budget_and_by_an_unknown_backend()
    {
        await using var provider = Sdks.InTurn(Vectors);
        var job = installation.Host.Define(context => EmbedAsync(context, backend: null));
        var plan = Plan.Named("small").Budget(usd: 0.001m, whenUsedUp: BudgetMode.Fail).Step("step", "agent", job);

        var poor = await installation.Host.EndAsync(
            await installation.Host.Runs.SubmitAsync(plan, cancellationToken: TestContext.Current.CancellationToken)
        );
        var misplaced = await installation.RunAsync(context => EmbedAsync(context, "vectors"));

        (poor.Reason, misplaced.Status, provider.Requests.Count).ShouldBe((ReasonCode.BudgetExceeded, "failed", 0));

        async Task<string> EmbedAsync(AgentContext context, string? backend) =>
            (
                await context
                    .EmbeddingModel(provider.Embeddings(Sdk.OpenAIChat), Sdks.FullPrice, backend)
                    .GenerateAsync(new string('a', 9_000))
            ).ModelId!;
    }

    [Fact]
    public async Task And_a_chat_model_report_the_standard_metrics_for_each_try_and_none_for_a_replay()
    {
        await using var provider = Sdks.InTurn(Reply.Error(ProviderError.ServerError), Reply.Text("done"), Vectors);
        var measured = new ConcurrentQueue<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name.StartsWith("gen_ai.", StringComparison.Ordinal))
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, value, tags, _) => Note($"{value}", tags));
        listener.SetMeasurementEventCallback<double>((_, _, tags, _) => Note("duration", tags));
        listener.Start();
        var context = new TestAgentContext();

        for (var attempt = 0; attempt < 2; attempt++, context = await context.NextAttemptAsync())
        {
            await context.Ask(provider.Chat(Sdk.Azure), Shop.Prompt);
            await context
                .EmbeddingModel(provider.Embeddings(Sdk.Azure))
                .GenerateAsync("a", cancellationToken: TestContext.Current.CancellationToken);
        }

        measured.ShouldBe([
            "duration chat azure.ai.openai DEGRADED",
            "duration chat azure.ai.openai",
            "100 chat azure.ai.openai input",
            "20 chat azure.ai.openai output",
            "duration embeddings azure.ai.openai",
            "8000 embeddings azure.ai.openai input",
        ]);

        void Note(string value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            var all = tags.ToArray().ToDictionary(StringComparer.Ordinal);
            string[] shown = ["gen_ai.operation.name", "gen_ai.provider.name", "gen_ai.token.type", "error.type"];
            if (provider.Endpoint.Port.Equals(all.GetValueOrDefault("server.port")))
                measured.Enqueue(string.Join(' ', shown.Where(all.ContainsKey).Select(name => all[name]).Prepend(value)));
        }
    }
}
