using System.Runtime.InteropServices;
using System.Text.Json;
using Coordination.Contracts;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>Makes each call of an embedding model a model call of the step, so that it has the same journal, retries, limits, stops and budgets.</summary>
internal sealed class JournaledEmbeddingGenerator(
    IEmbeddingGenerator<string, Embedding<float>> inner,
    EffectSession session,
    ModelPrice? price,
    string? backend
) : DelegatingEmbeddingGenerator<string, Embedding<float>>(inner)
{
    /// <summary>Google accepts 100 inputs in a request. That many vectors of 8,192 dimensions also fit into one record.</summary>
    private const int BatchSize = 100;

    public override async Task<GeneratedEmbeddings<Embedding<float>>> GenerateAsync(
        IEnumerable<string> values,
        EmbeddingGenerationOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(values);
        var all = new GeneratedEmbeddings<Embedding<float>>();
        // These identify the call in the journal and tell a budget that it has no output. The generator gets its own options.
        var asked = new ChatOptions
        {
            ModelId = options?.ModelId,
            MaxOutputTokens = 0,
            Instructions = options is null ? null : JsonSerializer.Serialize(options, ChatJson.Options),
        };
        foreach (var batch in values.Chunk(BatchSize))
        {
            var client = new JournaledChatClient(new EmbeddingCall(InnerGenerator, options, backend), session, price);
            var prompt = new ChatMessage(ChatRole.User, [.. batch.Select(text => new TextContent(text))]);
            var response = await client.GetResponseAsync([prompt], asked, cancellationToken);
            all.AddRange(
                response
                    .Messages.SelectMany(message => message.Contents)
                    .OfType<DataContent>()
                    .Select(vector => new Embedding<float>(MemoryMarshal.Cast<byte, float>(vector.Data.Span).ToArray())
                    {
                        ModelId = response.ModelId,
                    })
            );
            if (response.Usage is { } usage)
            {
                (all.Usage ??= new()).Add(usage);
            }
        }

        return all;
    }

    /// <summary>The provider's generator belongs to the caller.</summary>
    protected override void Dispose(bool disposing) => base.Dispose(disposing: false);
}

/// <summary>Presents an embedding model as a chat model that answers each text with the bytes of its vector.</summary>
internal sealed class EmbeddingCall(
    IEmbeddingGenerator<string, Embedding<float>> generator,
    EmbeddingGenerationOptions? own,
    string? backend
) : IChatClient
{
    public const string Operation = ModelCall.EmbeddingOperation;

    public async Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        List<string> texts = [.. messages.Single().Contents.Cast<TextContent>().Select(content => content.Text)];
        var generated = await generator.GenerateAsync(texts, own, cancellationToken);
        if (generated.Count != texts.Count)
        {
            throw new CallFailedException(
                new(
                    Certain: false,
                    Retryable: true,
                    ReasonCode.Degraded,
                    $"The model returned {generated.Count} embeddings for {texts.Count} texts."
                )
            );
        }

        var vectors = generated.Select(one => new DataContent(
            MemoryMarshal.AsBytes(one.Vector.Span).ToArray(),
            "application/octet-stream"
        ));
        return new ChatResponse(new ChatMessage(ChatRole.Assistant, [.. vectors]))
        {
            ModelId = generated[0].ModelId ?? own?.ModelId ?? generator.GetService<EmbeddingGeneratorMetadata>()?.DefaultModelId,
            Usage = generated.Usage,
            FinishReason = ChatFinishReason.Stop,
        };
    }

    public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages,
        ChatOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    /// <summary>Describes the generator as <see cref="ModelRoute"/> expects it of a chat client.</summary>
    public object? GetService(Type serviceType, object? serviceKey = null) =>
        serviceType == typeof(ChatClientMetadata) && generator.GetService<EmbeddingGeneratorMetadata>() is { } known
            ? new ChatClientMetadata(known.ProviderName, known.ProviderUri, known.DefaultModelId)
        : serviceType == typeof(BackendChatClient) ? (backend is null ? null : new BackendChatClient(this, backend, price: null))
        : generator.GetService(serviceType, serviceKey);

    public void Dispose() { }
}
