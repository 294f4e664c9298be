using System.Security.Cryptography;
using System.Text.Json;

namespace Coordination.Workers;

/// <summary>A message as a prompt's hash covers it.</summary>
/// <param name="Snapshot">Its <see cref="MessageSnapshot"/>.</param>
/// <param name="Forms">Its <see cref="CanonicalForms"/>.</param>
/// <param name="Json">What the journal keeps of it, if the agent keeps prompts.</param>
internal sealed record HashedMessage(object?[] Snapshot, byte[][] Forms, JsonElement Json)
{
    /// <summary>Stands for its canonical form.</summary>
    public string Digest => field ??= Convert.ToBase64String(SHA256.HashData(Forms[0]), 0, 12);

    /// <summary>Its <see cref="PromptSize"/>, once a call has needed it.</summary>
    public long? Size { get; set; }

    /// <summary>Its part of a <see cref="PromptOutline"/>, once a call has needed it.</summary>
    public OutlinePart? Part { get; set; }
}

/// <summary>The latest prompt of one conversation, with the state of SHA-256 after its last message, so that a longer prompt hashes only the rest. Not thread safe.</summary>
internal sealed class HashedPrompt(IEnumerable<HashedMessage> start) : IDisposable
{
    private readonly List<HashedMessage> messages = [.. start];
    private readonly RunningHash canonical = new(form: 0);
    private readonly RunningHash verbatim = new(form: ^1);

    public IReadOnlyList<HashedMessage> Messages => messages;

    /// <summary>The length of the messages' JSON.</summary>
    public long Bytes
    {
        get
        {
            var bytes = 0L;
            foreach (var message in messages)
            {
                bytes += message.Forms[0].Length;
            }

            return bytes;
        }
    }

    /// <summary>Replaces a message, or appends one.</summary>
    public void Set(int index, HashedMessage message)
    {
        ForgetFrom(index);
        if (index < messages.Count)
        {
            messages[index] = message;
        }
        else
        {
            messages.Add(message);
        }
    }

    public void Truncate(int count)
    {
        ForgetFrom(count);
        messages.RemoveRange(count, messages.Count - count);
    }

    /// <summary>Returns the hash of each form of the whole prompt.</summary>
    /// <param name="frames">The <see cref="CanonicalForms"/> of the prompt with an empty list of messages.</param>
    public string[] Hashes(byte[][] frames) =>
        frames.Length > 1 || messages.Exists(message => message.Forms.Length > 1)
            ? [canonical.Of(frames, messages), verbatim.Of(frames, messages)]
            : [canonical.Of(frames, messages)];

    public void Dispose()
    {
        canonical.Dispose();
        verbatim.Dispose();
    }

    private void ForgetFrom(int index)
    {
        canonical.ForgetFrom(index);
        verbatim.ForgetFrom(index);
    }

    private sealed class RunningHash(Index form) : IDisposable
    {
        private IncrementalHash? state;
        private byte[] head = [];
        private int count;

        private static ReadOnlySpan<byte> ListStart => "\"messages\":["u8;

        public string Of(byte[][] frames, List<HashedMessage> messages)
        {
            // The options before the list may contain a member of that name. Those after it are only texts and numbers.
            var frame = frames[form].AsSpan();
            var split = frame.LastIndexOf(ListStart) + ListStart.Length;
            if (state is null || !frame[..split].SequenceEqual(head))
            {
                Dispose();
                (state, head, count) = (IncrementalHash.CreateHash(HashAlgorithmName.SHA256), frame[..split].ToArray(), 0);
                state.AppendData(head);
            }

            for (; count < messages.Count; count++)
            {
                state.AppendData(count == 0 ? ""u8 : ","u8);
                state.AppendData(messages[count].Forms[form]);
            }

            using var whole = state.Clone();
            whole.AppendData(frame[split..]);
            return Convert.ToHexStringLower(whole.GetHashAndReset());
        }

        public void ForgetFrom(int index)
        {
            if (index < count)
            {
                Dispose();
            }
        }

        public void Dispose()
        {
            state?.Dispose();
            state = null;
        }
    }
}
