using System.Text;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Mcp.Server.Tests;

public sealed class The_tools_file : IDisposable
{
    private const string Page = "docs/guides/mcp-server.md";
    private const string Plan = """ "plan": { "name": "p", "steps": [{ "id": "s", "agentType": "a" }] } """;
    private readonly string file = Path.GetTempFileName();

    [Theory]
    [InlineData(""" "agenttype": "a" """, "line 3: tools[0].agenttype is not a member of a tool")]
    [InlineData(""" "agentType": "Not Valid" """, "line 3: tools[0].agentType")]
    [InlineData(""" "agentType": "a", """, "is not JSON: line 3")]
    [InlineData(""" "agentType": "a", "agentType": "b" """, "line 3, byte 20: The member 'agentType' appears twice")]
    [InlineData(""" "agentType": "\ud800" """, "unpaired surrogate")]
    [InlineData(""" "agentType": "a", "budget": { "usd": -1 } """, "line 3: tools[0].budget.usd")]
    [InlineData(""" "agentType": "a", "deadlineMs": "1h" """, "line 3: tools[0].deadlineMs")]
    [InlineData(""" "agentType": "a", "waitMs": 60000 """, "waitMs must be from 0 to 25000")]
    [InlineData(""" "agentType": "a", "role": "operater" """, "must be one of viewer")]
    [InlineData(""" "agentType": "a", "inputSchema": { "type": "string" } """, "must have \"type\": \"object\"")]
    [InlineData(
        """ "agentType": "a", "inputSchema": { "type": "object", "oneOf": [] } """,
        "inputSchema.oneOf is not a keyword that the server enforces"
    )]
    [InlineData(""" "agentType": "a", "inputSchema": { "type": "object", "items": { "$ref": "#/$defs/x" } } """, "items.$ref must refer")]
    [InlineData(
        """ "agentType": "a" }, { "name": "t", "description": "d", "agentType": "a" """,
        "tools[1].name is 't', like that of an earlier tool"
    )]
    [InlineData(
        """ "plan": { "name": "p", "steps": [{ "id": "s", "agentType": "a", "dependsOn": ["x"] }] } """,
        "line 3: tools[0].plan.steps[0].dependsOn[0]"
    )]
    [InlineData(Plan + """, "agentType": "a" """, "exclude each other")]
    [InlineData(Plan + """, "arguments": { "x": { "a": "" } } """, "arguments.x.a names no step")]
    [InlineData(Plan + """, "arguments": { "s": { "a": "/text" } } """, "reads 'text', which is not a property")]
    [InlineData(Plan + """, "inputSchema": { "type": "object", "properties": { "a": {} } } """, "properties.a reaches no step")]
    public void Is_refused_with_cause_and_position(string members, string fault)
    {
        File.WriteAllText(file, $$"""{ "tools": [{{"\n"}}{ "name": "t", "description": "d",{{"\n"}}{{members}} }] }""");

        Should.Throw<ArgumentException>(Read).Message.ShouldContain(fault);
    }

    [Theory, InlineData("utf-8"), InlineData("utf-16")]
    public void Of_the_manual_is_read_as_windows_saves_it(string encoding)
    {
        var text = ManualBlock.Of(Page).Single(block => block.FileName == "tools.json").Text;
        File.WriteAllText(file, text.ReplaceLineEndings("\r\n"), Encoding.GetEncoding(encoding));

        Should.NotThrow(Read);
    }

    [Fact]
    public void Is_served_by_the_code_of_the_manual()
    {
        var code = File.ReadAllText(Path.Combine(ManualBlock.Root, "tests/Coordination.Mcp.Server.Tests/EmbeddedServer.cs"));

        Lines(code).ShouldContain(Lines(ManualBlock.Of(Page).Single(block => block.Mark == "csharp").Text), Case.Sensitive);

        static string Lines(string text) =>
            string.Join('\n', text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));
    }

    public void Dispose() => File.Delete(file);

    private void Read() => new ServiceCollection().AddCoordinationMcpServer(mcp => mcp.ToolsFile = file);
}
