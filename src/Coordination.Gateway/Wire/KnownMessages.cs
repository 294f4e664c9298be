namespace Coordination.Gateway;

/// <summary>The messages of an execution's recent requests, by their bytes, so that the gateway reads each message of a growing conversation once.</summary>
internal sealed class KnownMessages
{
    /// <summary>Limits the messages that are kept besides those of the latest request.</summary>
    private const int MaxBytesOfOthers = 1024 * 1024;

    private readonly Lock gate = new();
    private readonly HashSet<WireMessage> known = new(new ByBytes());
    private long bytes;

    /// <summary>The messages of the latest request.</summary>
    public WireMessage[] Latest { get; private set; } = [];

    /// <summary>Returns the messages at these places of a body; null if one is no valid JSON.</summary>
    public WireMessage[]? Read(ReadOnlySpan<byte> body, List<Range> places)
    {
        var messages = new WireMessage[places.Count];
        lock (gate)
        {
            var byBytes = known.GetAlternateLookup<ReadOnlySpan<byte>>();
            for (var i = 0; i < messages.Length; i++)
            {
                if (i < Latest.Length && body[places[i]].SequenceEqual(Latest[i].Utf8))
                {
                    messages[i] = Latest[i];
                }
                else if (!byBytes.TryGetValue(body[places[i]], out messages[i]!))
                {
                    if (UntrustedJson.Parse(body[places[i]]) is not { } json)
                    {
                        return null;
                    }

                    Add(messages[i] = new WireMessage(json));
                }
            }

            Latest = messages;
            if (bytes > body.Length + MaxBytesOfOthers)
            {
                known.Clear();
                bytes = 0;
                Array.ForEach(messages, Add);
            }
        }

        return messages;
    }

    private void Add(WireMessage message) => bytes += known.Add(message) ? message.Utf8.Length : 0;

    private sealed class ByBytes : IEqualityComparer<WireMessage>, IAlternateEqualityComparer<ReadOnlySpan<byte>, WireMessage>
    {
        public bool Equals(WireMessage? x, WireMessage? y) => Equals(x!.Utf8, y!);

        public bool Equals(ReadOnlySpan<byte> alternate, WireMessage other) => alternate.SequenceEqual(other.Utf8);

        public int GetHashCode(WireMessage obj) => GetHashCode(obj.Utf8);

        public int GetHashCode(ReadOnlySpan<byte> alternate)
        {
            var hash = default(HashCode);
            hash.AddBytes(alternate);
            return hash.ToHashCode();
        }

        public WireMessage Create(ReadOnlySpan<byte> alternate) => throw new NotSupportedException();
    }
}
