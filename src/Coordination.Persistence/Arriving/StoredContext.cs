using MassTransit;
using MassTransit.Transports;

namespace Coordination.Persistence;

/// <summary>MassTransit's receive context for a message that is delivered in process.</summary>
internal sealed class StoredContext(OutgoingMessage message, Delivery delivery, ReceiveEndpointContext endpoint)
    : BaseReceiveContext(delivery.CameBefore, endpoint, delivery)
{
    private StoredHeaders? headers;

    protected override IHeaderProvider HeaderProvider => headers ??= new StoredHeaders(message);

    public override MessageBody Body { get; } = new StoredBody(message.Body);

    protected override System.Net.Mime.ContentType GetContentType() => ConvertToContentType(message.ContentType);
}

/// <summary>Presents the headers as a broker would deliver them.</summary>
internal sealed class StoredHeaders(OutgoingMessage message) : IHeaderProvider
{
    public IEnumerable<KeyValuePair<string, object>> GetAll()
    {
        yield return new KeyValuePair<string, object>("MessageId", message.MessageId.ToString());
        if (message.CorrelationId is { } correlation)
        {
            yield return new KeyValuePair<string, object>("CorrelationId", correlation.ToString());
        }

        foreach (var (key, value) in message.Headers)
        {
            yield return new KeyValuePair<string, object>(key, value);
        }
    }

    public bool TryGetHeader(string key, out object value)
    {
        object? found =
            message.Headers.TryGetValue(key, out var header) ? header
            : string.Equals(key, "MessageId", StringComparison.OrdinalIgnoreCase) ? message.MessageId.ToString()
            : string.Equals(key, "CorrelationId", StringComparison.OrdinalIgnoreCase) ? message.CorrelationId?.ToString()
            : null;
        value = found!;
        return found is not null;
    }
}
