using System.Text.Json;

namespace Coordination.Api;

/// <summary>A part of an assistant's message, as the AI SDK defines it.</summary>
internal abstract record UiPart
{
    /// <summary>Returns the part as a stored message has it.</summary>
    public abstract object Stored();

    /// <summary>Reads a part that a page has sent back. The result only tells what the page shows.</summary>
    public static UiPart Read(JsonElement part) =>
        part.At("type").AsString() switch
        {
            "text" => new Text(part.At("text").AsString() ?? ""),
            "reasoning" => new Reasoning(part.At("id").AsString() ?? "", part.At("text").AsString() ?? ""),
            "dynamic-tool" => new Tool(part.At("toolCallId").AsString() ?? "", part.At("toolName").AsString() ?? "", "null")
            {
                Output =
                    part.At("state").AsString() == "output-available" && part.TryGetProperty("output", out var output)
                        ? output.GetRawText()
                        : null,
                IsOpen = part.At("providerExecuted").ValueKind != JsonValueKind.True,
            },
            var type => new Data(type ?? "", part.At("id").AsString() ?? "", ""),
        };

    public sealed record Text(string Value) : UiPart
    {
        public override object Stored() =>
            new
            {
                type = "text",
                text = Value,
                state = "done",
            };
    }

    public sealed record Reasoning(string Id, string Value) : UiPart
    {
        public override object Stored() =>
            new
            {
                type = "reasoning",
                Id,
                text = Value,
                state = "done",
            };
    }

    /// <summary>A tool call or a question. Its input and its output are JSON.</summary>
    public sealed record Tool(string Id, string Name, string Input) : UiPart
    {
        public string? Output { get; init; }
        public string? Error { get; init; }

        /// <summary>Whether the page must supply the output. Otherwise the client would send an answer again after each response.</summary>
        public bool IsOpen { get; init; }

        public static Tool Question(string key, JsonElement question) => new(key, "question", question.GetRawText());

        public override object Stored() =>
            new
            {
                type = "dynamic-tool",
                toolCallId = Id,
                toolName = Name,
                state = Output is not null ? "output-available"
                : Error is not null ? "output-error"
                : "input-available",
                input = JsonElement.Parse(Input),
                output = Output is null ? (JsonElement?)null : JsonElement.Parse(Output),
                errorText = Error,
                providerExecuted = !IsOpen,
            };
    }

    /// <summary>A data part, whose type begins with <c>data-</c>. Its value is JSON.</summary>
    public sealed record Data(string Type, string Id, string Value) : UiPart
    {
        public override object Stored() =>
            new
            {
                Type,
                Id,
                data = JsonElement.Parse(Value),
            };
    }
}
