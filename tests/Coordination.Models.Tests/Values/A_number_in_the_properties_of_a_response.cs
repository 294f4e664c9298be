using System.Text.Json;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Values;

public sealed class A_number_in_the_properties_of_a_response
{
    private static readonly AdditionalPropertiesDictionary Properties = new()
    {
        ["count"] = 3,
        ["bytes"] = 3L,
        ["score"] = 1.0,
        ["price"] = 0.10m,
        ["took"] = TimeSpan.FromSeconds(2),
    };

    [Fact]
    public async Task Keeps_its_type_in_the_first_execution_and_in_a_replay()
    {
        var first = new TestAgentContext();

        foreach (var response in (ChatResponse[])[await AskAsync(first), await AskAsync(await first.NextAttemptAsync())])
        {
            response.AdditionalProperties!.ToList().ShouldBe([.. Properties]);
            response.Messages[0].Contents[0].AdditionalProperties!["bytes"].ShouldBeOfType<long>();
        }
    }

    [Fact]
    public async Task Stays_a_JSON_element_for_a_program_that_expects_one() =>
        (await AskAsync(new TestAgentContext { Defaults = "0.6" })).AdditionalProperties!["count"].ShouldBeOfType<JsonElement>();

    private static async Task<ChatResponse> AskAsync(AgentContext context)
    {
        using var model = new Model();
        return await context.Model(model).GetResponseAsync("Hello?", cancellationToken: TestContext.Current.CancellationToken);
    }

    private sealed class Model : IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) =>
            Task.FromResult(
                new ChatResponse(new ChatMessage(ChatRole.Assistant, [new TextContent("Hello.") { AdditionalProperties = Properties }]))
                {
                    AdditionalProperties = Properties,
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
