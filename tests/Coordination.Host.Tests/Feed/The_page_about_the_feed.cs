using System.Runtime.CompilerServices;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Host.Tests.Feed;

public sealed class The_page_about_the_feed(FeedInstallation.Embedded site) : IClassFixture<FeedInstallation.Embedded>
{
    [Fact]
    public async Task Its_reader_has_what_its_agent_streams()
    {
        var (runs, question, cancellationToken) = (site.Runs, "Why?", TestContext.Current.CancellationToken);
        var runId = await site.SubmitAsync(async context =>
        {
            using var client = new Speaker();
            var model = context.Model(client);
            await foreach (var part in model.GetStreamingResponseAsync(question, cancellationToken: cancellationToken))
                context.Publish(part.Text);
        });
        var texts = new Dictionary<(Guid, string?, string?), string?>();
        string? cursor = null;

        await foreach (var happened in runs.WatchAsync(runId, after: cursor, cancellationToken))
        {
            var key = (happened.RunId, happened.StepId, happened.Name);
            if (happened.Kind == FeedEventKind.Text)
                texts[key] = texts.GetValueOrDefault(key) + happened.Text;
            else if (happened.Kind == FeedEventKind.Replaced)
                texts[key] = happened.Text;
            cursor = happened.Cursor;
        }

        texts.Values.ShouldBe(["Because."]);
        cursor!.Length.ShouldBeLessThanOrEqualTo(33);
    }

    private sealed class Speaker : IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => GetStreamingResponseAsync(messages, options, cancellationToken).ToChatResponseAsync(cancellationToken);

        public async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            [EnumeratorCancellation] CancellationToken cancellationToken = default
        )
        {
            yield return new ChatResponseUpdate(ChatRole.Assistant, "Be");
            await Task.Yield();
            yield return new ChatResponseUpdate(ChatRole.Assistant, "cause.") { FinishReason = ChatFinishReason.Stop };
        }

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}
