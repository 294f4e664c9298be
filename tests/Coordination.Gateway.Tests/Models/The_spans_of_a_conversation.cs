using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Testing.Providers;

namespace Coordination.Gateway.Tests.Models;

[Collection(nameof(ClientCalls))]
[Trait("tier", "wide")]
public sealed class The_spans_of_a_conversation(ModelHosts hosts)
{
    [Theory]
    [InlineData("0.5", 3)]
    [InlineData(TestDefaults.Newest, 2)]
    public async Task Share_its_id_under_the_new_defaults(string defaults, int ids)
    {
        var (host, spans, token) = (
            await hosts.OfAsync("python", defaults),
            new ConcurrentQueue<Activity>(),
            TestContext.Current.CancellationToken
        );
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name.StartsWith("Coordination", StringComparison.Ordinal),
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        host.Begin(_ => Reply.Text("Hello."));

        foreach (var (index, key) in ((string[])["ann", "ann", "bob"]).Index())
        {
            var conversation = host.Test.Runs.Conversation(new AgentContract<JsonElement, JsonElement>("turn"), key);
            await host.Test.RunToEndAsync(
                (
                    await conversation.SendAsync(
                        JsonSerializer.SerializeToElement(new ClientCall("chat"), JsonSerializerOptions.Web),
                        $"{index}",
                        cancellationToken: token
                    )
                ).RunId,
                token
            );
        }

        var own = spans.Where(span => span.GetTagItem("gen_ai.agent.name") is "turn").ToList();
        own.Count(span => span.GetTagItem("gen_ai.operation.name") is "chat").ShouldBe(3);
        own.DistinctBy(span => span.GetTagItem("gen_ai.conversation.id")).Count().ShouldBe(ids);
    }
}
