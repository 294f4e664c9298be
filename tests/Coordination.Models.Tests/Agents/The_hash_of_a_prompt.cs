using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Agents;

public sealed class The_hash_of_a_prompt
{
    private readonly PromptHasher hasher = new();

    [Fact]
    public void Is_the_one_that_earlier_releases_stored() =>
        hasher
            .Hash([new(ChatRole.User, "a"), new(ChatRole.Assistant, "b")], options: null)
            .Hashes.ShouldBe([
                Convert.ToHexStringLower(
                    SHA256.HashData(
                        """{"format":null,"instructions":null,"messages":[{"contents":[{"$type":"text","text":"a"}],"role":"user"},{"contents":[{"$type":"text","text":"b"}],"role":"assistant"}],"model":null,"seed":null,"temperature":null,"tools":null}"""u8
                    )
                ),
            ]);

    [Fact]
    public void Changes_with_everything_that_the_agent_changes_in_place()
    {
        var (text, thought) = (new TextContent("a"), new TextReasoningContent("b"));
        var (list, citation) = (new List<int>(), new CitationAnnotation());
        var call = new FunctionCallContent("1", "find", new Dictionary<string, object?> { ["page"] = 1 });
        var result = new FunctionResultContent("1", "found");
        List<ChatMessage> prompt =
        [
            new(ChatRole.User, [text]),
            new(ChatRole.Assistant, [thought, call]),
            new(ChatRole.Tool, [result]),
            new(ChatRole.User, [new DataContent(new byte[3], "image/png")]),
        ];
        Action[] changes =
        [
            () => { },
            () => text.Text = "c",
            () => text.AdditionalProperties = [],
            () => text.AdditionalProperties!["cache"] = true,
            () => text.AdditionalProperties!["cache"] = false,
            () => text.Annotations = [citation],
            () => citation.Title = "d",
            () => thought.Text = "e",
            () => thought.ProtectedData = "f",
            () => call.Arguments!["page"] = 2,
            () => call.Arguments!["page"] = "2",
            () => call.InformationalOnly = true,
            () => call.Arguments = null,
            () => result.Result = JsonElement.Parse("1"),
            () => result.Result = JsonElement.Parse("2"),
            () => result.Result = list,
            () => list.Add(1),
            () => prompt[1].Role = ChatRole.System,
            () => prompt[1].AuthorName = "ada",
            () => prompt[1].AdditionalProperties = new() { ["list"] = list },
            () => list.Add(2),
            () => prompt[1].Contents.RemoveAt(0),
            () => prompt[3].Contents.Add(new TextContent("g")),
            () => prompt.RemoveAt(3),
            () => prompt.Reverse(),
        ];
        HashSet<string> seen = [];

        foreach (var (index, change) in changes.Index())
        {
            change();
            seen.Add(Checked(prompt, options: null)).ShouldBeTrue($"change {index}");
        }
    }

    [Fact]
    public void Does_not_depend_on_the_prompts_before_it()
    {
        var random = new Random(75);
        string[] texts = ["a", "\u00e9", "e\u0301", "\"messages\":[]", "<\ud83d\ude00>"];
        ChatOptions?[] options =
        [
            null,
            new()
            {
                Instructions = texts[2],
                ModelId = texts[3],
                ConversationId = "c",
                Temperature = 0.1f,
            },
            new() { ResponseFormat = ChatResponseFormat.ForJsonSchema(JsonElement.Parse("""{"messages":[]}""")) },
            new() { Tools = [AIFunctionFactory.Create((int page) => page, "messages")], MaxOutputTokens = 5 },
        ];
        List<ChatMessage>[] conversations = [.. Enumerable.Range(0, 40).Select(_ => new List<ChatMessage>())];
        for (var call = 0; call < 600; call++)
        {
            var prompt = conversations[random.Next(call % 2 == 0 ? 3 : conversations.Length)];
            var text = texts[random.Next(texts.Length)];
            AIContent content =
                call % 5 == 0 ? new FunctionResultContent("1", new ToolFailure(ReasonCode.NonRetryable, text)) : new TextContent(text);
            prompt.Insert(
                call % 7 == 0 ? random.Next(prompt.Count) : prompt.Count,
                new(ChatRole.User, [content]) { MessageId = $"{call}" }
            );
            if (call % 11 == 0)
            {
                var kept = random.Next(prompt.Count);
                prompt.RemoveRange(kept, prompt.Count - kept);
            }

            Checked(prompt, options[random.Next(options.Length)]);
        }
    }

    /// <summary>Compares the hashes, the kept parts and the size with those of the whole prompt.</summary>
    private string Checked(List<ChatMessage> prompt, ChatOptions? options)
    {
        var (hashes, parts, _) = hasher.Hash(prompt, options);
        hashes.ShouldBe(PromptHash.Hashes(PromptHash.AsHashed(PromptHash.Whole(prompt, options))));
        parts.Value.Select(TextOf).ShouldBe(PromptHash.Parts(PromptHash.Whole(prompt, options)).Select(TextOf));
        hasher.SizeOf(prompt, options).ShouldBe(prompt.Sum(message => PromptSize.Of(message)) + PromptSize.Of(options));
        return hashes[0];
    }

    private static string TextOf(PromptPart part) => Encoding.UTF8.GetString(part.Utf8);
}
