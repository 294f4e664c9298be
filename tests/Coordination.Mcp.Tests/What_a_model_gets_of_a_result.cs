using System.Text.Json;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Mcp.Tests;

public sealed class What_a_model_gets_of_a_result
{
    [Theory]
    [InlineData(
        """{"content":[{"type":"text","text":"Found 2."}],"structuredContent":{"orders":["A-1"]}}""",
        "Found 2.\n{\"orders\":[\"A-1\"]}"
    )]
    [InlineData("""{"content":[{"type":"text","text":"{ \"n\": 1 }"}],"structuredContent":{"n":1}}""", """{ "n": 1 }""")]
    [InlineData("""{"content":[{"type":"text","text":"a file"}],"structuredContent":{"content":"a file"}}""", "a file")]
    [InlineData("""{"content":[{"type":"resource","resource":{"uri":"file:///a","text":"a note"}}]}""", "a note")]
    [InlineData("""{"content":[{"type":"resource","resource":{"uri":"file:///a","mimeType":"text/csv","blob":"YSxi"}}]}""", "a,b")]
    public async Task Is_its_text_and_what_the_structured_part_adds(string result, string expected) =>
        (await ToldAsync(result)).ShouldBe(expected);

    [Fact]
    public async Task Is_a_file_as_media()
    {
        var told = await ToldAsync(
            """{"content":[{"type":"resource","resource":{"uri":"file:///a","mimeType":"application/pdf","blob":"JVBERg=="}}]}"""
        );

        told.ShouldBeAssignableTo<IList<AIContent>>()
            .ShouldHaveSingleItem()
            .ShouldBeOfType<DataContent>()
            .Data.ToArray()
            .ShouldBe("%PDF"u8.ToArray());
    }

    private static async Task<object?> ToldAsync(string result)
    {
        await using var site = await Site.PinnedAsync();
        var arguments = new AIFunctionArguments(StringComparer.Ordinal) { ["act"] = "reply", ["result"] = JsonElement.Parse(result) };
        return await new TestAgentContext().McpTool(site.Load(), "status").InvokeAsync(arguments);
    }
}
