using System.Text;
using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>What a program's check gets of an answer. The answer's messages also describe reasoning and a provider's own tools, so it is read from the body. Pure.</summary>
/// <param name="Text">The text that the client returns or parses.</param>
/// <param name="Problem">Set if the client has nothing to parse.</param>
internal sealed record FinalAnswer(string Text, string? Problem = null)
{
    /// <summary>Returns null if the model calls a tool, or is not done yet.</summary>
    /// <param name="response">The recorded answer.</param>
    /// <param name="request">Its request.</param>
    /// <param name="outputFunctions">The functions whose arguments are structured output.</param>
    public static FinalAnswer? In(ChatResponse response, WireRequest request, IEnumerable<string> outputFunctions)
    {
        var calls = response.Messages.SelectMany(message => message.Contents).OfType<FunctionCallContent>();
        if (calls.FirstOrDefault(call => outputFunctions.Contains(call.Name)) is { } output)
        {
            return new(TextOf(output), output.Arguments is null ? "Its arguments are not a JSON object." : null);
        }

        var (reader, body) = (new AnswerReader(request.Format), RecordedBody.Read(response.AdditionalProperties)!.Body);
        var text = request.IsStreamed ? ReadStream(reader, body) : ReadWhole(reader, Parse(body));
        return reader.HasCall || reader.IsPaused ? null
            : request.AnswerSchema is null ? new(text)
            : reader.FinalText is { } json ? new(json)
            : new(text, "It is not a complete answer in the requested format.");
    }

    public static string TextOf(FunctionCallContent output) => JsonSerializer.Serialize(output.Arguments, ChatJson.Readable);

    private static string ReadStream(AnswerReader reader, string body) =>
        string.Concat(
            from text in body.Split("\n\n")
            let data = text.Split('\n')
                .Where(line => line.StartsWith("data:", StringComparison.Ordinal))
                .Select(line => line["data:".Length..])
            select (reader.ReadEvent(Parse(string.Join('\n', data))) as TextContent)?.Text
        );

    private static string ReadWhole(AnswerReader reader, JsonElement answer)
    {
        reader.ReadWhole(answer);
        var messages = answer.At("output").AsItems().Concat(answer.At("choices").AsItems().Select(choice => choice.At("message")));
        var blocks = answer.At("content").AsItems().Where(block => block.At("type").AsString() == "text");
        return string.Concat(
            messages
                .Where(message => message.At("type").AsString() is null or "message")
                .Select(message => WireContents.TextOf(message.At("content")) + message.At("refusal").AsString())
                .Concat(blocks.Select(block => block.At("text").AsString()))
        );
    }

    private static JsonElement Parse(string json) => UntrustedJson.Parse(Encoding.UTF8.GetBytes(json)) ?? default;
}
