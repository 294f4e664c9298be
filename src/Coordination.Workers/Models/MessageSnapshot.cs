using System.Buffers;
using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Lists the immutable values that determine a message's JSON. Messages are mutable, so only equal values prove that a message is unchanged. Text, reasoning,
/// tool calls and their results need no allocation; any other message is serialized. Not thread safe.
/// </summary>
internal sealed class MessageSnapshot
{
    /// <summary>Ends a list of values. It differs from every value.</summary>
    private static readonly object End = new();

    /// <summary>An application may use a newer Microsoft.Extensions.AI, whose messages have further members.</summary>
    private static readonly bool KnowsAllMembers =
        HasOnly<ChatMessage>("authorName", "createdAt", "role", "contents", "messageId")
        && HasOnly<TextContent>("text")
        && HasOnly<TextReasoningContent>("text", "protectedData")
        && HasOnly<FunctionCallContent>("callId", "name", "arguments", "informationalOnly")
        && HasOnly<FunctionResultContent>("callId", "result");

    private readonly List<object?> values = [];
    private ArrayBufferWriter<byte>? json;

    /// <summary>Replaces the values with those of the message.</summary>
    public void Take(ChatMessage? message)
    {
        values.Clear();
        if (message is not null && KnowsAllMembers && TryAdd(message))
        {
            return;
        }

        (json ??= new()).ResetWrittenCount();
        using (var writer = new Utf8JsonWriter(json))
        {
            JsonSerializer.Serialize(writer, message, ChatJson.Options);
        }

        values.Clear();
        values.Add(Convert.ToBase64String(SHA256.HashData(json.WrittenSpan)));
    }

    public object?[] ToArray() => [.. values];

    public bool Matches(object?[] earlier)
    {
        if (earlier.Length != values.Count)
        {
            return false;
        }

        for (var i = 0; i < earlier.Length; i++)
        {
            if (!ReferenceEquals(earlier[i], values[i]) && !(earlier[i] is string text && text == values[i] as string))
            {
                return false;
            }
        }

        return true;
    }

    private static bool HasOnly<T>(params string[] names) =>
        ChatJson
            .Options.GetTypeInfo<T>()
            .Properties.All(member =>
                member.Get is null
                || names.Contains(member.Name)
                || member.Name == "additionalProperties"
                || (member.Name == "annotations" && typeof(T) != typeof(ChatMessage))
            );

    private bool TryAdd(ChatMessage message)
    {
        values.Add(message.Role.Value);
        values.Add(message.AuthorName);
        for (var i = 0; i < message.Contents.Count; i++)
        {
            if (message.Contents[i] is not { Annotations: null } content || !TryAdd(content) || !TryAddAll(content.AdditionalProperties))
            {
                return false;
            }
        }

        values.Add(End);
        return TryAddAll(message.AdditionalProperties);
    }

    private bool TryAdd(AIContent content)
    {
        var type = content.GetType();
        values.Add(type);
        switch (content)
        {
            case TextContent text when type == typeof(TextContent):
                values.Add(text.Text);
                return true;
            case TextReasoningContent reasoning when type == typeof(TextReasoningContent):
                values.Add(reasoning.Text);
                values.Add(reasoning.ProtectedData);
                return true;
            case FunctionCallContent call when type == typeof(FunctionCallContent):
                values.Add(call.CallId);
                values.Add(call.Name);
                values.Add(call.InformationalOnly ? bool.TrueString : bool.FalseString);
                return TryAddAll(call.Arguments);
            case FunctionResultContent result when type == typeof(FunctionResultContent):
                values.Add(result.CallId);
                return TryAddValue(result.Result);
            default:
                return false;
        }
    }

    // Enumerating through the interface would allocate.
    private bool TryAddAll(IDictionary<string, object?>? members) =>
        members switch
        {
            null => TryAddValue(null),
            AdditionalPropertiesDictionary properties => TryAddEach(properties.GetEnumerator()),
            Dictionary<string, object?> plain when plain.GetType() == typeof(Dictionary<string, object?>) => TryAddEach(
                plain.GetEnumerator()
            ),
            _ => false,
        };

    private bool TryAddEach<T>(T members)
        where T : struct, IEnumerator<KeyValuePair<string, object?>>
    {
        while (members.MoveNext())
        {
            values.Add(members.Current.Key);
            if (!TryAddValue(members.Current.Value))
            {
                return false;
            }
        }

        values.Add(End);
        return true;
    }

    private bool TryAddValue(object? value)
    {
        values.Add(value);
        return value is null or string or JsonElement or bool or int or long or double or decimal or Enum or ToolFailure;
    }
}
